// What an update keeps when its function returns only the value: the user metadata, the index terms and the links.

import CoterieTypes

extension Content {
    /// This value with the metadata, terms and links of the values that it replaces. Of siblings it has all terms and links, and for each
    /// name of metadata the latest sibling's entries.
    func inheriting(from replaced: [Content]) -> Content {
        var content = self
        let latestFirst = replaced.sorted { $0.written?.rawValue ?? 0 > $1.written?.rawValue ?? 0 }
        for old in latestFirst {
            let (names, terms, links) = (Set(content.metadata.map(\.name)), Set(content.indexes), Set(content.links))
            content.metadata += old.metadata.filter { !names.contains($0.name) }
            content.indexes += old.indexes.filter { !terms.contains($0) }
            content.links += old.links.filter { !links.contains($0) }
        }
        return content
    }

    func inheriting(from replaced: Content?) -> Content { inheriting(from: replaced.map { [$0] } ?? []) }
}
