// Where the tests find the manual, the scenarios and the stored data.

import Foundation

package enum Repository {
    package static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../..")
        .standardized

    package static func url(_ path: String) -> URL { root.appending(path: path) }
}
