"""Seeded random commands of all data families, right and wrong.

In a template `{ a | b }` is one of the choices, `[ a | b ]` is one or none, and `< a >` comes one to three times. A
word in small letters is drawn by `Commands.draw`.
"""

import random
import struct
from collections.abc import Iterator

TTL = "EX seconds | PX millis | EXAT at | PXAT atmillis"
END = "{ LEFT | RIGHT }"
FIELD = "{ GET type bitat | SET type bitat integer | INCRBY type bitat integer | OVERFLOW { WRAP | SAT | FAIL } }"
LIMIT = "[ LIMIT index index ]"
WEIGHED = "{ 1 zs [ WEIGHTS score ] | 2 zs zs [ WEIGHTS score score ] | 3 zs zs zs [ WEIGHTS score score score ] }"
AGGREGATE = "[ AGGREGATE { SUM | MIN | MAX } ]"
RANGE = "{ index index | bound bound BYSCORE }"


def counted(key: str) -> str:
    return f"{{ 1 {key} | 2 {key} {key} | 3 {key} {key} {key} | {{ 0 | -1 | 2 | 9 }} {key} }}"


TEMPLATES = f"""
{{ GET | GETDEL | STRLEN | INCR | DECR }} string
SET string value
SET string value < [ NX | XX | GET | KEEPTTL | {TTL} ] >
{{ SETNX | GETSET | APPEND }} string value
{{ SETEX string seconds | PSETEX string millis }} value
GETEX string < [ PERSIST | {TTL} ] >
MGET < string >
{{ MSET | MSETNX }} < string value >
{{ GETRANGE | SUBSTR }} string index index
SETRANGE string index value
{{ INCRBY | DECRBY }} string integer
INCRBYFLOAT string fraction
LCS string string < [ LEN | IDX | IDX | WITHMATCHLEN | MINMATCHLEN count ] >
{{ SETBIT string bitat {{ 0 | 1 }} | GETBIT string bitat }}
BITCOUNT string [ index index [ BIT | BYTE ] ]
BITPOS string {{ 0 | 1 }} [ index | index index [ BIT | BYTE ] ]
BITOP {{ AND | OR | XOR | NOT }} string < string >
BITFIELD string < {FIELD} {FIELD} >
BITFIELD_RO string < {{ GET type bitat | {FIELD} }} >
{{ DEL | UNLINK | EXISTS | TOUCH }} < {{ any | any | any | sketch }} >
{{ TYPE | TTL | PTTL | EXPIRETIME | PEXPIRETIME | PERSIST }} {{ any | any | any | sketch }}
{{ EXPIRE any seconds | PEXPIRE any millis | EXPIREAT any at | PEXPIREAT any atmillis }} < [ [ NX | XX | GT | LT ] ] >
{{ RENAME | RENAMENX }} {{ string string | hash hash | list list | set set | zset zset | sketch sketch }}
COPY {{ string string | hash hash | list list | set set | zset zset | sketch sketch }} [ REPLACE ] [ DB database ]
{{ HSET | HMSET }} hash < member value >
HSET hash {{ member value | manyfields }}
HSETNX hash member value
{{ HGET | HEXISTS | HSTRLEN }} hash member
{{ HMGET | HDEL }} hash {{ < member > | < member > | many }}
{{ HLEN | HGETALL | HKEYS | HVALS }} hash
{{ HINCRBY hash member integer | HINCRBYFLOAT hash member fraction }}
HRANDFIELD hash [ index [ WITHVALUES ] ]
{{ HSCAN hash | SSCAN set | ZSCAN zset }} 0 [ MATCH pattern ] [ COUNT {{ 0 | 40 | 1000 }} ]
SADD set < member >
SADD set {{ member | many }}
{{ SREM | SMISMEMBER }} set {{ < member > | < member > | many }}
{{ {{ SMEMBERS | SCARD }} set | SISMEMBER set member }}
{{ SPOP | SRANDMEMBER }} set [ index ]
SMOVE set set member
{{ SUNION | SINTER | SDIFF | SUNIONSTORE set | SINTERSTORE set | SDIFFSTORE set }} < set >
SINTERCARD {counted("set")} [ LIMIT index ]
{{ LPUSH | RPUSH | LPUSHX | RPUSHX }} list < member >
{{ LPUSH | RPUSH }} list {{ < member > | many }}
{{ LPOP | RPOP }} list [ index ]
{{ LLEN list | LINDEX list index | LSET list index member }}
{{ LRANGE | LRANGE | LTRIM }} list index index
{{ LREM list count member | LINSERT list {{ BEFORE | AFTER }} member member }}
LPOS list member [ RANK count ] [ COUNT count ] [ MAXLEN index ]
{{ LMOVE list list {END} {END} | RPOPLPUSH list list }}
{{ BLMOVE list list {END} {END} | BRPOPLPUSH list list }} timeout
{{ LMPOP | BLMPOP timeout }} {counted("list")} {END} [ COUNT index ]
{{ {{ BLPOP | BRPOP }} < list > | {{ BZPOPMIN | BZPOPMAX }} < zset > }} timeout
ZADD zset {{ < score member > | manyscores }}
ZADD zset < [ NX | XX | GT | LT | CH | INCR ] > {{ score member | < score member > }}
ZADD lex {{ < 0 member > | manyzeros }}
ZINCRBY zset score member
{{ ZREM | ZMSCORE }} zset {{ < member > | < member > | many }}
{{ {{ ZSCORE | ZRANK | ZREVRANK }} zset member | ZCARD zset }}
{{ ZCOUNT | ZCOUNT | ZREMRANGEBYSCORE }} zset bound bound
{{ ZLEXCOUNT | ZLEXCOUNT | ZREMRANGEBYLEX }} lex name name
ZREMRANGEBYRANK zset index index
{{ ZRANGE | ZRANGESTORE zset }} {{ zset {RANGE} | lex name name BYLEX }} [ REV ] [ {LIMIT} ] [ WITHSCORES ]
ZRANGE zset {RANGE} [ REV ] [ WITHSCORES ]
ZREVRANGE zset index index [ WITHSCORES ]
{{ ZRANGEBYSCORE | ZREVRANGEBYSCORE }} zset bound bound [ WITHSCORES ] {LIMIT}
{{ ZRANGEBYLEX | ZREVRANGEBYLEX }} lex name name {LIMIT}
{{ ZPOPMIN | ZPOPMAX }} zset [ index ]
{{ ZMPOP | BZMPOP timeout }} {counted("zset")} {{ MIN | MAX }} [ COUNT index ]
ZRANDMEMBER zset [ index [ WITHSCORES ] ]
{{ ZUNION | ZINTER }} {WEIGHED} {AGGREGATE} [ WITHSCORES ]
{{ ZUNIONSTORE | ZINTERSTORE }} zset {WEIGHED} {AGGREGATE}
{{ ZDIFF {counted("zs")} [ WITHSCORES ] | ZDIFFSTORE zset {counted("zs")} }}
ZINTERCARD {counted("zs")} [ LIMIT index ]
PFADD sketch [ < member > ]
{{ PFCOUNT | PFMERGE sketch }} < {{ sketch | sketch | sketch | any }} >
""".strip().splitlines()

FAMILIES = ["string", "hash", "list", "set", "zset", "lex"]
BLOCKING = {"BLPOP", "BRPOP", "BLMOVE", "BRPOPLPUSH", "BLMPOP", "BZPOPMIN", "BZPOPMAX", "BZMPOP"}
LARGE = ["9223372036854775000", "-9223372036854775808", "9223372036854775808"]
# None is a small positive number, so that no key expires during a run.
ODD = ["", "x", "0", "-1", "1.5", "+1", "01", "inf", "nan", "nx", "GT", "COUNT", "LIMIT", "WITHSCORES", "rev", *LARGE]
CHOICES = {
    "value": ["", "a", "7", "-3", "10", "2.5", "ohmytext", "mynewtext", "\0\xff\xf0", "\xff\xff", "text" * 20, *LARGE],
    "integer": ["0", "1", "-1", "5", "100", "-128", "255", "70000", "9223372036854775807", *LARGE],
    "fraction": ["0.5", "-0.25", "3", "1e2", "0", ".5", "inf"],
    "count": ["0", "1", "2", "3", "-1", "-2"],
    "type": ["i1", "u1", "i5", "u8", "i8", "i16", "u31", "i63", "u63", "i64", "u64", "I8", "U8"],
    "pattern": ["*", "m1*", "*[2-4]", "m?", "[^m]*", "\\m1"],
    "timeout": ["0.002", "0.002", "0.002", "-1", "soon"],
}
SCORES = ["inf", "-inf", "+inf", "0.1", "1e-5", "9e18", "9007199254740992", "1.23456789e-15"]
SCORES += ["1e308", "1e400", "1e-400", "5e-324", "0x10", " 1", "1 ", "", "infinity", "-0", "1.", "1e"]
# In the year 2096.
FUTURE = 4_000_000_000


class Commands:
    def __init__(self, chance: random.Random, prefix: str, database: int) -> None:
        self.chance, self.prefix, self.database = chance, prefix, database

    def command(self, may_wait: bool) -> list[str]:
        """One in eight is spoilt, unless that could make it wait for long."""
        words = self.expand(self.parse(iter(self.chance.choice(TEMPLATES).split())))
        if self.chance.random() < 1 / 8 and not (may_wait and words[0] in BLOCKING):
            # Keys stay in their places, so that a HyperLogLog keeps a name that says so.
            last_key = max(place for place, word in enumerate(words) if word.startswith(self.prefix))
            place = self.chance.randint(last_key + 1, len(words))
            words[place : place + self.chance.randint(0, 1)] = self.chance.sample(ODD, self.chance.randint(0, 1))
        return words

    def parse(self, tokens: Iterator[str]) -> list[list]:
        """The choices up to the closing bracket. Each is a list of words and of (bracket, choices)."""
        choices: list[list] = [[]]
        for token in tokens:
            if token in "}]>":
                break
            if token == "|":
                choices.append([])
            else:
                choices[-1].append((token, self.parse(tokens)) if token in "{[<" else token)
        return choices

    def expand(self, choices: list[list]) -> list[str]:
        words: list[str] = []
        for part in self.chance.choice(choices):
            if isinstance(part, str):
                words += self.draw(part) if part.islower() else [part]
                continue
            least, most = {"{": (1, 1), "[": (0, 1), "<": (1, 3)}[part[0]]
            for _ in range(self.chance.randint(least, most)):
                words += self.expand(part[1])
        return words

    def draw(self, what: str) -> list[str]:
        if not what.startswith("many"):
            return [self.word(what)]
        # Enough to move a collection into pages.
        members = [self.member(self.chance.randrange(700)) for _ in range(self.chance.choice([40, 300]))]
        if what == "many":
            return members
        if what == "manyfields":
            return [word for member in members for word in (member, self.word("value"))]
        scores = [str(self.chance.randint(-20, 20)) if what == "manyscores" else "0" for _ in members]
        return [word for pair in zip(scores, members, strict=True) for word in pair]

    def member(self, number: int) -> str:
        return ["", "m1\0", "\xff"][number] if number < 3 else f"m{number}" + "-" * (0 if number < 12 else number % 60)

    def word(self, what: str) -> str:
        chance = self.chance
        is_rare = chance.random() < 0.1
        match what:
            case _ if what in CHOICES:
                return chance.choice(CHOICES[what])
            case "any":
                return self.word(chance.choice(FAMILIES))
            case "zs":
                return self.word(chance.choice(["zset", "zset", "lex", "set"]))
            case _ if what in FAMILIES or what == "sketch":
                family = chance.choice(FAMILIES) if what != "sketch" and chance.random() < 0.03 else what
                return f"{self.prefix}{family}{chance.randrange(3)}"
            case "database":
                return str(self.database)
            case "member":
                return self.member(chance.randrange(700 if is_rare else 12))
            case "index":
                return str(chance.randint(-400, 400) if chance.random() < 0.25 else chance.randint(-6, 8))
            case "bitat":
                return chance.choice(["", "", "#"]) + str(chance.randint(-1, 40))
            case "score" if is_rare:
                return repr(struct.unpack("d", chance.randbytes(8))[0])
            case "score":
                return chance.choice(SCORES) if chance.random() < 0.2 else str(chance.randint(-10, 10) / 2)
            case "bound":
                return chance.choice(["", "", "("]) + self.word("score")
            case "name":
                return chance.choice("-+") if chance.random() < 0.3 else chance.choice("[(") + self.word("member")
            # TTLs lie far apart, so that the time between the two servers' commands never decides GT or LT.
            case "seconds" | "millis":
                return "-5" if is_rare else str(chance.randrange(10**5, 10**9) * (1 if what == "seconds" else 1000))
            case "at" | "atmillis":
                return "5" if is_rare else str(FUTURE * (1 if what == "at" else 1000) + chance.randrange(4) * 250)
        raise ValueError(f"no template knows {what}")
