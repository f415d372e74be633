// A transaction as the request that a Redis listener would make of it, and its answer in the checker's terms.

import CoterieHistory
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Translates between `Transaction` and Redis' commands.
struct TransactionWords {
    let plan: TransactionPlan
    let keys: [ObjectKey]

    /// From this number on an element is a page by itself.
    static let firstLongElement = 2_000_000

    // MARK: Requests

    /// - Parameter version: of the watched key.
    func request(for transaction: Transaction, version: ByteBuffer?) -> ClientRequest {
        let home = keys[transaction.steps[0].keys[0]]
        if transaction.isPlain, case .set(_, let number) = transaction.steps[0] {
            let assignment = RedisOperation.assign(ByteBuffer(string: "\(number)")).canonicalBytes()
            return ClientRequest(key: home, operation: .update(assignment, context: nil, id: nil))
        }
        let commands = plan.usesScripts ? [script(for: transaction)] : transaction.steps.flatMap(commands)
        var procedure = RedisProcedure(.commands(commands.map(Self.arguments)))
        if case .watch = transaction.steps[0] { procedure.task = .versions([home.key]) }
        if let watched = transaction.watched, let version {
            procedure.watched = [RedisPair(keys[watched.key].key, version)]
        }
        var rights = Procedure.Rights.all
        // The key of `fail` is in another slot of database 0. In other databases it is forbidden instead.
        if plan.database > 0, transaction.steps.contains(.fail) { rights.writable = [ByteBuffer(string: "{t}")] }
        return ClientRequest(procedure, at: home, isWrite: transaction.isWrite, rights: rights)
    }

    /// It returns the reply of each command. An addition is a read and a write, so that the script decides what it writes.
    private func script(for transaction: Transaction) -> [String] {
        let calls = transaction.steps.flatMap(commands).map { words in
            words[0] == "INCRBY"
                ? "add('\(words[1])', \(words[2]))" : "redis.pcall('\(words.joined(separator: "', '"))')"
        }
        let source = """
            local function add(key, amount)
              local number = redis.pcall('GET', key)
              if type(number) == 'table' then return number end
              number = (number or 0) + amount
              redis.call('SET', key, number, 'KEEPTTL')
              return number
            end
            return {\(calls.joined(separator: ", "))}
            """
        return [
            transaction.isWrite ? "EVAL" : "EVAL_RO", source, "1",
            String(buffer: keys[transaction.steps[0].keys[0]].key),
        ]
    }

    private static func arguments(_ words: [String]) -> Arguments { Arguments(words.map { ByteBuffer(string: $0) }) }

    private func commands(_ step: Transaction.Step) -> [[String]] {
        let names = step.keys.map { String(buffer: keys[$0].key) }
        let doomed = String(buffer: plan.doomed.key)
        func command(_ name: String, _ rest: [String] = []) -> [[String]] { [[name] + names + rest] }
        switch step {
        case .read(_, .number): return command("GET")
        case .read(_, .set): return command("SMEMBERS")
        case .read(_, .hash): return command("HVALS")
        case .read(_, let family): return command(family == .list ? "LRANGE" : "ZRANGE", ["0", "-1"])
        case .set(_, let number): return command("SET", ["\(number)"])
        case .add(_, let amount): return command("INCRBY", ["\(amount)"])
        case .insert(_, .sortedSet, let elements): return command("ZADD", elements.flatMap { ["\($0)", word($0)] })
        case .insert(_, .hash, let elements):
            return command("HSET", elements.flatMap { ["\(Transaction.field(of: $0))", word($0)] })
        case .remove(_, .hash, let elements): return command("HDEL", elements.map { "\(Transaction.field(of: $0))" })
        case .popFirst: return command("BLPOP", ["0"])
        case .insert(_, let family, let elements):
            return command(family == .list ? "RPUSH" : "SADD", elements.map(word))
        case .remove(_, let family, let elements): return command(family == .set ? "SREM" : "ZREM", elements.map(word))
        case .pop(_, let family): return command(family == .list ? "LPOP" : "ZPOPMIN")
        case .move: return command("LMOVE", ["LEFT", "RIGHT"])
        case .trim(_, let front, let back): return command("LTRIM", ["\(front)", "\(-1 - back)"])
        case .rename: return command("RENAME")
        case .delete: return command("DEL")
        case .expire: return command("RENAME", [doomed]) + [["PEXPIRE", doomed, "50"]]
        case .prolong: return command("EXPIRE", ["31536000"])
        case .watch: return []
        case .fail: return command("SET", ["{u}", "0"])
        }
    }

    private func word(_ element: Int) -> String {
        "\(element) " + String(repeating: "x", count: element < Self.firstLongElement ? plan.elementBytes : 1_600)
    }

    // MARK: Answers

    /// Nil for a failure of the request. `version`: what a `WATCH` was answered.
    func result(of reply: ClientReply, to transaction: Transaction) -> (TransactionResult, version: ByteBuffer?)? {
        guard reply.result.failure == nil else { return nil }
        if transaction.isPlain { return (.ran([.done]), nil) }
        guard let bytes = reply.answer, let answer = try? ProcedureAnswer(decoding: bytes, as: "an answer") else {
            return (.broken("the procedure's answer is missing"), nil)
        }
        switch (answer.ending, transaction.steps[0], answer.replies.first) {
        case (.changed, _, _): return (.changed, nil)
        case (.failed, _, .error(let error)?) where error.begins(withOneOf: "CROSSSLOT", "NOPERM"):
            return (.failed, nil)
        case (.done, .watch, .bulk(let version)?): return (.ran([.done]), version)
        case (.done, _, .array(let replies)?) where plan.usesScripts:
            return (result(of: replies, to: transaction.steps), nil)
        case (.done, _, _): return (result(of: answer.replies, to: transaction.steps), nil)
        default: return (.broken("\(answer.ending): \(answer.replies)"), nil)
        }
    }

    private func result(of values: [RESPValue], to steps: [Transaction.Step]) -> TransactionResult {
        var (values, replies) = (values[...], [TransactionResult.Reply]())
        for step in steps {
            guard let reply = values.first.flatMap({ reply($0, to: step) }) else {
                return .broken("\(step) is answered \("\(values.prefix(1))".prefix(200))")
            }
            replies.append(reply)
            if case .expire = step { values = values.dropFirst(2) } else { values = values.dropFirst() }
        }
        return .ran(replies)
    }

    private func reply(_ value: RESPValue, to step: Transaction.Step) -> TransactionResult.Reply? {
        switch value {
        case .ok, .simple("OK"): .done
        case .integer(let count): .count(Int(count))
        case .error(let error): error.begins(withOneOf: "WRONGTYPE", "ERR no such key") ? .refused : nil
        case .null, .nullArray: .elements([])
        case .bulk: elements([value]).map { .elements($0) }
        case .set(let parts), .array(let parts), .pairs(let parts):
            switch step {
            case .read(_, .set), .read(_, .hash): elements(parts).map { .elements($0.sorted()) }
            case .popFirst: elements(Array(parts.dropFirst())).map { .elements($0) }
            default: elements(parts).map { .elements($0) }
            }
        default: nil
        }
    }

    /// Nil unless each is a number, an element as it was written, or the score of the element before it.
    private func elements(_ parts: [RESPValue]) -> [Int]? {
        var elements: [Int] = []
        for part in parts {
            if case .double(let score) = part, elements.last.map(Double.init) == score { continue }
            // A script gets a score as a string.
            if let last = elements.last, plan.usesScripts, part == .bulk(ByteBuffer(string: "\(last)")) { continue }
            guard case .bulk(let bytes) = part, case let text = String(buffer: bytes),
                let number = Int(text.prefix { $0 != " " }), text == "\(number)" || text == word(number)
            else { return nil }
            elements.append(number)
        }
        return elements
    }
}

extension RESPError {
    fileprivate func begins(withOneOf texts: String...) -> Bool { texts.contains(where: description.hasPrefix) }
}
