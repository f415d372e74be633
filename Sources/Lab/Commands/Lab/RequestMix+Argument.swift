// A workload of YCSB on the command line: by its name, or its file.

import CoterieCommandSupport
import CoterieLab
import CoteriePrimitives
import CoterieServer
import Foundation

extension RequestMix {
    /// The one that `--workload` names; throws a `CommandFailure` that says what is allowed.
    /// - Parameter others: names that the command knows besides.
    static func chosen(by text: String, besides others: [String] = []) throws -> RequestMix {
        do {
            if let known = try RequestMix(named: text) { return known }
            guard FileManager.default.fileExists(atPath: text) else {
                let names = others + RequestMix.core.map(\.name)
                throw RejectedText(
                    "is neither a file nor one of \(names.joined(separator: ", "))"
                        + NearestName.suggestion(for: text, among: names))
            }
            let name = URL(fileURLWithPath: text).lastPathComponent
            return try RequestMix(properties: try UserFile.text(at: text, limit: 1 << 20), name: name.printable)
        } catch let error as RejectedText {
            throw CommandFailure(.usage, "--workload \(text): \(error.reason)".printable)
        } catch let error as UserFile.Failure {
            throw CommandFailure(error)
        }
    }
}
