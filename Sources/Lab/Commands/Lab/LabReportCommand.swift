// `coterie lab report`: the page of a run, drawn again, or two runs side by side.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab

struct LabReportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report",
        abstract: "Regenerate the report of a run, or compare two runs.",
        discussion: """
            Examples:
              coterie lab report lab-results
              coterie lab report --compare before after --output both.html
            """)

    @Flag(help: "Set two runs side by side.") var compare = false
    @Argument(help: ArgumentHelp("The directory with the results.", valueName: "dir"), completion: .directory)
    var folders: [String]
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("The page (default: report.html there, or comparison.html here).", valueName: "file"),
        completion: .file(extensions: ["html"]))
    var output: String?

    func validate() throws {
        if folders.count != (compare ? 2 : 1) {
            throw ValidationError(
                "\(folders.count) directories: \(compare ? "--compare takes two" : "one, or two with --compare")")
        }
    }

    func run() throws {
        let runs = try folders.map { (name: $0, results: try LabFolder(path: $0).read()) }
        let page = compare ? ReportPage(comparing: runs[0], with: runs[1]) : ReportPage(runs[0].results)
        let path = output ?? (compare ? "comparison.html" : LabFolder(path: folders[0]).page)
        try LocalFiles.write(page.html, to: path, for: .anybody)
        Output.standard.line("look at \(path)")
    }
}
