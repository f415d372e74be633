// The byte in a frame's header that says what its body is.

/// Kinds of messages; numbers are never reused.
public enum MessageKind: UInt8, Hashable, Sendable, CaseIterable {
    case hello = 1
    case refused = 2
    case heartbeat = 3
    case layoutRequest = 4
    case layoutReply = 5
    case properties = 6
    case introduce = 7
    case introduceReply = 8
    case gossip = 9
    case prepare = 10
    case promised = 11
    case accept = 12
    case accepted = 13
    case joinRequest = 14
    case stagedUpdate = 15
    case request = 16
    case response = 17
    case store = 32
    case storeReply = 33
    case fetch = 34
    case fetchReply = 35
    case scan = 36
    case scanReply = 37
    case fetchBatch = 38
    case adverts = 40
    case pull = 41
    case offer = 42
    case compare = 43
    case comparison = 44
    case storeBatch = 45
    case contextQuery = 46
    case contextReply = 47
    case roundReport = 48
    case ordering = 49
    case handoverDone = 50
    case transitionReport = 51
    case settingsExchange = 52
    case listPage = 60
    case listedPage = 61
    case broadcastRequest = 62
    case broadcastReply = 63
    case feedQuery = 64
    case feedReply = 65
}

extension Message {
    public var kind: MessageKind {
        switch self {
        case .hello: .hello
        case .refused: .refused
        case .request: .request
        case .response: .response
        case .store: .store
        case .storeBatch: .storeBatch
        case .storeReply: .storeReply
        case .fetch: .fetch
        case .fetchReply: .fetchReply
        case .fetchBatch: .fetchBatch
        case .contextQuery: .contextQuery
        case .contextReply: .contextReply
        case .ordering: .ordering
        case .layoutRequest: .layoutRequest
        case .layoutReply: .layoutReply
        case .heartbeat: .heartbeat
        case .properties: .properties
        case .introduce: .introduce
        case .introduceReply: .introduceReply
        case .gossip: .gossip
        case .scan: .scan
        case .scanReply: .scanReply
        case .adverts: .adverts
        case .pull: .pull
        case .offer: .offer
        case .compare: .compare
        case .comparison: .comparison
        case .roundReport: .roundReport
        case .prepare: .prepare
        case .promised: .promised
        case .accept: .accept
        case .accepted: .accepted
        case .joinRequest: .joinRequest
        case .stagedUpdate: .stagedUpdate
        case .settingsExchange: .settingsExchange
        case .handoverDone: .handoverDone
        case .transitionReport: .transitionReport
        case .listPage: .listPage
        case .listedPage: .listedPage
        case .broadcastRequest: .broadcastRequest
        case .broadcastReply: .broadcastReply
        case .feedQuery: .feedQuery
        case .feedReply: .feedReply
        }
    }
}
