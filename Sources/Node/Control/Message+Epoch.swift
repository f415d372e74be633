// Which epoch a message of a peer speaks under, and what a different epoch means for that message.

import CoteriePrimitives
import CoterieWire

/// What a message is, for the check of its epoch.
enum EpochRole {
    /// Somebody waits for the answer. Under a newer epoch it is held until that layout is adopted.
    case request
    /// Its sender asks again later, so it is refused under any other epoch.
    case question
    /// It answers a request of this node, and so shows that its sender lives.
    case reply
    /// It answers a question of background work.
    case backgroundReply
    /// It proves that its sender has learnt the epoch durably.
    case report
}

extension Message {
    /// Nil for messages whose machine judges the epoch itself, or that have none.
    var epochStamp: (epoch: Epoch, role: EpochRole)? {
        switch self {
        case .store(let store): (store.epoch, .request)
        case .fetch(let fetch): (fetch.epoch, .request)
        case .storeBatch(let batch): (batch.epoch, .request)
        case .fetchBatch(let batch): (batch.epoch, .request)
        case .contextQuery(let query): (query.epoch, .request)
        case .ordering(let ordering): (ordering.epoch, .request)
        case .request(let request): (request.epoch, .request)
        case .listPage(let page): (page.epoch, .request)
        case .feedQuery(let query): (query.epoch, .request)
        // A successor may be the first to learn the version that makes it one.
        case .scan(let scan): (scan.epoch, scan.attempt == 0 ? .question : .request)
        case .pull(let pull): (pull.epoch, .question)
        case .compare(let compare): (compare.epoch, .question)
        case .introduce(let introduce): (introduce.epoch, .question)
        case .handoverDone(let done): (done.epoch, .question)
        case .storeReply(let reply): (reply.epoch, .reply)
        case .fetchReply(let reply): (reply.epoch, .reply)
        case .contextReply(let reply): (reply.epoch, .reply)
        case .response(let response): (response.reply.receipt.epoch, .reply)
        case .listedPage(let listed): (listed.epoch, .reply)
        case .feedReply(let reply): (reply.epoch, .reply)
        case .offer(let offer): (offer.epoch, .backgroundReply)
        case .comparison(let comparison): (comparison.epoch, .backgroundReply)
        case .introduceReply(let reply): (reply.epoch, .backgroundReply)
        case .adverts(let adverts): (adverts.epoch, .report)
        case .roundReport(let report): (report.epoch, .report)
        default: nil
        }
    }
}
