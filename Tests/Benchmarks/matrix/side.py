"""One side of a comparison: servers, the data that they have been given, and the plans that run on them."""

import itertools
from typing import Any

from .operations import NATIVE_HELLO, Form, Operation, http, named, path, resp
from .replay import Sample, replay, template
from .servers import Servers
from .workload import PIPELINE, PROTOCOL_OF, Data, Workload

CONNECTIONS = 48
# Cheap requests, so that a connection is accepted and in use before the measurement.
GREETINGS = {"native": NATIVE_HELLO, "riak": b"\0\0\0\1\1", "http": http("/ping").body}
# Fsynced at the primary and at one replica: the promise of a write quorum of two.
WAIT_FOR_FSYNC = resp("WAITAOF", "1", "1", "0")
# A replica reports an fsync only when it is next asked, or after a second. So once all clients wait, Valkey stands
# still. These commands make the primary ask again, and write nothing to a log.
ASK_REPLICAS = resp("PUBLISH", "reminder", "") + resp("WAIT", "1", "0")
# Above every element's number, so that a serial number is a new score or member.
FIRST_SERIAL = 10_000_000


class Side:
    def __init__(self, generator: str, servers: Servers, scale: int = 1) -> None:
        self._generator, self.servers, self._scale = generator, servers, scale
        self._names: dict[tuple[Data, str], str] = {}
        self._numbers = itertools.count()
        self._serial = FIRST_SERIAL

    def run(self, workload: Workload, client: str, pipeline: int, seconds: float) -> Sample:
        """`client` may also be "valkey"."""
        protocol, data = PROTOCOL_OF.get(client, client), workload.data
        name, size = self.fill(data, client), data.scaled(self._scale)
        plan = self._plan(data, name, protocol, workload.operations(size), workload.greeting)
        plan |= {"seconds": seconds, "pipeline": pipeline, "sharesKey": workload.shares_key}
        if client == "cluster":
            plan["ownKeys"] = self.servers.owned_keys(size.keys)
        if workload.listener:
            plan["listener"] = self._listener(protocol, name)
        return self._replay(plan)

    def fill(self, data: Data, client: str) -> str:
        """Returns the data's name. Riak's protocol and HTTP use the keys that the native protocol has written."""
        protocol = "native" if client in GREETINGS else PROTOCOL_OF.get(client, client)
        if data.is_fresh or (data, protocol) not in self._names:
            name = f"data{next(self._numbers):06}"
            if operations := data.fill(size := data.scaled(self._scale)):
                # Many large requests to one key would wait for each other until they time out.
                crowd = {"pipeline": PIPELINE} if size.keys > 1 else {"pipeline": 1, "connections": 6}
                self._replay(self._plan(data, name, protocol, operations) | crowd)
            self._names[data, protocol] = name
        return self._names[data, protocol]

    def _plan(
        self, data: Data, name: str, protocol: str, operations: list[Operation], greeting: tuple[str, ...] = ()
    ) -> dict[str, Any]:
        size, is_resp = data.scaled(self._scale), protocol not in GREETINGS
        greetings = [resp("SELECT", str(data.database))] if is_resp else [GREETINGS[protocol]]
        greetings += [resp(*greeting)] if greeting else []
        waits = protocol == "valkey" and any(operation[protocol].writes for operation in operations)
        return {
            "protocol": "redis" if is_resp else protocol,
            "templates": [template(named(operation[protocol], name)) for operation in operations],
            "sharesKey": False,
            "afterWrites": WAIT_FOR_FSYNC if waits else None,
            "reminder": ASK_REPLICAS if waits else None,
            "greeting": b"".join(greetings),
            "greetingReplies": len(greetings),
            "connections": CONNECTIONS,
            "ports": self.servers.ports(protocol),
            "keys": size.keys,
            "elements": size.elements,
        }

    def _listener(self, protocol: str, name: str) -> dict[str, Any]:
        """A subscriber beside Redis' protocol, and otherwise a watcher of the feed."""
        if protocol in GREETINGS:
            request = named(http(path("lww", "changes")), name)
            port, ready, event = self.servers.ports("http")[0], '"caughtUp":true', "event: change"
        else:
            request = Form(resp("SUBSCRIBE", "news"))
            port, ready, event = self.servers.ports(protocol)[0], "subscribe", "message"
        return {"port": port, "request": request.body, "ready": ready, "event": event}

    def _replay(self, plan: dict[str, Any]) -> Sample:
        # A run that fails has used serial numbers too, and does not tell how many.
        first, self._serial = self._serial, self._serial + 10_000_000
        sample, self._serial = replay(self._generator, plan | {"firstSerial": first}, self.servers)
        return sample
