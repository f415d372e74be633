// Takes out of a listing what its user may not read. The position at which a page ends is a key too, and native clients see it.

import CoterieAccess
import CoteriePrimitives
import CoterieWire
import NIOCore

struct ListingFilter: Sendable {
    /// As the user has asked for it.
    private let asked: ListPage
    private var page: ListPage
    private let scope: Scope
    private let rights: Rights

    init(_ page: ListPage, of scope: Scope, for rights: Rights) {
        (asked, self.page) = (page, page)
        // Only an item can show whether the user may know of a position.
        if !rights.readsAll(of: scope) { self.page.maxItems = max(1, page.maxItems) }
        self.scope = scope
        self.rights = rights
    }

    func list(
        at node: any NodeGateway, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void
    ) {
        node.list(page, until: deadline) { status in
            guard case .items(let items, let next) = status else { return done(status) }
            let readsAll = rights.readsAll(of: scope)
            // A list of buckets may have the store's own among them.
            let shown = readsAll && !listsBuckets ? items : items.filter { rights.allows(action(toSee: $0)) }
            guard let next, !readsAll else { return done(.items(shown, next: next)) }
            if let last = shown.last { return done(.items(shown, next: asked.start(behind: last, before: next))) }
            guard NIODeadline.now() < deadline else { return done(.refused(.timeout)) }
            var rest = self
            (rest.page.start, rest.page.isContinued) = (next, true)
            rest.list(at: node, until: deadline, done)
        }
    }

    private var listsBuckets: Bool { if case .buckets = page.question { true } else { false } }

    private func action(toSee item: ListedPage.Item) -> Action {
        listsBuckets ? .browse(Scope(type: scope.type, bucket: item.name)) : .read(key(item.name))
    }

    private func key(_ name: ByteBuffer) -> ObjectKey {
        ObjectKey(type: scope.type, bucket: scope.bucket ?? ByteBuffer(), key: name)
    }
}
