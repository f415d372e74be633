// What pages are made of.

import CoteriePrimitives

enum HTML {
    static func escaped(_ text: String) -> String {
        // By scalars: a quote that is followed by a combining mark is no `Character` equal to a quote.
        text.unicodeScalars.reduce(into: "") { escaped, scalar in
            switch scalar {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&quot;"
            case "\n", "\t": escaped.unicodeScalars.append(scalar)
            case _ where scalar.isControl: escaped += "\u{FFFD}"
            default: escaped.unicodeScalars.append(scalar)
            }
        }
    }

    /// The first cell of each row is its heading.
    static func table(_ titles: [String], _ rows: [[String]]) -> String {
        let head = titles.map { "<th scope=\"col\">\(escaped($0))</th>" }.joined()
        let body = rows.map { row in
            "<tr><th scope=\"row\">\(escaped(row[0]))</th>"
                + row.dropFirst().map { "<td>\(escaped($0))</td>" }.joined() + "</tr>"
        }
        return
            "<div class=\"wide\"><table><thead><tr>\(head)</tr></thead><tbody>\(body.joined(separator: "\n"))</tbody></table></div>"
    }

    static func figure(_ caption: String, _ body: String, kind: String = "") -> String {
        "<figure class=\"\(kind)\"><figcaption>\(escaped(caption))</figcaption>\(body)</figure>"
    }

    static func section(_ title: String, _ note: String, _ parts: [String], kind: String = "") -> String {
        let head = "<h2>\(escaped(title))</h2>" + (note.isEmpty ? "" : "<p>\(escaped(note))</p>")
        return "<section>\(head)<div class=\"\(kind)\">\(parts.joined(separator: "\n"))</div></section>"
    }
}
