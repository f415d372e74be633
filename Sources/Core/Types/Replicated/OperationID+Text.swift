// Operation ids as text. Any text will do that the client gives to no other write, a UUID for example. The Swift client's
// own form, `3f9k/17@12`, is taken as it is.

import CoteriePrimitives

extension OperationID {
    /// What a name may be, for errors.
    public static let allowedText = "1 to \(longestText) visible ASCII characters"
    private static let longestText = 128

    /// The same text names the same operation. Nil of what is no name.
    public init?(text: String) {
        guard (1 ... Self.longestText).contains(text.utf8.count), text.utf8.allSatisfy({ (33 ... 126).contains($0) })
        else { return nil }
        let parts = text.split(omittingEmptySubsequences: false) { $0 == "/" || $0 == "@" }
        if (2 ... 3).contains(parts.count), let client = UInt64(parts[0], radix: 36), let number = UInt64(parts[1]),
            let round = parts.count == 2 ? 0 : UInt64(parts[2])
        {
            let id = OperationID(client: client, number: number, round: round)
            if id.description == text {
                self = id
                return
            }
        }
        var text = text
        self = text.withUTF8 { utf8 in
            let bytes = UnsafeRawBufferPointer(utf8)
            let domain: UInt64 = 0x6f70_6572_6174_696f
            return OperationID(
                client: stableHash(bytes, key: HashKey(domain, 0)), number: stableHash(bytes, key: HashKey(domain, 1)))
        }
    }
}
