// The formats of files, and the file that an import reads.

import ArgumentParser

enum FileFormat: String, CaseIterable, ExpressibleByArgument {
    case jsonl, csv

    static var help: ArgumentHelp { "The file's format (default: csv for *.csv and *.tsv, else jsonl)." }

    init(of path: String) {
        self = [".csv", ".tsv"].contains { path.lowercased().hasSuffix($0) } ? .csv : .jsonl
    }
}

struct InputFile {
    let path: String
    /// As messages call it.
    let name: String

    init(_ argument: String) {
        (path, name) = argument == "-" ? ("/dev/stdin", "stdin") : (argument, argument)
    }
}
