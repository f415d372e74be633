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

    init(_ view: ClusterView, _ log: ControlLog) {
        self.view = view
        self.log = log
    }

    func restore() { view.properties = PropertiesTable(restoring: log.store.metadata(MetadataName.properties)) }

    func tellAll(to member: MemberNumber, _ effects: inout Effects) {
        for update in view.properties.updates { effects.append(.send(.properties(update), to: member)) }
    }

    /// An operator's change is durable here, and on its way to all peers, before it is acknowledged.
    /// - Parameter token: nil if nobody waits.
    func set(_ change: PropertiesChange, for token: ReplyToken?, _ now: Now, _ effects: inout Effects) {
        var properties = change.properties ?? BucketProperties()
        properties.feed = properties.feed?.following(
            view.properties.feed(of: change.bucket), in: view.rounds.current, interval: settings.roundInterval)
        let seen = view.properties[change.bucket].map { HybridTime(rawValue: $0.time) }
        let update = PropertiesUpdate(
            bucket: change.bucket, properties: properties,
            time: HybridTime.next(at: now.wall, after: seen).rawValue, author: me)
        let before = view.properties
        guard learn(update, &effects) else {
            view.properties = before
            if let token { refuse(token, Failure(.readOnly, "the properties could not be stored"), &effects) }
            return
        }
        if let token { log.whenDurable(.change(token)) } else { log.store.whenDurable(nil) }
        for member in view.otherMembers where view.isConnected(member) {
            effects.append(.send(.properties(update), to: member))
        }
    }

    /// A bucket has its first watcher.
    func switchFeedOn(of bucket: ByteBuffer, _ now: Now, _ effects: inout Effects) {
        var properties = view.properties[bucket]?.properties ?? BucketProperties()
        guard properties.feed == nil else { return }
        properties.feed = .standard
        set(PropertiesChange(bucket: bucket, properties: properties), for: nil, now, &effects)
    }

    /// A type that is created again begins without the overrides of the dropped one. Every member makes the same updates, so none is sent.
    func resetDroppedTypes(_ effects: inout Effects) {
        for type in layout.droppedTypes {
            let prefix = ObjectKey.typePrefix(ByteBuffer(string: type.name)).readableBytesView
            for old in view.properties.updates
            where old.bucket.readableBytesView.starts(with: prefix) && old.properties != BucketProperties() {
                learn(
                    PropertiesUpdate(
                        bucket: old.bucket, properties: BucketProperties(), time: old.time &+ 1, author: old.author),
                    &effects)
            }
        }
    }

    /// Returns whether the update was newer, and is stored.
    @discardableResult
    func learn(_ update: PropertiesUpdate, _ effects: inout Effects) -> Bool {
        view.properties.take(update)
            && log.store.record(
                [MetadataChange(name: MetadataName.properties, value: view.properties.encoded())], &effects)
    }
}
