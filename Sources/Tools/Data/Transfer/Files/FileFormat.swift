// The formats of files, and the file that an import reads.

import ArgumentParser

enum FileFormat: String, CaseIterable, ExpressibleByArgument {
    case jsonl, csv

    static var help: ArgumentHelp { "The file's format (default: csv for *.csv and *.tsv, else jsonl)." }

    init(of path: String) {
        self = [".csv", ".tsv"].contains { path.lowercased().hasSuffix($0) } ? .csv : .jsonl
    }
}
