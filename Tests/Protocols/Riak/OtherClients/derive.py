"""Writes what Riak's clients for Go, Ruby, Java and Erlang send over protocol buffers: ../Transcripts/*.txt, one frame a line.

    python derive.py; COTERIE_UPDATE_TRANSCRIPTS=1 swift test --filter CoterieRiakTests.TranscriptTests

These clients cannot be installed wherever the tests run. So each request is given here with the fields that the client fills, as
its public source has it (basho/riak-go-client, riak-ruby-client, riak-java-client, riak-erlang-client with riak_pb); all four write
fields by their number. What one does differently from the others stands beside its requests.
"""

import base64
import pathlib
import zlib

QUORUM, ALL, ONE = 4294967293, 4294967292, 4294967294
EQUAL, RANGE = 0, 1
COUNTER, SET, REGISTER, FLAG, MAP = 1, 2, 3, 4, 5
# The key tags (CausalContext.swift) of default/carts/alice, sets/users/online and maps/users/name1.
ALICE, ONLINE, NAME1 = "cb958d1ae71bfdbb", "f9d8425b3b6f5c78", "aa517458328de1b9"


def varint(number):
    out = b""
    while number > 127:
        out += bytes([number & 127 | 128])
        number >>= 7
    return out + bytes([number])


def signed(number):
    return number << 1 ^ number >> 63


def message(fields):
    """By field number: an integer, a text, bytes, a message (a dictionary), or a list of these."""
    out = b""
    for number in sorted(fields):
        values = fields[number] if isinstance(fields[number], list) else [fields[number]]
        for value in values:
            if isinstance(value, int):
                out += varint(number << 3) + varint(value)
                continue
            value = message(value) if isinstance(value, dict) else value.encode() if isinstance(value, str) else value
            out += varint(number << 3 | 2) + varint(len(value)) + value
    return out


def context(count, tag=ALICE):
    """What the node of the test answers as the context of a key whose last write was its `count`-th."""
    body = bytes.fromhex("0201010123456789abcdef00") + varint(count) + bytes.fromhex(tag)
    return body + zlib.crc32(body).to_bytes(4, "big")


def behind(term, key):
    """The continuation behind an entry of an index."""
    entry = len(term).to_bytes(4, "big") + term.encode() + key.encode()
    return base64.urlsafe_b64encode(entry).rstrip(b"=")


class Transcript:
    def __init__(self, name, title):
        self.path = pathlib.Path(__file__).parent.parent / "Transcripts" / f"{name}.txt"
        self.lines = [f"# {title}; derived, see OtherClients/derive.py"]

    def says(self, text):
        self.lines.append(f"# {text}")

    def send(self, code, fields={}):
        body = message(fields)
        self.lines.append("> " + ((len(body) + 1).to_bytes(4, "big") + bytes([code]) + body).hex())

    def write(self):
        self.path.write_text("\n".join(self.lines) + "\n")


def go():
    client = Transcript("go", "basho/riak-go-client")
    client.send(1)
    client.says("the bucket type is always named; texts that were not set are there, and empty")
    milk = {1: '{"milk":1}', 2: "application/json", 3: "", 4: "", 6: {1: "carts", 2: "bob", 3: "friend"},
            9: {1: "colour", 2: "green"}, 10: [{1: "owner_bin", 2: "alice"}, {1: "items_int", 2: "1"}]}
    client.send(11, {1: "carts", 2: "alice", 4: milk, 5: 2, 7: 1, 12: 5000, 16: "default"})
    client.send(9, {1: "carts", 2: "alice", 3: 2, 6: 1, 10: 5000, 13: "default"})
    client.send(9, {1: "carts", 2: "alice", 7: context(1), 13: "default"})
    client.send(11, {1: "carts", 2: "alice", 3: context(1), 4: milk, 16: "default"})
    client.send(11, {1: "carts", 4: {1: "no key", 2: "", 3: "", 4: ""}, 16: "default"})
    client.says("a question to an index is one for a range unless a key is given; the order of pages is asked for")
    client.send(25, {1: "carts", 2: "items_int", 3: RANGE, 5: "0", 6: "9", 7: 1, 8: 1, 9: 1, 12: "default", 14: 1})
    client.send(25, {1: "carts", 2: "items_int", 3: RANGE, 5: "0", 6: "9", 7: 1, 8: 1, 9: 1, 10: behind("1", "alice"),
                     12: "default", 14: 1})
    client.send(25, {1: "carts", 2: "owner_bin", 3: EQUAL, 4: "alice", 7: 1, 12: "default"})
    client.send(15, {2: 1, 3: "default"})
    client.send(17, {1: "carts", 3: "default"})
    client.send(33, {1: "carts", 2: "alice", 3: "default"})
    client.says("a key that is deleted tells its context, where that is asked for")
    client.send(13, {1: "carts", 2: "alice", 4: context(2), 13: "default"})
    client.send(9, {1: "carts", 2: "alice", 9: 1, 13: "default"})
    client.says("properties")
    client.send(19, {1: "carts", 2: "default"})
    client.send(21, {1: "carts", 2: {14: 0, 15: ONE}, 3: "default"})
    client.says("an increment that was not set is none, and means one")
    client.send(82, {1: "pages", 2: "home", 3: "counters", 5: {1: {1: signed(10)}}, 9: 1})
    client.send(82, {1: "pages", 2: "home", 3: "counters", 5: {1: {}}, 9: 1})
    client.send(80, {1: "pages", 2: "home", 3: "counters"})
    client.send(82, {1: "users", 2: "online", 3: "sets", 5: {2: {1: ["alice", "bob"]}}, 9: 1})
    client.send(82, {1: "users", 2: "online", 3: "sets", 4: context(8, ONLINE), 5: {2: {2: "bob"}}, 9: 1})
    client.send(82, {1: "users", 2: "alice", 3: "maps", 9: 1, 5: {3: {2: [
        {1: {1: "visits", 2: COUNTER}, 2: {1: signed(1)}}, {1: {1: "friends", 2: SET}, 3: {1: "bob"}},
        {1: {1: "name", 2: REGISTER}, 4: "Alice"}, {1: {1: "paid", 2: FLAG}, 5: 1},
        {1: {1: "home", 2: MAP}, 6: {2: {1: {1: "city", 2: REGISTER}, 4: "Paris"}}}]}}})
    client.send(82, {1: "pages", 2: "seen", 3: "hlls", 5: {4: {1: "alice"}}, 9: 1})
    client.write()


def ruby():
    client = Transcript("ruby", "basho/riak-ruby-client")
    client.says("it asks for the version, and sends what it thinks that version has")
    client.send(7)
    client.send(9, {1: "carts", 2: "alice"})
    client.says("a text is stored with its encoding, and asked for again with each store")
    client.send(11, {1: "carts", 2: "alice", 7: 1, 4: {
        1: '{"milk":1}', 2: "application/json", 3: "UTF-8", 9: {1: "colour", 2: "green"},
        10: [{1: "owner_bin", 2: "alice"}, {1: "items_int", 2: "1"}]}})
    client.says("to read again is to ask for what has changed; what is stored again has the vtag that was read")
    client.send(9, {1: "carts", 2: "alice", 7: context(1)})
    client.send(11, {1: "carts", 2: "alice", 3: context(1), 7: 1, 4: {
        1: "\0\1", 2: "application/octet-stream", 3: "ASCII-8BIT", 5: "0FwR4zTcxK0oYBiQTcJzmo"}})
    client.send(13, {1: "carts", 2: "alice", 3: ALL, 4: context(2)})
    client.send(11, {1: "carts", 7: 1, 4: {1: "no key", 2: "text/plain", 3: "UTF-8", 10: {1: "owner_bin", 2: "bob"}}})
    client.says("that an answer is not wanted in parts is said, too")
    client.send(25, {1: "carts", 2: "owner_bin", 3: EQUAL, 4: "bob", 8: 0})
    client.send(25, {1: "carts", 2: "owner_bin", 3: RANGE, 5: "a", 6: "c", 7: 1, 8: 1, 9: 10})
    client.send(25, {1: "carts", 2: "$key", 3: RANGE, 5: "a", 6: "z", 8: 0})
    client.send(15)
    client.send(15, {2: 1})
    client.send(17, {1: "carts"})
    client.says("properties are sent back as they were read, with those that mean nothing here")
    client.send(19, {1: "carts"})
    client.send(21, {1: "carts", 2: {
        1: 3, 2: 1, 3: 0, 5: 0, 7: 0, 8: {1: "riak_core_util", 2: "chash_std_keyfun"},
        9: {1: "riak_kv_wm_link_walker", 2: "mapreduce_linkfun"}, 14: 0, 15: ONE, 16: QUORUM, 17: 0, 18: QUORUM, 19: QUORUM,
        20: 0, 21: 1}})
    client.send(29, {1: "carts"})
    client.says("counters of before there were types")
    client.send(50, {1: "pages", 2: "home", 3: signed(-2), 7: 1})
    client.send(52, {1: "pages", 2: "home"})
    client.says("data types answer with their value always")
    client.send(82, {1: "users", 2: "online", 3: "sets", 5: {2: {1: "alice"}}, 9: 1})
    client.send(80, {1: "users", 2: "online", 3: "sets"})
    client.send(82, {1: "users", 2: "online", 3: "sets", 4: context(6, ONLINE), 5: {2: {2: "alice"}}, 9: 1})
    client.write()


def java():
    client = Transcript("java", "basho/riak-java-client")
    client.send(1)
    client.says("the bucket type is always named")
    cart = {1: '{"milk":1}', 2: "application/json", 3: "UTF-8", 9: {1: "colour", 2: "green"},
            10: [{1: "items_int", 2: "1"}, {1: "owner_bin", 2: "alice"}]}
    client.send(11, {1: "carts", 2: "alice", 4: cart, 5: QUORUM, 7: 1, 16: "default"})
    client.send(9, {1: "carts", 2: "alice", 3: QUORUM, 9: 1, 13: "default"})
    client.send(11, {1: "carts", 2: "alice", 3: context(1), 4: cart, 16: "default"})
    client.send(9, {1: "carts", 2: "nobody", 13: "default"})
    client.says("lists and indexes come in parts always; whether there are terms is said, and that values are not wanted")
    client.send(15, {2: 1, 3: "default"})
    client.send(17, {1: "carts", 3: "default"})
    client.send(25, {1: "carts", 2: "items_int", 3: RANGE, 5: "0", 6: "9", 7: 1, 8: 1, 9: 10, 12: "default", 16: 0})
    client.send(25, {1: "carts", 2: "owner_bin", 3: EQUAL, 4: "alice", 7: 1, 8: 1, 12: "default", 16: 0})
    client.says("of $key it takes keys alone, even where it asks for terms")
    client.send(25, {1: "carts", 2: "$key", 3: RANGE, 5: "a", 6: "z", 7: 1, 8: 1, 12: "default", 16: 0})
    client.send(25, {1: "carts", 2: "$bucket", 3: EQUAL, 4: "carts", 7: 0, 8: 1, 12: "default", 16: 0})
    client.says("it does not take properties without chash_keyfun")
    client.send(19, {1: "carts", 2: "default"})
    client.send(31, {1: "maps"})
    client.send(21, {1: "carts", 2: {15: ONE, 16: ALL}, 3: "default"})
    client.send(29, {1: "carts", 2: "default"})
    client.says("data types")
    client.send(82, {1: "pages", 2: "home", 3: "counters", 5: {1: {1: signed(3)}}, 9: 1})
    client.send(80, {1: "pages", 2: "home", 3: "counters", 11: 0})
    client.send(82, {1: "users", 3: "maps", 5: {3: {2: [
        {1: {1: "name", 2: REGISTER}, 4: "Alice"}, {1: {1: "paid", 2: FLAG}, 5: 2}]}}, 9: 1})
    client.send(80, {1: "users", 2: "name1", 3: "maps", 11: 1})
    client.send(82, {1: "users", 2: "name1", 3: "maps", 4: context(4, NAME1), 5: {3: {1: {1: "name", 2: REGISTER}}}})
    client.send(13, {1: "carts", 2: "alice", 4: context(2), 5: QUORUM, 6: QUORUM, 13: "default"})
    client.write()


def erlang():
    client = Transcript("erlang", "basho/riak-erlang-client")
    client.send(1)
    client.send(5, {1: b"\0\0\0\7"})
    client.send(3)
    client.send(7)
    client.says("a value that is no binary is a term; what was read goes back with all its metadata")
    client.send(11, {1: "carts", 2: "alice", 4: {1: b"\x83h\2d\0\4milka\1", 2: "application/x-erlang-binary"}})
    client.send(9, {1: "carts", 2: "alice"})
    client.send(11, {1: "carts", 2: "alice", 3: context(1), 7: 1, 4: {
        1: b"\x83h\2d\0\4milka\2", 2: "application/x-erlang-binary", 5: "0FwR4zTcxK0oYBiQTcJzmo", 7: 1767322800, 8: 0,
        9: {1: "colour", 2: "green"}, 10: {1: "items_int", 2: "2"}}})
    client.send(9, {1: "carts", 2: "alice", 8: 1})
    client.send(9, {1: "carts", 2: "alice", 7: context(2)})
    client.says("a key that is made is told without a value")
    client.send(11, {1: "carts", 4: {1: "x", 10: {1: "items_int", 2: "3"}}})
    client.says("whoever wants no parts says so")
    client.send(25, {1: "carts", 2: "items_int", 3: EQUAL, 4: "2", 8: 0})
    client.send(25, {1: "carts", 2: "items_int", 3: RANGE, 5: "0", 6: "9", 7: 1, 8: 1, 9: 1, 11: 60000})
    client.send(25, {1: "carts", 2: "items_int", 3: RANGE, 5: "0", 6: "9", 7: 1, 8: 0, 10: behind("2", "alice")})
    client.send(15, {1: 60000})
    client.send(17, {1: "carts", 2: 60000})
    client.send(19, {1: "carts"})
    client.send(21, {1: "carts", 2: {2: 1, 15: 1}})
    client.send(13, {1: "carts", 2: "alice", 4: context(2), 5: QUORUM, 6: 1})
    client.send(9, {1: "carts", 2: "alice", 9: 1})
    client.says("data types; a type other than default goes with the bucket's name everywhere")
    client.send(9, {1: "carts", 2: "alice", 13: "siblings"})
    client.send(82, {1: "pages", 2: "home", 3: "counters", 5: {1: {1: signed(-5)}}})
    client.send(80, {1: "pages", 2: "home", 3: "counters", 4: QUORUM})
    client.send(82, {1: "tags", 2: "all", 3: "gsets", 5: {5: {1: ["a", "b"]}}, 9: 1})
    client.send(50, {1: "pages", 2: "old", 3: signed(7)})
    client.send(52, {1: "pages", 2: "old"})
    client.write()


go()
ruby()
java()
erlang()
