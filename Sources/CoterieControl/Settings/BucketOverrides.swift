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

    /// A change that a node makes by itself comes one step after what it has seen, and an operator's change at least so many.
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

    /// A bucket has its first watcher.
    func switchFeedOn(of bucket: ByteBuffer, _ effects: inout Effects) {
        guard view.properties.feed(of: bucket) == nil else { return }
        let seen = view.properties.updates(of: bucket).first { $0.patch.names.contains(.feed) }?.stamp.time ?? 0
        let patch = PropertiesPatch([.feed], of: BucketProperties(feed: .standard))
        if publish(patch, of: bucket, at: seen &+ 1, &effects) { log.store.whenDurable(nil) }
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
