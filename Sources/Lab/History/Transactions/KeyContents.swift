// What the steps of a transaction do when one client uses the keys at a time. This shares no code with the commands that it checks.

/// What some keys hold, and which watches are still valid.
struct KeyContents: Hashable, Sendable {
    typealias Reply = TransactionResult.Reply

    struct Content: Hashable, Sendable {
        let family: Transaction.Family
        /// Never empty.
        let elements: [Int]
    }

    private(set) var contents: [Content?]
    private(set) var watches: Set<Transaction.Watch> = []

    init(keys: Int) { contents = Array(repeating: nil, count: keys) }

    mutating func perform(_ step: Transaction.Step) -> Reply {
        switch step {
        case .read(let key, let family): return change(key, family) { .elements($0) }
        case .set(let key, let number): replace(key, by: Content(family: .number, elements: [number]))
        case .add(let key, let amount):
            return change(key, .number) {
                $0 = [($0.first ?? 0) + amount]
                return .count($0[0])
            }
        case .insert(let key, .hash, let added):
            return change(key, .hash) { values in
                let before = values.count
                for new in added {
                    values = values.filter { Transaction.field(of: $0) != Transaction.field(of: new) } + [new]
                }
                values.sort()
                return .count(values.count - before)
            }
        case .remove(let key, .hash, let removed):
            let fields = removed.map(Transaction.field)
            return perform(removing: { fields.contains(Transaction.field(of: $0)) }, from: key, .hash)
        case .popFirst(let keys):
            return keys.first { contents[$0] != nil }.map { perform(.pop($0, .list)) } ?? .elements([])
        case .insert(let key, let family, let added):
            return change(key, family) {
                $0 = family == .list ? $0 + added : ($0 + added).sorted()
                return .count(family == .list ? $0.count : added.count)
            }
        case .remove(let key, let family, let removed): return perform(removing: removed.contains, from: key, family)
        case .pop(let key, let family): return change(key, family) { .elements($0.isEmpty ? [] : [$0.removeFirst()]) }
        case .move(let key, let target): return move(key, to: target)
        case .trim(let key, let front, let back):
            return change(key, .list) {
                $0 = Array($0.dropFirst(front).dropLast(back))
                return .done
            }
        case .rename(let key, let target): return rename(key, to: target)
        case .expire(let key): return rename(key, to: nil)
        case .delete(let key): return .count(rename(key, to: nil) == .done ? 1 : 0)
        case .prolong(let key): return .count(contents[key] == nil ? 0 : 1)
        case .watch(let watch): watches.insert(watch)
        case .fail: return .refused
        }
        return .done
    }

    private mutating func perform(removing isMeant: (Int) -> Bool, from key: Int, _ family: Transaction.Family) -> Reply
    {
        change(key, family) { elements in
            defer { elements.removeAll(where: isMeant) }
            return .count(elements.count(where: isMeant))
        }
    }

    private mutating func replace(_ key: Int, by content: Content?) {
        contents[key] = content
        if !watches.isEmpty { watches = watches.filter { $0.key != key } }
    }

    private mutating func change(_ key: Int, _ family: Transaction.Family, _ body: (inout [Int]) -> Reply) -> Reply {
        guard contents[key]?.family ?? family == family else { return .refused }
        let before = contents[key]?.elements ?? []
        var elements = before
        let reply = body(&elements)
        if elements != before { replace(key, by: elements.isEmpty ? nil : Content(family: family, elements: elements)) }
        return reply
    }

    private mutating func move(_ key: Int, to target: Int) -> Reply {
        guard contents[key] == nil || contents[target]?.family ?? .list == .list else { return .refused }
        let reply = perform(.pop(key, .list))
        if case .elements(let moved) = reply, !moved.isEmpty { _ = perform(.insert(target, .list, moved)) }
        return reply
    }

    private mutating func rename(_ key: Int, to target: Int?) -> Reply {
        guard let content = contents[key] else { return .refused }
        if target != key { replace(key, by: nil) }
        if let target, target != key { replace(target, by: content) }
        return .done
    }
}
