// An earlier file stays until an export is complete, whichever way its path takes.

import Foundation
import Testing

@testable import CoterieDataCommands

@Suite struct ExportFileTests {
    @Test(arguments: ["rows", "link", "far/link"]) func theEarlierFileStaysUntilTheNewOneIsWhole(_ name: String) throws
    {
        let (files, folder) = (FileManager.default, NSTemporaryDirectory() + "coterie-" + UUID().uuidString + "/")
        try files.createDirectory(atPath: folder + "far", withIntermediateDirectories: true)
        defer { try? files.removeItem(atPath: folder) }
        try Data("old".utf8).write(to: URL(fileURLWithPath: folder + "rows"))
        try files.createSymbolicLink(atPath: folder + "link", withDestinationPath: folder + "rows")
        try files.createSymbolicLink(atPath: folder + "far/link", withDestinationPath: "../link")
        for (isFinished, text) in [(false, "old"), (true, "new")] {
            var file = try ExportFile(folder + name)
            try file.write("new")
            if isFinished { try file.finish() }
            file.discard()
            #expect(files.contents(atPath: folder + "rows") == Data(text.utf8))
            #expect(try files.contentsOfDirectory(atPath: folder).sorted() == ["far", "link", "rows"])
        }
        #expect(try files.destinationOfSymbolicLink(atPath: folder + "far/link") == "../link")
    }
}
