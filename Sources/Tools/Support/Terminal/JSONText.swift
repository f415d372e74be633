// The output of --json.

import CoterieAPI
import Foundation

/// JSON for machines: keys in order, one line.
package enum JSONText {
    package static func of(_ value: some Encodable) throws -> String {
        String(decoding: try JSONWriter.data(of: value), as: UTF8.self)
    }
}
