// Of an object's members with one name `JSONDecoder` keeps one and says nothing (RFC 8259, section 4, lets it). Names that Unicode
// calls equivalent are one name to it.

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension JSONValue {
    /// The first name that stands twice in an object of well-formed JSON in UTF-8. O(bytes).
    static func repeatedMember(in json: Data) -> String? {
        var objects: [Set<String>] = []
        var (opened, lastText, isEscaped) = (nil as Int?, 0 ..< 0, false)
        for (place, byte) in zip(json.indices, json) {
            let sign = Unicode.Scalar(byte)
            if let start = opened {
                if sign == "\"", !isEscaped { (opened, lastText) = (nil, start ..< place + 1) }
                isEscaped = sign == "\\" && !isEscaped
                continue
            }
            switch sign {
            case "\"": opened = place
            case "{": objects.append([])
            case "}": _ = objects.popLast()
            case ":":
                guard let name = text(json[lastText]), !objects.isEmpty else { continue }
                if !objects[objects.count - 1].insert(name).inserted { return name }
            default: break
            }
        }
        return nil
    }

    private static func text(_ quoted: Data) -> String? {
        quoted.contains(UInt8(ascii: "\\"))
            ? try? JSONDecoder().decode(String.self, from: quoted)
            : String(decoding: quoted.dropFirst().dropLast(), as: UTF8.self)
    }
}
