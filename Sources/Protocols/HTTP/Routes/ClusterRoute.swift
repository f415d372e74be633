// Changes of the cluster: `/admin/staged`, `/admin/plan`, `/admin/commit`, `/admin/abort`, `/admin/types`, `/admin/recover`,
// `/admin/lost`, `/admin/background`.

import CoterieAPI
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension Routes {
    private static let bodyLimit = Call.BodyLimit(bytes: 64 << 10, what: "the change", name: "of a change's body")

    /// The list, after a change of it where the method asks for one.
    func staged(_ call: Call, _ query: Query) async throws -> Answer {
        switch call.method {
        case .post:
            let described = try await body(of: call, as: StagedDescription.self)
            let change: StagedChange
            do throws(RiakConventions.Refusal) { change = try described.change() } catch {
                throw Problem.bad(error.text)
            }
            // What cannot be planned is refused here, where its author is.
            let staged = await gateway.stagedChanges()
            let merged = staged.first { $0.node == change.node }?.merging(change) ?? change
            try checkNames(in: merged)
            _ = try members(after: staged.filter { $0.node != change.node } + [merged])
            try check(await gateway.stage(change))
        case .delete: try check(await gateway.unstage(query.bytes("node").map { String(buffer: $0) }))
        default: break
        }
        return Answer(.ok, json: await gateway.stagedChanges().map(StagedDescription.init))
    }

    /// What is staged for who has left by now is over. But here somebody asks for it.
    private func checkNames(in change: StagedChange) throws(Problem) {
        let layout = gateway.layout
        let names = layout.members.map(\.name)
        let isMember = names.contains(change.node)
        if change.joining == nil, !isMember {
            throw .bad("\(StagedChangeError.unknownNode(change.node, known: names))")
        }
        if change.replaces != nil, isMember {
            throw .bad(
                "\"\(change.node)\" is a member already: who takes another's place is new, and has asked to join before"
            )
        }
    }

    func plan(_ query: Query) async throws -> Answer {
        let staged = await gateway.stagedChanges()
        let status = await gateway.status()
        let absent = AbsentMembers(status)
        let plan = try plan(staged, query, absent)
        let slots = plan.before.owners.count { $0 == gateway.info.member }
        let sizes = status.storage["live_bytes"].map {
            PlanSizes(bytesPerSlot: $0 / max(slots, 1), bytesPerSecond: status.background.bytesPerSecond)
        }
        var report = plan.report(sizes: sizes)
        report.notes = absent.warnings(for: plan.next) + report.notes
        return Answer(
            .ok,
            json: PlanDescription(
                id: plan.next.id, version: plan.next.epoch.rawValue, staged: staged.map(StagedDescription.init),
                report: report))
    }

    /// Proposes what the plan says; `?plan=ID` only if it is still that.
    func commit(_ query: Query) async throws -> Answer {
        let absent = AbsentMembers(await gateway.status())
        let next = try plan(await gateway.stagedChanges(), query, absent).next
        if let wanted = query.bytes("plan").map({ String(buffer: $0) }), wanted != next.id {
            throw Self.conflict("the plan is another now (\(next.id), not \(printable(wanted))): look at it again")
        }
        return try await propose(next, warnings: absent.warnings(for: next))
    }

    func abort() async throws -> Answer {
        let layout = gateway.layout
        guard !layout.moves.isEmpty else { throw Self.conflict("no transition is under way") }
        // Who is gone for ever may be what it waits for.
        let lost = await gateway.stagedChanges().filter { $0.standing == .lost }
        let next: Layout
        do throws(LayoutError) {
            next = try layout.aborting(lost: lost.compactMap { layout.member(named: $0.node)?.number })
        } catch {
            throw Self.conflict("\(error)")
        }
        return try await propose(next)
    }

    func createType(_ call: Call) async throws -> Answer {
        let wanted = try await body(of: call, as: BucketTypeDescription.self)
        guard gateway.info.types.names.contains(wanted.type) else {
            throw Problem.bad(
                "there is no type \"\(printable(wanted.type))\""
                    + NearestName.suggestion(for: wanted.type, among: gateway.info.types.names)
                    + " (there are \(gateway.info.types.names.joined(separator: ", ")))")
        }
        var properties = BucketProperties.standard
        properties.ordered = try wanted.ordered.map { try OrderedMode(parameter: $0) }
        let layout = gateway.layout
        let type = BucketType(
            name: wanted.name, n: wanted.n ?? layout.replicas, kind: TypeKind(rawValue: wanted.type),
            properties: properties)
        if let known = layout.bucketType(named: type.name) {
            guard known.n == type.n, known.kind == type.kind else {
                throw Self.conflict(
                    "there is a bucket type \(known.name) with n=\(known.n) and type \(known.kind), and both are fixed")
            }
            guard properties.ordered == nil || properties.ordered == known.properties.ordered ?? .default else {
                throw Self.conflict(
                    "the bucket type \(known.name) was created with another value of ordered: "
                        + "change it with PUT /types/\(known.name)/props")
            }
            return Answer(.ok, json: DecidedDescription(version: layout.epoch.rawValue))
        }
        let next: Layout
        do throws(LayoutError) {
            next = try layout.changing(bucketTypes: layout.bucketTypes + [type])
        } catch {
            guard case .bucketTypeBeingDropped = error else { throw Problem.bad("\(error)") }
            throw Problem(.conflict, "transition_under_way", "\(error)")
        }
        return try await propose(next)
    }

    /// `?type=NAME`. Answers when the drop is decided; the members then empty the type's keys.
    func dropType(_ query: Query) async throws -> Answer {
        guard let name = query.bytes("type") else {
            throw Problem.bad("say which bucket type is to be dropped, as in ?type=wishes")
        }
        let layout = gateway.layout
        if layout.droppedType(named: String(buffer: name)) != nil {
            return Answer(.ok, json: DecidedDescription(version: layout.epoch.rawValue))
        }
        guard let type = layout.bucketType(named: name) else { throw Problem.unknownBucketType(name) }
        let next: Layout
        do throws(LayoutError) {
            next = try layout.dropping(type)
        } catch {
            throw Self.conflict("\(error)")
        }
        return try await propose(next)
    }

    /// Too many voters are gone for ever, or have lost their votes.
    func recover(_ call: Call) async throws -> Answer {
        let wanted = try await body(of: call, as: RecoveryDescription.self)
        let layout = gateway.layout
        let lost = try wanted.lost.map { (name) throws(Problem) in
            guard let member = layout.member(named: name) else {
                let known = layout.members.map(\.name)
                throw .bad(
                    "there is no node \"\(printable(name))\"\(NearestName.suggestion(for: name, among: known)); "
                        + "there are: \(known.joined(separator: ", "))")
            }
            return member.number
        }
        guard wanted.acceptLoss else {
            throw Problem(.conflict, "loss_not_accepted", Self.loss(without: wanted.lost, after: layout.epoch))
        }
        try check(await gateway.recover(without: lost))
        return Answer(.ok, json: DecidedDescription(version: gateway.layout.epoch.rawValue))
    }

    private static func loss(without lost: [String], after epoch: Epoch) -> String {
        guard !lost.isEmpty else {
            return "this cannot be undone: changes of members and bucket types behind layout \(epoch.rawValue), "
                + "if the voters had decided any before they lost their votes, are lost for ever"
        }
        return """
            this cannot be undone, and what only \(lost.joined(separator: ", ")) knew is lost for ever:
              - writes that no other owner has: those acknowledged by them alone, as with w=1, or on partitions whose other \
            owners are lost too
              - changes of members and bucket types behind layout \(epoch.rawValue), if they had decided any
              - ordered commands that no other owner has: a lock may then be won twice, and a number or a fencing token \
            given twice
            If one of them comes back it must not be started on its old data.
            """
    }

    /// This node's lost records; or the one that is written off, where the method asks for that.
    func lost(_ call: Call, _ query: Query) async throws -> Answer {
        guard call.method == .delete else { return Answer(.ok, json: await gateway.lostRecords().map(LostRecord.init)) }
        let key = try namedKey(query, of: "/admin/lost").0
        try check(await gateway.writeOff(key))
        return Answer(.ok, json: LostRecord(key))
    }

    /// This node's suspended groups, which are resumed where the method asks for that.
    func lostOrdering(_ call: Call) async throws -> Answer {
        let found = LostOrdering(suspendedGroups: await gateway.suspendedGroups())
        if call.method == .delete { try check(await gateway.resumeOrdering()) }
        return Answer(.ok, json: found)
    }

    /// This node's own; the others are asked one by one.
    func backgroundRate(_ call: Call) async throws -> Answer {
        var change = BackgroundRateDescription()
        if call.method == .put { change = try await body(of: call, as: BackgroundRateDescription.self) }
        if let objection = change.objection { throw Problem.bad(objection) }
        return Answer(.ok, json: await gateway.setBackgroundRate(change))
    }

    // MARK: Parts

    private func propose(_ next: Layout, warnings: [String] = []) async throws -> Answer {
        try check(await gateway.propose(next))
        return Answer(
            .ok, json: DecidedDescription(version: next.epoch.rawValue, warnings: warnings.isEmpty ? nil : warnings))
    }

    /// `accept_loss=true` plans also what writes that were acknowledged may not survive.
    private func plan(_ staged: [StagedChange], _ query: Query, _ absent: AbsentMembers) throws(Problem) -> Plan {
        let layout = gateway.layout
        let lost = layout.members.filter { $0.standing == .lost }.map(\.number)
        let members = try members(after: staged, advice: "; coterie cluster clear NODE takes a staged change back")
        let acceptsLoss = try RequestParameters.boolean(query, "accept_loss") ?? false
        let plan: Plan
        do throws(PlanError) {
            plan = try Plan(of: layout, members: members, acceptingLoss: acceptsLoss)
        } catch {
            switch error {
            case .layout(.transitionUnderWay):
                let text = (["\(error)"] + absent.warnings(for: layout)).joined(separator: "; ")
                throw Problem(.conflict, "transition_under_way", text)
            case .layout(.tooFewStay) where !layout.moves.isEmpty:
                throw Self.conflict(
                    "\(error); have another node join, or keep those that were to leave with coterie cluster abort")
            default: throw Self.conflict("\(error)")
            }
        }
        // What was given up before is still to be done: slots of those that are lost, and weights that are not met.
        guard !staged.isEmpty || layout.owners.contains(where: lost.contains) || !plan.next.moves.isEmpty else {
            throw Self.conflict("nothing is staged")
        }
        return plan
    }

    private func members(after staged: [StagedChange], advice: String = "") throws(Problem) -> [Member] {
        do throws(StagedChangeError) {
            return try gateway.layout.members(after: staged)
        } catch {
            throw Self.conflict("\(error)\(advice)")
        }
    }

    private func check(_ failure: Failure?) throws {
        if let failure { throw Problem(failure, receipt: nil, kind: .write) }
    }

    private static func conflict(_ text: String) -> Problem { Problem(.conflict, "conflict", text) }

    /// - Parameter isSecret: the body is not to be logged.
    func body<Body: Decodable>(of call: Call, as type: Body.Type, isSecret: Bool = false) async throws -> Body {
        let bytes = try await call.body(Self.bodyLimit)
        if !isSecret { call.auditNote = String(buffer: bytes) }
        do {
            return try JSONDecoder().decode(type, from: Data(bytes.readableBytesView))
        } catch let error as DecodingError {
            throw Problem.bad("the body is not the JSON that is expected here: \(error.text)")
        }
    }
}

extension Layout {
    /// As a plan names it.
    var id: String { String(digest, radix: 16) }
}

extension DecodingError {
    /// Where it went wrong, in one line.
    fileprivate var text: String {
        switch self {
        case .keyNotFound(let key, _): "\"\(key.stringValue)\" is missing"
        case .typeMismatch(_, let context), .valueNotFound(_, let context), .dataCorrupted(let context):
            (context.codingPath.map(\.stringValue) + [context.debugDescription]).joined(separator: ": ")
        @unknown default: "\(self)"
        }
    }
}
