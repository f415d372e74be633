// Sets, stores and spreads the properties that operators give to buckets and bucket types.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// Publishes `ClusterView.properties`.
final class BucketOverrides: NodePart {
    let view: ClusterView
    private let log: ControlLog
    /// The store has refused the latest state of the table.
    private var isUnrecorded = false

    /// A change that a node makes by itself comes a step or two after what it has seen, and an operator's change at least so many.
    /// So the operator wins against all such changes that are concurrent.
    private static let operatorsLead: UInt64 = 1 << 16

    init(_ view: ClusterView, _ log: ControlLog) {
        self.view = view
        self.log = log
    }

    func restore() { view.properties = PropertiesTable(restoring: log.store.metadata(MetadataName.properties)) }

    func tellAll(to member: MemberNumber, _ effects: inout Effects) {
        for update in view.properties.updates { effects.append(.send(.properties(update), to: member)) }
    }

    /// Applies an operator's change. False, and nothing has changed, if the store refuses it.
    func set(_ change: PropertiesChange, _ now: Now, _ effects: inout Effects) -> Bool {
        let known = view.properties[change.bucket]
        let seen = known.map {
            HybridTime(rawValue: min($0.stamp.time, .max - Self.operatorsLead) + Self.operatorsLead)
        }
        var patch = change.patch
        if omits(.mergingByProperty) {
            patch = PropertiesPatch(replacingAllWith: patch.applied(to: known?.patch.values ?? BucketProperties()))
        }
        return publish(patch, of: change.bucket, at: HybridTime.next(at: now.wall, after: seen).rawValue, &effects)
    }

    /// A watcher needs the bucket's feed switched on, or kept on for longer. That wins against a concurrent lapse.
    func switchFeedOn(of bucket: ByteBuffer, _ effects: inout Effects) {
        guard view.properties.feed(of: bucket)?.lapsesTooSoon(in: view.rounds.current) ?? true else { return }
        setFeed(.lapsing, of: bucket, steps: 2, &effects)
    }

    /// Removes the feeds that nobody has watched for their retention. Returns the round in which the next one lapses.
    func lapseFeeds(_ effects: inout Effects) -> UInt64? {
        let lapsing = view.properties.lapsingFeeds
        for (bucket, lastRound) in lapsing where lastRound < view.rounds.current {
            setFeed(nil, of: bucket, steps: 1, &effects)
        }
        // Without an interval, rounds would follow each other at full speed.
        return settings.roundInterval > .zero ? lapsing.map { $0.lastRound + 1 }.min() : nil
    }

    private func setFeed(_ feed: FeedRetention?, of bucket: ByteBuffer, steps: UInt64, _ effects: inout Effects) {
        let seen = view.properties.updates(of: bucket).first { $0.patch.names.contains(.feed) }?.stamp.time ?? 0
        let patch = PropertiesPatch([.feed], of: BucketProperties(feed: feed))
        if publish(patch, of: bucket, at: seen &+ steps, &effects) { log.store.whenDurable(nil) }
    }

    /// A type that is created again begins without the overrides of the dropped one. Every member makes the same updates, so none is sent.
    func resetDroppedTypes(_ effects: inout Effects) {
        for type in layout.droppedTypes {
            let prefix = ObjectKey.typePrefix(ByteBuffer(string: type.name)).readableBytesView
            for var old in view.properties.overrides
            where old.bucket.readableBytesView.starts(with: prefix) && old.patch != .reset {
                (old.patch, old.stamp.time) = (.reset, old.stamp.time &+ 1)
                if view.properties.take(old) { record(&effects) }
            }
        }
    }

    /// Takes a peer's updates, and passes on those that are new. Returns whether the store has all that this node knows.
    @discardableResult
    func learn(_ updates: [PropertiesUpdate], from member: MemberNumber, _ effects: inout Effects) -> Bool {
        for update in updates where view.properties.take(update) {
            isUnrecorded = true
            view.passOn(.properties(update), from: member, &effects)
        }
        return !isUnrecorded || record(&effects)
    }

    private func publish(_ patch: PropertiesPatch, of bucket: ByteBuffer, at time: UInt64, _ effects: inout Effects)
        -> Bool
    {
        var values = patch.values
        values.feed = values.feed?.following(
            view.properties.feed(of: bucket), in: view.rounds.current, interval: settings.roundInterval)
        let update = PropertiesUpdate(
            bucket: bucket, patch: PropertiesPatch(patch.names, of: values), stamp: SettingStamp(time: time, author: me)
        )
        let before = view.properties
        guard view.properties.take(update) else { return true }
        guard record(&effects) else {
            view.properties = before
            return false
        }
        view.passOn(.properties(update), from: me, &effects)
        return true
    }

    @discardableResult
    private func record(_ effects: inout Effects) -> Bool {
        let change = MetadataChange(name: MetadataName.properties, value: view.properties.encoded())
        isUnrecorded = !log.store.record([change], &effects)
        return !isUnrecorded
    }
}
