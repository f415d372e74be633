"""What releases since 34e66da1 can store beyond basics.py, and the requests that a later build must answer about it."""

import hashlib
import json
from urllib.parse import quote

import basics
from basics import JSON, TEXT, YEAR_2100, Coterie, context, expect, expect_redis, http, reads, redis, writes

FAR = "ttl=30000d"
UNORDERED = "COTERIE.OPT ORDERED off"
# Several databases, so that n4 owns one of them.
TALLIED = range(1, 7)


def write_pages(name: str) -> None:
    """Pages of both kinds. basics.write_patches has written the large sets of that name."""
    members = [f"m{number:03}" for number in range(300)]
    redis(f"RPUSH {name}:list " + " ".join(member * 4 for member in members), f"LPOP {name}:list")
    expect_redis(f"LRANGE {name}:list 0 -1", *(member * 4 for member in members[1:]))
    redis(f"HSET {name}:hash " + " ".join(f"{member} v" for member in members), f"HDEL {name}:hash m001")
    expect_redis(f"HLEN {name}:hash\r\nHMGET {name}:hash m000 m001 m299", ":299", "v", "$-1", "v")
    redis(f"SADD {name}:set " + " ".join(members), f"EXPIREAT {name}:set {YEAR_2100}", f"SREM {name}:set m001")
    expect_redis(f"SMISMEMBER {name}:set " + " ".join(members), ":1", ":0", *[":1"] * 298)
    expect_redis(f"EXPIRETIME {name}:set", f":{YEAR_2100}")
    redis(f"ZADD {name}:ranking " + " ".join(f"{-number} {member}" for number, member in enumerate(members)))
    expect_redis(f"ZRANGE {name}:ranking 0 -1", *reversed(members))
    expect_redis(f"ZSCORE {name}:ranking m007\r\nZRANK {name}:ranking m007", "-7", ":292")
    path = f"/types/maps/buckets/{name}/datatypes/large"
    registers = {f"{member}_register": "v" for member in members[:150]}
    basics.update(path, [{"update": registers}, {"update": {"n_counter": 2}}], registers | {"n_counter": 2})
    expect(f"{path}?r=all&count=true", json={"count": 151})
    path = f"/types/sets_n1/buckets/{name}/datatypes/k0"
    expect(f"{path}?element=m007", json={"value": ["m007"]})
    writes.append({"redis": f"RPUSH {name}:list new\r\nLPOP {name}:list", "reply": [":300", "m001" * 4]})
    writes.append({"redis": f"SADD {name}:set m000 m001\r\nSCARD {name}:set", "reply": [":1", ":300"]})
    writes.append({"method": "POST", "path": path, "send": JSON, "body": '{"add": "z"}', "status": 204})
    writes.append({"path": f"{path}?count=true", "status": 200, "json": {"count": 153}})


def write_described_value() -> None:
    headers = {
        "Content-Type": "text/plain; charset=utf-8",
        "Content-Encoding": "identity",
        "Link": '</buckets/bulk/keys/k1>; riaktag="next"',
    }
    http("PUT", "/buckets/odd/keys/linked", "x", headers)
    links = {"Link": f'</buckets/odd>; rel="up", {headers["Link"]}'}
    expect("/buckets/odd/keys/linked", text="x", headers=headers | links)


def write_databases_and_scripts() -> None:
    for database in range(1, 16):
        redis(f"SELECT {database}", f"SET name database{database}", f"RPUSH queue a b {database}")
        commands = "GET name\r\nLRANGE queue 0 -1"
        expect_redis(commands, f"database{database}", "a", "b", str(database), database=database)
    # A transaction needs its keys in one partition, so this also checks the placement by slot.
    redis("MSET {pair}a 1 {pair}b 2")
    expect_redis("MULTI\r\nGET {pair}a\r\nGET {pair}b\r\nEXEC", "+OK", "+QUEUED", "+QUEUED", "1", "2")
    script = "return redis.call('GET', KEYS[1]) .. ' by script'"
    redis(f'SCRIPT LOAD "{script}"')
    expect_redis(f"EVALSHA {hashlib.sha1(script.encode()).hexdigest()} 1 {{pair}}a", "1 by script")


def write_ttls(coterie: Coterie) -> list[str]:
    """Returns the paths of the keys whose deadline a node has chosen."""
    coterie("type create sessions type=lww ordered=all")
    coterie("type set sessions ttl=30000d r=local_quorum")
    expect("/types/sessions/props?", json={"props": {"ordered": "all", "r": "local_quorum"}})
    value, counter = "/buckets/ttl/keys/far", "/types/counters/buckets/ttl/datatypes/far"
    by_default, large = "/types/sessions/buckets/ttl/keys/far", "/types/sets/buckets/ttl/datatypes/far"
    members = [f"m{number:03}" for number in range(150)]
    http("PUT", f"{value}?{FAR}", "lasts", TEXT)
    http("PUT", by_default, "lasts", TEXT)
    http("POST", f"{counter}?{FAR}", "7", JSON)
    http("POST", f"{large}?{FAR}", json.dumps({"add_all": members}), JSON)
    for path, answer in (
        (value, {"text": "lasts"}),
        (by_default, {"text": "lasts"}),
        (counter, {"json": {"value": 7}}),
        (large, {"json": {"value": members}}),
    ):
        expect(path, **answer)
    redis(f"SET ends x EXAT {YEAR_2100}")
    expect_redis("GET ends\r\nEXPIRETIME ends", "x", f":{YEAR_2100}")
    return [value, by_default, counter, large]


def expect_deadlines(paths: list[str]) -> None:
    """The expected deadline is the one that this release showed."""
    for path in paths:
        deadline = http("GET", f"{path}?r=all").headers["X-Coterie-Expires"]
        assert deadline, f"{path} has no deadline"
        expect(path, headers={"X-Coterie-Expires": deadline})


def write_operation_ids() -> None:
    """An id is forgotten only by a later write with a new id, so the test must send no new one."""
    name, counter = "/buckets/names/keys/ada", "/types/counters/buckets/once/datatypes/k"
    claim = TEXT | {"If-None-Match": "*", "X-Coterie-Operation-Id": "claim"}
    blind = TEXT | {"X-Coterie-Operation-Id": "blind"}
    addition = JSON | {"X-Coterie-Operation-Id": "addition"}
    for method, path, body, headers, answer in (
        ("PUT", name, "claimed", claim, {"text": "claimed"}),
        ("PUT", f"{name}2", "once", blind, {"text": "once"}),
        ("POST", counter, "5", addition, {"json": {"value": 5}}),
    ):
        http(method, f"{path}?w=all", body, headers)
        expect(path, **answer)
        writes.extend([{"method": method, "path": path, "send": headers, "body": body, "status": 204}, reads[-1]])


def write_index_entries() -> None:
    for number in range(6):
        http("PUT", f"/buckets/scores/keys/k{number}", "x", TEXT | {"X-Riak-Index-score_int": str(number * 10 - 20)})
    path = "/buckets/scores/keys/k5"
    http("PUT", path, "x", TEXT | context(path) | {"X-Riak-Index-score_int": "500"})
    expect("/buckets/scores/index/score_int/-15/99?", json={"keys": ["k1", "k2", "k3", "k4"]})
    # A later build must find the stored entries of a key in order to replace them.
    moved = TEXT | context(path) | {"X-Riak-Index-score_int": "700"}
    writes.append({"method": "PUT", "path": f"{path}?w=all", "send": moved, "body": "x", "status": 204})
    for terms, keys in (("500", []), ("700", ["k5"])):
        writes.append({"path": f"/buckets/scores/index/score_int/{terms}", "status": 200, "json": {"keys": keys}})


def save_index_position(coterie: Coterie) -> None:
    page = json.loads(
        coterie("keys scores --index score_int --from=-99 --through 99 --limit 2 --json").splitlines()[-1]
    )
    path = f"/buckets/scores/index/score_int/-99/99?max_results=9&continuation={quote(page['continuation'], safe='')}"
    expect(path, json={"keys": ["k2", "k3", "k4"]})


def increment_through_n4() -> None:
    for database in TALLIED:
        redis(f"SELECT {database}", UNORDERED, "COTERIE.OPT W all", "INCRBY taken 5", node=4)


def write_unordered() -> None:
    """Plain writes store kinds of entries that ordered ones do not. A dead node keeps them from being tidied away."""
    database = 15
    basics.write_redis(database, UNORDERED)
    deadline = f":{YEAR_2100}"
    for commands, read, reply in (
        (
            ["SET text a", f"EXPIREAT text {YEAR_2100}", "APPEND text b"],
            "GET text\r\nEXPIRETIME text",
            ["ab", deadline],
        ),
        (
            ["SADD tags a", f"EXPIREAT tags {YEAR_2100}", "SADD tags b"],
            "SCARD tags\r\nEXPIRETIME tags",
            [":2", deadline],
        ),
        (["PFADD seen a", "PFADD seen a"], "PFCOUNT seen", [":1"]),
        ([f"PFADD many m{number}" for number in range(40)], "PFCOUNT many", [":40"]),
    ):
        redis(f"SELECT {database}", UNORDERED, *commands)
        expect_redis(read, *reply, database=database)
    # A removal notes what it took of the dead node's increments, until that node returns.
    for database in TALLIED:
        redis(f"SELECT {database}", UNORDERED, "DEL taken", "INCR taken")
        expect_redis("GET taken", "1", database=database)


def write_while_a_node_is_dead() -> None:
    write_unordered()
    for path, body, headers in (
        ("/buckets/ttl/keys/near", "x", TEXT),
        ("/types/counters/buckets/ttl/datatypes/near", "1", JSON),
    ):
        http("POST", f"{path}?ttl=2s", body, headers)
        expect(path, 404)
