// Passes the users directly between connected members. That reaches a member sooner than its next read does, and also one that has no
// quorum. The answers tell an administrator which members have a change.

import CoterieAccess
import CoterieRing
import CoterieWire
import NIOCore
import Synchronization

/// Any thread.
final class AccountsExchange: Sendable {
    /// Topics of broadcasts; Redis has those below 32. The name of each is a version of the users.
    private enum Topic: UInt8 {
        /// Answered with the users, if they are newer.
        case whoHasNewer = 32
        /// The payload is the users, or empty. Answered with the version that the member has saved, and the member's name.
        case whoHasSaved = 33
    }

    /// The users that other members have sent unasked, as JSON.
    let offers: AsyncStream<ByteBuffer>
    private let offer: AsyncStream<ByteBuffer>.Continuation
    private let node: any NodeGateway
    private let control: AccessControl
    private let savedVersion = Mutex<UInt64>(0)

    /// How long a member that answers may take to save a change.
    private static let patience = Duration.seconds(5)

    init(node: any NodeGateway, control: AccessControl) {
        self.node = node
        self.control = control
        (offers, offer) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(8))
        node.receiveBroadcasts { [weak self] in self?.answer($0) }
    }

    /// This node goes by that version, and would after a restart.
    func noteSaved(_ version: UInt64) { savedVersion.withLock { $0 = max($0, version) } }

    /// The newest users among the connected members; nil if none has any after this version.
    func accounts(after version: UInt64) async -> Accounts? {
        await ask(.whoHasNewer, version).compactMap { Accounts(json: $0.readableBytesView) }
            .max { $0.version < $1.version }
    }

    /// Sends the users to all connected members. Returns the names of the members that are not known to have saved them, ascending.
    func spread(_ accounts: Accounts) async -> [String] {
        var unconfirmed = Set(node.layout.members.map(\.name))
        var payload = ByteBuffer(bytes: (try? accounts.json()) ?? [])
        let deadline = ContinuousClock.now + Self.patience
        for attempt in 1... {
            var isAnyBehind = false
            for var answer in await ask(.whoHasSaved, accounts.version, exchange(&payload, with: ByteBuffer())) {
                if answer.readInteger(as: UInt64.self) ?? 0 >= accounts.version {
                    unconfirmed.remove(String(buffer: answer))
                } else {
                    isAnyBehind = true
                }
            }
            guard isAnyBehind, .now < deadline, (try? await Task.sleep(for: .milliseconds(5 * attempt))) != nil else {
                break
            }
        }
        return unconfirmed.sorted()
    }

    private func ask(_ topic: Topic, _ version: UInt64, _ payload: ByteBuffer = ByteBuffer()) async -> [ByteBuffer] {
        let question = Broadcast(topic: topic.rawValue, name: ByteBuffer(integer: version), payload: payload)
        return await withCheckedContinuation { done in node.broadcast(question) { done.resume(returning: $0) } }
    }

    private func answer(_ question: Broadcast) -> ByteBuffer? {
        guard let topic = Topic(rawValue: question.topic),
            let version = question.name.getInteger(at: question.name.readerIndex, as: UInt64.self)
        else { return nil }
        switch topic {
        case .whoHasNewer:
            guard let accounts = control.accounts, accounts.version > version else { return nil }
            return (try? accounts.json()).map { ByteBuffer(bytes: $0) }
        case .whoHasSaved:
            if question.payload.readableBytes > 0 { offer.yield(question.payload) }
            var answer = ByteBuffer(integer: savedVersion.withLock { $0 })
            answer.writeString(node.info.name)
            return answer
        }
    }
}
