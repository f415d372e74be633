// Whether settings can be those of a member, and where that listens. The data directory of a node that has joined says all that it needs.

import CoterieRing
import Foundation

extension NodeSettings {
    /// Whether the definition names this node, it asks to join, or its data directory may name it.
    var mayBeAMember: Bool { member != nil || joining != nil || engine == .log && Self.holdsData(dataDirectory) }

    /// This member of a layout, at the addresses where it is to listen.
    func placed(_ known: Member) -> Member {
        // A node that has joined may have the name of a founder that has left.
        let configured = member.map { $0.number == known.number ? $0 : known } ?? joining?.member ?? known
        var placed = known
        placed.addresses = Member.Addresses(peer: peerAddress ?? configured.peer, http: httpAddress ?? configured.http)
        return placed
    }

    /// Whether the directory exists and is not empty. What it holds is known only once it is opened.
    public static func holdsData(_ directory: String) -> Bool {
        !directory.isEmpty && (try? FileManager.default.contentsOfDirectory(atPath: directory))?.isEmpty == false
    }
}
