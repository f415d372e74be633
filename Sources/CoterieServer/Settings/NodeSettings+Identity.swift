// Whether settings can be those of a member. The data directory of a node that has joined says all that it needs.

import Foundation

extension NodeSettings {
    /// Whether the definition names this node, it asks to join, or its data directory may name it.
    var mayBeAMember: Bool { member != nil || joining != nil || engine == .log && Self.holdsData(dataDirectory) }

    /// Whether the directory exists and is not empty. What it holds is known only once it is opened.
    public static func holdsData(_ directory: String) -> Bool {
        !directory.isEmpty && (try? FileManager.default.contentsOfDirectory(atPath: directory))?.isEmpty == false
    }
}
