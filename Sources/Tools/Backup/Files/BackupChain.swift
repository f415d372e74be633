// A backup with the earlier ones on which it builds. Together they are the state that the newest one saw.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import Foundation

package struct BackupChain: Sendable {
    /// The newest first.
    package let links: [BackupDirectory]

    package var manifest: Manifest { links[0].manifest }

    /// Reading takes a block of memory and a file for each link and each group under way.
    static let longest = 100

    /// Throws unless every piece is there and has its checksum.
    package init(checking path: String, progress: BackupProgress) throws(CommandFailure) {
        var links = [try BackupDirectory(opening: path)]
        while let later = links.last, let base = later.manifest.base {
            let place = Self.resolved(later.path).appending(path: base.path).standardized.path
            guard FileManager.default.fileExists(atPath: place) else {
                throw CommandFailure(.badData, "\(later.path.printable) builds on \(place.printable), which is missing")
            }
            links.append(try BackupDirectory(opening: place))
            guard links.last?.manifest.id == base.id, links.count <= Self.longest else {
                throw CommandFailure(
                    .badData, "\(later.path.printable) builds on another backup than the one in \(place.printable)")
            }
        }
        progress.begin("checking files")
        let damage = links.flatMap { $0.damage { progress.add(bytes: $0) } }
        guard damage.isEmpty else { throw CommandFailure(.badData, damage.joined(separator: "\n")) }
        self.links = links
    }

    /// How a backup in `path` names this one as its base.
    func asBase(of path: String) -> Manifest.Base {
        let (from, to) = (Self.resolved(path).pathComponents, Self.resolved(links[0].path).pathComponents)
        let shared = zip(from, to).prefix { $0 == $1 }.count
        let steps = Array(repeating: "..", count: from.count - shared) + to[shared...]
        return Manifest.Base(id: manifest.id, path: steps.joined(separator: "/"))
    }

    private static func resolved(_ path: String) -> URL { URL(filePath: path).absoluteURL.resolvingSymlinksInPath() }

    func reader(of group: Group) throws(CommandFailure) -> ChainReader {
        ChainReader(try links.map { (link) throws(CommandFailure) in try link.reader(of: group) }.compactMap(\.self))
    }
}

/// The live records of one group, ascending by key. Of each key, the newest file that names it decides.
struct ChainReader {
    private let files: [RecordFileReader]

    /// - Parameter files: the newest first.
    init(_ files: [RecordFileReader]) { self.files = files }

    func next() throws(CommandFailure) -> StoredRecord? {
        while true {
            var least: StoredRecord?
            for file in files {
                if let record = try file.peek(), least.map({ record.key < $0.key }) ?? true { least = record }
            }
            guard let least else { return nil }
            for file in files where try file.peek()?.key == least.key { file.advance() }
            if least.object != nil { return least }
        }
    }
}
