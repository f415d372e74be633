// A key that is not there may be there under another bucket type: whoever forgot `--type` is told.

import CoterieClient
import CoterieWire

/// Keys of the same bucket and name.
package enum Namesakes {
    /// So many bucket types are looked into.
    private static let most = 64

    /// "; there is sets/users/online: --type sets"; empty where there is none. One replica of each is asked.
    package static func hint(_ bucket: String, _ key: String, besides type: String, _ client: CoterieClient) async
        -> String
    {
        let others = (client.layout?.bucketTypes ?? []).map(\.name).filter { $0 != type }.prefix(most)
        let found = await withTaskGroup(of: String?.self) { tasks in
            for other in others {
                tasks.addTask { await isThere(client.bucket(bucket, type: other), key) ? other : nil }
            }
            return await tasks.reduce(into: [String]()) { if let name = $1 { $0.append(name) } }
        }
        guard !found.isEmpty else { return "" }
        let names = found.sorted().map { KeyName(type: $0, bucket: bucket, key: key).text }
        return "; there is \(names.joined(separator: ", ")): give its --type"
    }

    private static func isThere(_ bucket: Bucket, _ key: String) async -> Bool {
        let options = RequestOptions(r: .one, timeout: .seconds(1))
        switch try? await bucket.read(key, options: options) {
        case .contents(let fetched)?: return !fetched.isEmpty
        case .typed(let typed)?: return typed.isThere
        case nil: return false
        }
    }
}
