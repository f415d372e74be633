"""Prints what the Python client for Riak (PyPI: riak 2.7.0) sends over protocol buffers, one frame a line in hexadecimal.

    python record.py PB_PORT > Tests/Protocols/Riak/Transcripts/python.txt

The test of transcripts sends these frames again, and holds the answers against those in the file.
"""

import sys

import aliases  # noqa: F401
import riak
from riak.datatypes import Counter, Hll, Map, Set
from riak.transports.tcp.connection import TcpConnection

send = TcpConnection._non_connect_send_msg


def recorded(self, code, message):
    body = bytes(message) if message else b""
    print(">", ((len(body) + 1).to_bytes(4, "big") + bytes([code]) + body).hex())
    return send(self, code, message)


def title(text):
    print("#", text)


TcpConnection._non_connect_send_msg = recorded
client = riak.RiakClient(protocol="pbc", host="127.0.0.1", pb_port=int(sys.argv[1]))

title("who is there")
client.ping()
client.get_buckets()

title("a value is stored with all that belongs to it, read, changed and deleted")
bucket = client.bucket("carts")
cart = bucket.new("alice", data={"milk": 1})
cart.usermeta = {"colour": "green"}
cart.add_index("owner_bin", "alice").add_index("items_int", 1)
cart.add_link(bucket.new("bob"), "friend")
cart.store(w=2, dw=0, return_body=True)
bucket.get("alice", r="quorum", pr=1)
cart.data = {"milk": 2}
cart.store(if_none_match=False)
bucket.new(data="no key").store()
bucket.get("nobody")

title("indexes and lists")
bucket.get_index("items_int", 0, 9, return_terms=True)
bucket.get_index("owner_bin", "alice", max_results=1)
bucket.get_keys()
cart.delete(w="all")

title("properties")
bucket.get_properties()
bucket.set_property("r", "one")
bucket.clear_properties()

title("data types")
counter = Counter(client.bucket_type("counters").bucket("pages"), "home")
counter.increment(3)
counter.store(return_body=True)
members = Set(client.bucket_type("sets").bucket("users"), "online")
members.add("alice")
members.store()
members.reload()
members.discard("alice")
members.store()
profile = Map(client.bucket_type("maps").bucket("users"), "alice")
profile.counters["visits"].increment()
profile.flags["paid"].enable()
profile.registers["name"].assign("Alice")
profile.sets["friends"].add("bob")
profile.maps["home"].registers["city"].assign("Paris")
profile.store()
profile.reload()
del profile.flags["paid"]
profile.store()
visitors = Hll(client.bucket_type("hlls").bucket("pages"), "home")
visitors.add("alice")
visitors.store()
visitors.reload()
