// Whether this replica serves, and how an empty one comes to serve.
//
// A store that is marked "serving" serves at once. An empty one cannot tell by itself whether it is new or has been
// lost: it introduces itself (NodeMachine+Introduction.swift). Nobody knew it: it is new and serves. Somebody did: what
// it held is lost, and it takes the content of all other owners of each of its groups before it serves (design, section
// 4, rule 11).

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Whether this replica serves.
public enum Service: Equatable, Sendable, CustomStringConvertible {
    /// The start nonce is not durable yet. Can transition to: `serving`, `introducing`, `refilling`.
    case starting
    /// The store has never served. Can transition to: `serving`, `refilling`.
    case introducing
    /// What was here is lost. Can transition to: `serving`.
    case refilling
    case serving

    /// The state's name, as `/admin/status` shows it.
    public var description: String {
        switch self {
        case .starting: "starting"
        case .introducing: "introducing"
        case .refilling: "refilling"
        case .serving: "serving"
        }
    }
}

/// Values of the metadata record `service`.
enum ServiceMark {
    /// An old copy that is being rebuilt, and keeps its clocks meanwhile.
    static let oldCopy = "old-copy"
}

/// Names of the metadata records.
enum MetadataName {
    static let layout = "layout"
    static let nonce = "nonce"
    /// "serving", "refilling" or `ServiceMark.oldCopy`.
    static let service = "service"
    /// There once the store was opened with lost records: its layout may have gone back then.
    static let doubted = "doubted"
    /// The nonce of the store's first start: which store it is.
    static let store = "store"
    /// The member that the store belongs to: its number (4 bytes), then its name.
    static let member = "member"
    /// See `NodeMachine.clusterID`.
    static let cluster = "cluster"
    /// The first store under which that member was met.
    static func known(_ member: MemberNumber) -> String { "known/\(member.rawValue)" }
    /// The round that this member has reached.
    static let round = "round"
    static let propertiesIndex = "properties"
    /// What this member has promised and accepted for the next layout.
    static let votes = "votes"
    /// What operators have staged.
    static let staging = "staging"
}

extension NodeMachine {
    /// The store is open: the start nonce is made durable before anything else.
    func start(_ now: Now, _ effects: inout Effects) {
        if storeIsDoubtful { effects.append(.note(.quarantined)) }
        properties = PropertiesTable(restoring: engine.metadata(MetadataName.propertiesIndex))
        staging = StagingTable(restoring: engine.metadata(MetadataName.staging))
        endings.look(at: now.wall)
        if engine.metadata(MetadataName.service) != nil { comeBack(now) }
        func begin(_ timer: TimerName, every interval: TimeSpan) {
            let first = TimeSpan(nanoseconds: interval.nanoseconds - interval.nanoseconds / 1_000 * Int64(phase))
            effects.append(.setTimer(timer, at: now.monotonic + first))
        }
        begin(.exchange, every: settings.exchangeInterval)
        if settings.scrubInterval > .zero { begin(.scrub, every: settings.scrubInterval) }
        if case .interval(let interval) = settings.durability { begin(.flush, every: interval) }
        tell(.start, now, &effects)
        resumeTransition(now, &effects)
        // Some may be for slots that are its own by now, and no other member may ever connect.
        wakeHints(now, &effects)
        recordStart(&effects)
    }

    private func recordStart(_ effects: inout Effects) {
        var metadata = [MetadataChange(name: MetadataName.nonce, value: ByteBuffer(integer: nonce))]
        if engine.metadata(MetadataName.store) == nil {
            metadata.append(MetadataChange(name: MetadataName.store, value: ByteBuffer(integer: nonce)))
        }
        if engine.metadata(MetadataName.member) == nil { metadata.append(memberRecord) }
        if engine.metadata(MetadataName.layout) == nil {
            metadata.append(MetadataChange(name: MetadataName.layout, value: layout.encoded()))
        }
        // A store of before there were rounds; a new one is told its round with the introductions.
        if recordedRound == 0, engine.metadata(MetadataName.service).map({ String(buffer: $0) }) == "serving" {
            metadata.append(MetadataChange(name: MetadataName.round, value: ByteBuffer(integer: UInt64(1))))
        }
        if storeIsDoubtful {
            metadata.append(MetadataChange(name: MetadataName.service, value: ByteBuffer(string: "refilling")))
            metadata.append(MetadataChange(name: MetadataName.doubted, value: ByteBuffer(integer: nonce)))
            let votes = Votes(version: layout.epoch, isWhole: false)
            metadata.append(MetadataChange(name: MetadataName.votes, value: votes.encoded()))
        }
        do throws(StorageFailure) {
            try engine.apply(Batch(metadata: metadata))
            barriers.await(.started, .durable)
        } catch {
            markFailed = true
            effects.append(.note(.writesRefused(error)))
        }
    }

    /// What could not be recorded, on a disk that was full, is tried again.
    func retryMark(_ effects: inout Effects) {
        guard markFailed else { return }
        markFailed = false
        switch service {
        case .starting: recordStart(&effects)
        case .introducing: if isAcquainted { serve(&effects) }
        case .refilling:
            mark(knowledge.isOfOldCopy ? ServiceMark.oldCopy : "refilling", thenAwait: nil, &effects)
            if refill == nil { serve(&effects) }
        case .serving: break
        }
    }

    /// The start nonce is durable.
    func nonceIsDurable(_ now: Now, _ effects: inout Effects) {
        switch engine.metadata(MetadataName.service).map({ String(buffer: $0) }) {
        case "serving":
            service = .serving
            effects.append(.note(.serving))
            openVotes(now, &effects)
            if ownsWhatIsIncomplete {
                quarantine(&effects)
                return
            }
            advertise(knowledge.known, &effects)
        case "refilling":
            openVotes(now, &effects)
            beginRefill(&effects)
        case ServiceMark.oldCopy:
            openVotes(now, &effects)
            beginRefill(asOldCopy: true, &effects)
        default:
            service = .introducing
            for member in peers.keys { greet(member, &effects) }
            if isAcquainted { serve(&effects) }
        }
    }

    /// Serves from the moment on that this is durable.
    func serve(_ effects: inout Effects) {
        takeIntroducedRound(&effects)
        mark("serving", thenAwait: .serving(giveUps: knowledge.giveUps), &effects)
    }

    /// What is lost cannot be told any more: nothing here vouches for anything until it is refilled.
    func quarantine(_ effects: inout Effects) {
        renewIdentity("records were lost, and which cannot be told", &effects)
        guard service == .serving || service == .refilling else { return }
        effects.append(.note(.quarantined))
        mark("refilling", thenAwait: nil, &effects)
        beginRefill(&effects)
    }

    /// Rule 11: a store whose index of a group is not what its digest says is not believed. O(keys of the group).
    /// - Returns: whether it is.
    func audit(_ group: Group, _ effects: inout Effects) -> Bool {
        guard !settings.omitted.contains(.vouching), !engine.audit(group) else { return true }
        counters.faults += 1
        effects.append(.note(.digestDisagrees(group)))
        quarantine(&effects)
        return false
    }

    func mark(_ state: String, thenAwait waiting: AwaitingBarrier?, _ effects: inout Effects) {
        do throws(StorageFailure) {
            var changes = [MetadataChange(name: MetadataName.service, value: ByteBuffer(string: state))]
            // Whether the votes are lost with the rest is known from the same moment on.
            if let votes = chain.votes {
                changes.append(MetadataChange(name: MetadataName.votes, value: votes.encoded()))
            }
            try engine.apply(Batch(metadata: changes))
            if let waiting { barriers.await(waiting, .durable) }
        } catch {
            markFailed = true
            effects.append(.note(.writesRefused(error)))
        }
    }
}
