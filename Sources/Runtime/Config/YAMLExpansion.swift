// Aliases let a few lines of YAML stand for billions of values. Yams has no limit on that, and already walks the expanded
// value of a key while it parses. So the text is first parsed with its aliases turned into plain words, and measured.

import Foundation
import Yams

/// Measures what a YAML text expands to, in time that is linear in the text.
struct YAMLExpansion {
    /// A value at which the document exceeds a limit.
    struct Excess: Error {
        let mark: Mark?
        let reason: String
    }

    private typealias Extent = (bytes: Int, depth: Int)

    /// Of a file, and of the document with its aliases expanded.
    static let maxBytes = 1 << 20
    static let maxDepth = 64
    /// Takes the place of `*`: a private-use character, which has no meaning in YAML.
    private static let star: Unicode.Scalar = "\u{E000}"

    private var anchors: [String: Extent] = [:]

    /// Throws an `Excess`, or the `YamlError` of a text that is not YAML.
    static func check(_ text: String) throws {
        let scalars = text.unicodeScalars.map { $0 == "*" ? star : $0 }
        let parser = try Parser(yaml: String(String.UnicodeScalarView(scalars)))
        // Nodes refer to their anchors weakly, and the parser owns them.
        defer { withExtendedLifetime(parser) {} }
        var expansion = YAMLExpansion()
        if let root = try parser.singleRoot() { _ = try expansion.measure(root, level: 1) }
    }

    private mutating func measure(_ node: Node, level: Int) throws(Excess) -> Extent {
        var extent: Extent = (bytes: 1, depth: 1)
        var children: [Node] = []
        switch node {
        case .scalar(let scalar): extent = aliased(by: scalar) ?? (max(1, scalar.string.utf8.count), 1)
        case .sequence(let sequence): children = Array(sequence)
        case .mapping(let mapping): children = mapping.flatMap { [$0.key, $0.value] }
        case .alias: break
        }
        guard level + extent.depth - 1 <= Self.maxDepth else {
            throw Excess(mark: node.mark, reason: "is nested deeper than the limit of \(Self.maxDepth) levels")
        }
        for child in children {
            let inner = try measure(child, level: level + 1)
            extent = (extent.bytes + inner.bytes, max(extent.depth, inner.depth + 1))
            guard extent.bytes <= Self.maxBytes else {
                throw Excess(mark: child.mark, reason: "aliases expand to more than the limit of 1MiB")
            }
        }
        if let anchor = node.anchor { anchors[anchor.rawValue] = extent }
        return extent
    }

    private func aliased(by scalar: Node.Scalar) -> Extent? {
        let scalars = scalar.string.unicodeScalars
        guard scalar.style == .plain, scalars.first == Self.star else { return nil }
        // libyaml ends the name of an alias at the first character that is not a letter, a digit, - or _.
        return anchors[String(scalars.dropFirst().prefix(while: Anchor.permittedCharacters.contains))]
    }
}
