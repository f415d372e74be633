// Bit rot in the files of a real node, whether it runs or not.

import CoterieCommandSupport
import CoterieFileDisk
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation

extension LocalCluster {
    /// Flips one bit in a file of the node's store. O(that file's size).
    /// - Parameter file: which one, in the order of their names, counted round and round.
    /// - Returns: where; nil where there is nothing, or the node has just removed that file.
    func rot(_ member: Member, file: Int, _ generator: inout SeededGenerator) throws -> String? {
        let folder = directory.data(member.name)
        let listed = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        let names = listed.filter { $0 != FileDisk.lockFile }.sorted()
        guard !names.isEmpty else { return nil }
        let name = names[file % names.count]
        guard let handle = FileHandle(forUpdatingAtPath: "\(folder)/\(name)") else { return nil }
        do {
            guard let bytes = try handle.readToEnd(), !bytes.isEmpty else { return nil }
            // A log is grown ahead by zeros, often many more than it holds: they get about a ninth of the flips.
            let used = bytes.countBeforeZeros
            let place = generator.below(min(bytes.count, used + used / 8))
            try handle.seek(toOffset: UInt64(place))
            try handle.write(contentsOf: [bytes[place] ^ 1 << generator.below(8)])
            try handle.close()
            return "\(name) at \(place)"
        } catch {
            throw CommandFailure(.cannotCreate, "cannot change \(folder)/\(name): \(error.localizedDescription)")
        }
    }

    /// Waits until a node that was just started answers or ends; whether it has ended because its store cannot be opened.
    func refusesItsStore(_ member: Member) async -> Bool {
        do {
            try await LocalStartup(cluster: self, output: .nowhere, servingPatience: .zero).wait(for: [member])
            return false
        } catch {
            return (error as? CommandFailure)?.status == .ioError
        }
    }
}

extension Data {
    /// Without the blocks of zeros at the end, but for a first one.
    fileprivate var countBeforeZeros: Int {
        let zeros = Data(count: 512)
        var rest = self[...]
        while rest.count > zeros.count, rest.suffix(zeros.count) == zeros { rest = rest.dropLast(zeros.count) }
        return rest.count
    }
}
