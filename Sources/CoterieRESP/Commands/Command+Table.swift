// The rows of the table, by family.

import CoteriePrimitives

extension Command {
    static let strings: [Command] = [
        .init("GET", "key", .string, "The value of a string", RESPClient.get),
        .init(
            "SET", "key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT time|PXAT time|KEEPTTL]", .string,
            writes: true, setsTTL: { SetOptions.giveTime($0, from: 3) }, isPlainWrite: SetOptions.arePlain,
            "Assigns a string, whatever the key was",
            RESPClient.set),
        .init("SETNX", "key value", .string, writes: true, "Assigns a string where there is no key", RESPClient.setnx),
        .init(
            "SETEX", "key seconds value", .string, writes: true, setsTTL: { _ in true }, isPlainWrite: { _ in true },
            "Assigns a string that ends",
            RESPClient.setex),
        .init(
            "PSETEX", "key milliseconds value", .string, writes: true, setsTTL: { _ in true },
            isPlainWrite: { _ in true },
            "Assigns a string that ends", RESPClient.psetex),
        .init(
            "GETSET", "key value", .string, writes: true, "Assigns a string and tells the old one", RESPClient.getset),
        .init("GETDEL", "key", .string, writes: true, "Tells a string and removes it", RESPClient.getdel),
        .init(
            "GETEX", "key [EX seconds|PX milliseconds|EXAT time|PXAT time|PERSIST]", .string, writes: true,
            setsTTL: { SetOptions.giveTime($0, from: 2) }, "Tells a string and sets when it ends", RESPClient.getex),
        .init("MGET", "key ...", .string, keys: .all, "The values of several strings", RESPClient.mget),
        .init(
            "MSET", "key value ...", .string, keys: .everyOther, writes: true, isPlainWrite: { _ in true },
            "Assigns several strings, each by itself",
            RESPClient.mset),
        .init("STRLEN", "key", .string, "The length of a string", RESPClient.strlen),
        .init("APPEND", "key value", .string, writes: true, "Adds to the end of a string", RESPClient.append),
        .init("GETRANGE", "key start end", .string, "A part of a string", RESPClient.getrange),
        .init(
            "SETRANGE", "key offset value", .string, writes: true, "Writes over a part of a string", RESPClient.setrange
        ),
        .init("INCR", "key", .string, writes: true, "Adds 1", RESPClient.incr),
        .init("DECR", "key", .string, writes: true, "Takes 1", RESPClient.decr),
        .init("INCRBY", "key increment", .string, writes: true, "Adds a whole number", RESPClient.incrby),
        .init("DECRBY", "key decrement", .string, writes: true, "Takes a whole number", RESPClient.decrby),
        .init("INCRBYFLOAT", "key increment", .string, writes: true, "Adds a number", RESPClient.incrbyfloat),
    ]

    static let keys: [Command] = [
        .init("DEL", "key ...", .generic, keys: .all, writes: true, "Removes keys", RESPClient.del),
        .init("UNLINK", "key ...", .generic, keys: .all, writes: true, "The same as DEL", RESPClient.del),
        .init("EXISTS", "key ...", .generic, keys: .all, "How many of the keys are there", RESPClient.exists),
        .init("TYPE", "key", .generic, "What a key is", RESPClient.type),
        .init(
            "EXPIRE", "key seconds [NX|XX|GT|LT]", .generic, writes: true, setsTTL: { _ in true },
            "Sets how long a key is there",
            RESPClient.expire),
        .init(
            "PEXPIRE", "key milliseconds [NX|XX|GT|LT]", .generic, writes: true, setsTTL: { _ in true },
            "Sets how long a key is there",
            RESPClient.pexpire),
        .init(
            "EXPIREAT", "key time-seconds [NX|XX|GT|LT]", .generic, writes: true, setsTTL: { _ in true },
            "Sets until when a key is there",
            RESPClient.expireat),
        .init(
            "PEXPIREAT", "key time-milliseconds [NX|XX|GT|LT]", .generic, writes: true,
            setsTTL: { _ in true }, "Sets until when a key is there", RESPClient.pexpireat),
        .init("TTL", "key", .generic, "How many seconds a key is there yet", RESPClient.ttl),
        .init("PTTL", "key", .generic, "How many milliseconds a key is there yet", RESPClient.pttl),
        .init("EXPIRETIME", "key", .generic, "Until when a key is there, in seconds", RESPClient.expiretime),
        .init("PEXPIRETIME", "key", .generic, "Until when a key is there, in milliseconds", RESPClient.pexpiretime),
        .init("PERSIST", "key", .generic, writes: true, "Leaves a key there for ever", RESPClient.persist),
        .init(
            "SCAN", "cursor [MATCH pattern] [COUNT count] [TYPE type]", .generic, keys: .everything,
            "The keys of the whole cluster, some at a time", RESPClient.scan),
        .init("KEYS", "pattern", .generic, keys: .everything, "The keys of the whole cluster at once", RESPClient.keys),
        .init("RANDOMKEY", "", .generic, keys: .everything, "Some key", RESPClient.randomkey),
        .init(
            "DBSIZE", "", .generic, keys: .everything, "How many keys the whole cluster has: it counts them",
            RESPClient.dbsize),
    ]

    static let hashes: [Command] = [
        .init("HSET", "key field value ...", .hash, writes: true, "Assigns fields", RESPClient.hset),
        .init("HMSET", "key field value ...", .hash, writes: true, "Assigns fields", RESPClient.hmset),
        .init(
            "HSETNX", "key field value", .hash, writes: true, "Assigns a field where it is not there", RESPClient.hsetnx
        ),
        .init("HGET", "key field", .hash, "The value of a field", RESPClient.hget),
        .init("HMGET", "key field ...", .hash, "The values of several fields", RESPClient.hmget),
        .init("HGETALL", "key", .hash, "All fields and their values", RESPClient.hgetall),
        .init("HKEYS", "key", .hash, "All fields", RESPClient.hkeys),
        .init("HVALS", "key", .hash, "All values", RESPClient.hvals),
        .init("HLEN", "key", .hash, "How many fields there are", RESPClient.hlen),
        .init("HEXISTS", "key field", .hash, "Whether a field is there", RESPClient.hexists),
        .init("HSTRLEN", "key field", .hash, "The length of a field's value", RESPClient.hstrlen),
        .init("HDEL", "key field ...", .hash, writes: true, "Removes fields", RESPClient.hdel),
        .init(
            "HINCRBY", "key field increment", .hash, writes: true, "Adds a whole number to a field", RESPClient.hincrby),
        .init(
            "HINCRBYFLOAT", "key field increment", .hash, writes: true, "Adds a number to a field",
            RESPClient.hincrbyfloat),
        .init("HSCAN", "key cursor [MATCH pattern] [COUNT count]", .hash, "All fields at once", RESPClient.hscan),
    ]

    static let sets: [Command] = [
        .init("SADD", "key member ...", .set, writes: true, "Adds members", RESPClient.sadd),
        .init("SREM", "key member ...", .set, writes: true, "Removes members", RESPClient.srem),
        .init("SMEMBERS", "key", .set, "All members", RESPClient.smembers),
        .init("SISMEMBER", "key member", .set, "Whether a member is there", RESPClient.sismember),
        .init("SMISMEMBER", "key member ...", .set, "Which of the members are there", RESPClient.smismember),
        .init("SCARD", "key", .set, "How many members there are", RESPClient.scard),
        .init("SRANDMEMBER", "key [count]", .set, "Some members", RESPClient.srandmember),
        .init("SPOP", "key [count]", .set, writes: true, "Removes some members and tells them", RESPClient.spop),
        .init(
            "SMOVE", "source destination member", .set, keys: .firstTwo, writes: true,
            "Adds a member there and removes it here",
            RESPClient.smove),
        .init("SUNION", "key ...", .set, keys: .all, "What is in any of the sets", RESPClient.sunion),
        .init("SINTER", "key ...", .set, keys: .all, "What is in all of the sets", RESPClient.sinter),
        .init("SDIFF", "key ...", .set, keys: .all, "What is in the first set alone", RESPClient.sdiff),
        .init(
            "SUNIONSTORE", "destination key ...", .set, keys: .destinationAndSources, writes: true,
            "Keeps what SUNION tells",
            RESPClient.sunionstore),
        .init(
            "SINTERSTORE", "destination key ...", .set, keys: .destinationAndSources, writes: true,
            "Keeps what SINTER tells",
            RESPClient.sinterstore),
        .init(
            "SDIFFSTORE", "destination key ...", .set, keys: .destinationAndSources, writes: true,
            "Keeps what SDIFF tells",
            RESPClient.sdiffstore),
        .init("SSCAN", "key cursor [MATCH pattern] [COUNT count]", .set, "All members at once", RESPClient.sscan),
    ]

    static let sortedSets: [Command] = [
        .init(
            "ZADD", "key [NX|XX] [GT|LT] [CH] [INCR] score member ...", .sortedSet, writes: true, "Assigns scores",
            RESPClient.zadd),
        .init("ZINCRBY", "key increment member", .sortedSet, writes: true, "Adds to a score", RESPClient.zincrby),
        .init("ZREM", "key member ...", .sortedSet, writes: true, "Removes members", RESPClient.zrem),
        .init("ZSCORE", "key member", .sortedSet, "A member's score", RESPClient.zscore),
        .init("ZMSCORE", "key member ...", .sortedSet, "The scores of several members", RESPClient.zmscore),
        .init("ZCARD", "key", .sortedSet, "How many members there are", RESPClient.zcard),
        .init("ZCOUNT", "key min max", .sortedSet, "How many scores lie in a range", RESPClient.zcount),
        .init("ZRANK", "key member", .sortedSet, "How many members come before one", RESPClient.zrank),
        .init("ZREVRANK", "key member", .sortedSet, "How many members come behind one", RESPClient.zrevrank),
        .init(
            "ZRANGE", "key start stop [BYSCORE] [REV] [LIMIT offset count] [WITHSCORES]", .sortedSet,
            "Members by place or score", RESPClient.zrange),
        .init(
            "ZREVRANGE", "key start stop [WITHSCORES]", .sortedSet, "Members by place, from the end",
            RESPClient.zrevrange),
        .init(
            "ZRANGEBYSCORE", "key min max [WITHSCORES] [LIMIT offset count]", .sortedSet, "Members by score",
            RESPClient.zrangebyscore),
        .init(
            "ZREVRANGEBYSCORE", "key max min [WITHSCORES] [LIMIT offset count]", .sortedSet,
            "Members by score, from the end", RESPClient.zrevrangebyscore),
        .init("ZSCAN", "key cursor [MATCH pattern] [COUNT count]", .sortedSet, "All members at once", RESPClient.zscan),
    ]

    static let sketches: [Command] = [
        .init("PFADD", "key [element ...]", .hyperloglog, writes: true, "Counts elements", RESPClient.pfadd),
        .init(
            "PFCOUNT", "key ...", .hyperloglog, keys: .all, "About how many distinct elements were counted",
            RESPClient.pfcount),
        .init(
            "PFMERGE", "destination [key ...]", .hyperloglog, keys: .destinationAndSources, writes: true,
            "Counts what others have counted",
            RESPClient.pfmerge),
    ]

    static let connection: [Command] = [
        .init("PING", "[message]", .connection, keys: .none, "Answers", RESPClient.ping),
        .init("ECHO", "message", .connection, keys: .none, "Answers with the message", RESPClient.echo),
        .init(
            "HELLO", "[version [AUTH user password] [SETNAME name]]", .connection, keys: .none, needsLogin: false,
            "Chooses the protocol's version: 2 or 3", RESPClient.hello),
        .init(
            "AUTH", "[user] password", .connection, keys: .none, needsLogin: false, "Logs in",
            RESPClient.auth),
        .init("ACL", "WHOAMI [argument ...]", .connection, keys: .none, "The user of this connection", RESPClient.acl),
        .init("SELECT", "index", .connection, keys: .none, "There is one database, 0", RESPClient.select),
        .init(
            "CLIENT", "ID|GETNAME|SETNAME|SETINFO|INFO [value ...]", .connection, keys: .none, "Of this connection",
            RESPClient.client),
        .init("QUIT", "", .connection, keys: .none, needsLogin: false, "Ends the connection", RESPClient.quit),
        // It may change `ordered`, as COTERIE.OPT does, so both wait for the writes that began under the old mode.
        .init(
            "RESET", "", .connection, keys: .everything, needsLogin: false,
            "Leaves the connection as it was when it began",
            RESPClient.reset),
    ]

    static let server: [Command] = [
        .init("INFO", "[section ...]", .server, keys: .none, "Of this node", RESPClient.info),
        .init("COMMAND", "[COUNT|LIST|INFO|DOCS [name ...]]", .server, keys: .none, "This table", RESPClient.command),
        .init(
            "CONFIG", "GET pattern ...", .server, keys: .none, "Some settings by the names that Redis' clients ask for",
            RESPClient.config),
    ]

    static let own: [Command] = [
        .init(
            "COTERIE.OPT", "[R|W|PR|PW|DW quorum] [TIMEOUT milliseconds] [ORDERED all|default|off] [DEFAULT]", .coterie,
            keys: .everything, "Chooses quorums and ordering for this connection", RESPClient.choose),
        .init("COTERIE.GET", "key", .coterie, "A string and its context", RESPClient.getWithContext),
        .init(
            "COTERIE.PUT", "key value [CONTEXT context]", .coterie, writes: true, isPlainWrite: { $0.count == 3 },
            "Assigns a string, with a context only over what was read", RESPClient.putWithContext),
        .init(
            "COTERIE.RECEIPT", "", .coterie, keys: .everything, "What the answer to the last command was worth",
            RESPClient.receipt),
        .init("COTERIE.EXPLAIN", "key", .coterie, "Where a key lives, and why it is as it is", RESPClient.explain),
    ]
}
