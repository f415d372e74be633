// The byte behind a frame's length that says what its body is (Riak's protocol buffers API, "Message codes").

/// What a client may send.
package enum RequestCode: UInt8, CaseIterable, Sendable {
    case ping = 1
    case getClientID = 3
    case setClientID = 5
    case getServerInfo = 7
    case get = 9
    case put = 11
    case delete = 13
    case listBuckets = 15
    case listKeys = 17
    case getBucket = 19
    case setBucket = 21
    case index = 25
    case resetBucket = 29
    case getBucketType = 31
    case setBucketType = 32
    case preferenceList = 33
    case updateCounter = 50
    case getCounter = 52
    case fetchTyped = 80
    case updateTyped = 82
    case authenticate = 253
    case startTLS = 255

    /// The code of its answer.
    package var answer: UInt8 {
        switch self {
        case .getBucketType: Self.getBucket.answer
        case .setBucketType: Self.setBucket.answer
        case .startTLS: rawValue
        default: rawValue + 1
        }
    }
}

package enum AnswerCode {
    /// An error: instead of any answer.
    package static let error: UInt8 = 0
}
