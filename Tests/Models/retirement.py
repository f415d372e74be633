#!/usr/bin/env python3
"""A randomised model of retiring identities (docs/internals/retirement.md).

One key has three owners and a fallback. Messages are delayed, lost and repeated, crashes lose what
is not durable, and clients write back contexts of any age. Beside its context, each object carries
the context that it would have if nothing were ever retired. The checks compare the two.

    retirement.py [SEEDS]    the design must pass SEEDS runs, and each variant must fail one
"""

import random
import sys
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

Dot = tuple[str, int]  # An identity is a member's letter and a number; its mark ends with "*".
Vector = dict[str, int]
OWNERS, FALLBACK, REST = "abc", "f", 5

REJECTED = {
    "background": "each owner drops rested entries by itself",
    "unmarked": "a write drops rested entries that were never marked",
    "lenient": "the same, and conditions ignore entries that only one side has",
}
MUTANTS = {
    "no-rest": "entries go as soon as every owner has the marks",
    "one-owner": "the rest begins although other owners lack the marks",
    "free-hints": "hints do not hold up rounds",
    "mark-live": "an identity with a live dot is marked",
    "no-remark": "an entry that a client brings back is not marked",
    "follow-any": "a receiver drops marked entries that any arriving object lacks",
    "bare-marks": "a write's answer has a mark without its entry",
    "under-client": "a write drops an entry that its client has unmarked",
    "strict": "conditions compare marked entries too",
}


class Violation(Exception):
    pass


def covers(vector: Vector, dot: Dot) -> bool:
    return vector.get(dot[0], 0) >= dot[1]


def descends(a: Vector, b: Vector) -> bool:
    return all(covers(a, dot) for dot in b.items())


def join(a: Vector, b: Vector) -> Vector:
    return a | {name: n for name, n in b.items() if n > a.get(name, 0)}


def events(vector: Vector) -> set[Dot]:
    return {dot for dot in vector.items() if not dot[0].endswith("*")}


def unmarked(vector: Vector) -> Vector:
    return {name: n for name, n in events(vector) if vector.get(name + "*", 0) < n}


class Object(NamedTuple):
    context: Vector
    live: frozenset[Dot]
    whole: Vector
    is_partial: bool = False  # A client's context that leaves out a sibling promises no match.

    def is_dead(self, name: str) -> bool:
        return all(dot[0] != name for dot in self.live)


EMPTY = Object({}, frozenset(), {})


def merge(a: Object, b: Object) -> Object:
    def kept(of_a: Vector, of_b: Vector) -> frozenset[Dot]:
        only_a = {dot for dot in a.live if not covers(of_b, dot)}
        return a.live & b.live | only_a | {dot for dot in b.live if not covers(of_a, dot)}

    live = kept(a.context, b.context)
    if live != kept(a.whole, b.whole):
        raise Violation("a merge keeps a replaced value, or drops an unseen one")
    return Object(join(a.context, b.context), live, join(a.whole, b.whole))


def for_writer(new: Object, seen: Object, dot: Dot, variant: str) -> Object:
    """The context of a write's answer leaves out unseen siblings, and what the write has retired."""
    unseen = {d[0] for d in new.live if d != dot and not covers(seen.context, d)}
    marked = {name[:-1]: n for name, n in new.context.items() if name.endswith("*")}

    def part(vector: Vector, known: Vector) -> Vector:
        rest = join(known, {name: n for name, n in vector.items() if name not in unseen})
        return rest if variant == "bare-marks" else join(rest, marked)

    named = {} if variant in REJECTED else unmarked(seen.context)
    kept = {name: n for name, n in seen.context.items() if name in new.context or name in named}
    return Object(part(new.context, kept), frozenset(), part(new.whole, seen.whole), bool(unseen))


@dataclass
class Node:
    member: str
    incarnation: int = 0
    counter: int = 0
    round: int = 1
    held: Object = EMPTY  # At the fallback: its hint.
    hint_round: int = 0
    clock: frozenset[Dot] = frozenset()
    durable: tuple[Object, frozenset[Dot]] = (EMPTY, frozenset())
    heard: dict[str, frozenset[Dot]] = field(default_factory=dict)
    resting: tuple[frozenset[Dot], int] | None = None
    rested: frozenset[Dot] = frozenset()
    earlier: Object = EMPTY  # A state that the key had here, for keys that never stand still.

    @property
    def identity(self) -> str:
        return f"{self.member}{self.incarnation}"


class Run:
    def __init__(self, seed: int, variant: str) -> None:
        self.random, self.variant = random.Random(seed), variant
        self.nodes = {member: Node(member) for member in OWNERS + FALLBACK}
        self.owners = [self.nodes[member] for member in OWNERS]
        self.network: list[Callable[[], None]] = []
        self.clients = [EMPTY]
        self.answers: list[tuple[Object, int]] = []
        self.uses_marks = variant not in REJECTED

    def is_closed(self, name: str) -> bool:
        return name != self.nodes[name[0]].identity

    # Retiring

    def mark(self, new: Object, own: Object, seen: Vector) -> Object:
        dead = {d for d in unmarked(new.context).items() if self.is_closed(d[0])}
        if self.variant != "mark-live":
            dead = {dot for dot in dead if new.is_dead(dot[0])}
        if len(dead) < 2:
            dead = {d for d in dead if covers(seen, d) and not covers(own.context, d)}
            if self.variant == "no-remark":
                return new
        return new._replace(context=join(new.context, {name + "*": n for name, n in dead}))

    def retire(self, node: Node, new: Object, seen: Vector) -> Object:
        """Drops the entries that were marked, and dead, in a state that has rested."""
        if events(node.held.context) <= node.rested:
            past = node.held
        else:
            past = node.earlier if events(node.earlier.context) <= node.rested else EMPTY
        context = dict(new.context)
        for name, n in past.context.items():
            if not self.uses_marks:
                if self.is_closed(name) and past.is_dead(name) and context.get(name) == n:
                    del context[name]
            elif name.endswith("*") and context.get(name, n + 1) <= n:
                entry = (name[:-1], context.get(name[:-1], 0))
                if entry[1] > context[name]:
                    del context[name]
                elif entry[0] not in unmarked(seen) or self.variant == "under-client":
                    del context[name]
                    context.pop(entry[0], None)
        has_marks = any(name.endswith("*") for name in context)
        if (past is not EMPTY and has_marks or node.earlier is EMPTY) and events(node.held.context) <= node.clock:
            node.earlier = node.held
        return new._replace(context=context)

    def follows(self, own: Object, incoming: Object, merged: Object) -> bool:
        """Whether a later state lacks entries because they were retired."""
        if self.variant == "background" or merged.live != incoming.live:
            return False
        if self.variant == "follow-any":
            return descends(incoming.context, {k: n for k, n in own.context.items() if not own.is_dead(k)})
        later = descends(incoming.context, unmarked(own.context))
        if not self.uses_marks:  # As if the write listed what it has retired.
            later = descends(incoming.whole, own.whole)
        return later and not descends(own.context, unmarked(incoming.context))

    def rest(self, node: Node) -> None:
        if node.resting and node.round >= node.resting[1] + (0 if self.variant == "no-rest" else REST):
            node.rested, node.resting = node.resting[0], None
        if not node.resting and len(node.heard) == len(OWNERS) - 1:
            others = [] if self.variant == "one-owner" else node.heard.values()
            node.resting = (node.durable[1].intersection(*others), node.round)
        if self.variant == "background":
            node.held = self.retire(node, node.held, {})

    # Replication

    def send(self, sent: Object, left_in: int, to: Iterable[Node], dots: Iterable[Dot] = ()) -> None:
        self.network += [lambda node=node: self.receive(node, sent, left_in, dots) for node in to]

    def receive(self, node: Node, incoming: Object, left_in: int, dots: Iterable[Dot] = ()) -> None:
        if left_in < node.round - 1:
            return
        if any(dot in node.clock and not covers(node.held.context, dot) for dot in incoming.live):
            raise Violation("a sound replica is quarantined")
        merged = merge(node.held, incoming)
        if self.follows(node.held, incoming, merged):
            merged = merged._replace(context=incoming.context)
        node.held = merged
        node.clock |= merged.live | events(merged.context) | {d for d in dots if covers(merged.context, d)}

    def write(self, node: Node, seen: Object, is_delete: bool) -> None:
        node.counter += 1
        own, dot = node.held, (node.identity, node.counter)
        live = {d for d in own.live if not covers(seen.context, d)}
        if live != {d for d in own.live if not covers(seen.whole, d)}:
            raise Violation("a write replaces other values than its client saw")
        new = Object(
            join(own.context, seen.context) | dict([dot]),
            frozenset(live if is_delete else live | {dot}),
            join(own.whole, seen.whole) | dict([dot]),
        )
        if self.uses_marks:
            new = self.mark(new, own, seen.context)
        if node.member == FALLBACK:
            node.hint_round = node.hint_round or node.round
        else:
            new = new if self.variant == "background" else self.retire(node, new, seen.context)
            node.clock |= {dot}
        node.held = new
        self.send(new, node.round, [owner for owner in self.owners if owner is not node])
        if self.random.random() < 0.2 and node.member != FALLBACK:
            self.network.append(lambda left_in=node.round: self.keep_hint(new, left_in))
        self.clients.append(for_writer(new, seen, dot, self.variant))
        self.check(new)

    def keep_hint(self, hint: Object, left_in: int) -> None:
        fallback = self.nodes[FALLBACK]
        if left_in >= fallback.round - 1:
            fallback.held = merge(fallback.held, hint)
            fallback.hint_round = fallback.hint_round or fallback.round

    def deliver_hint(self) -> None:
        fallback = self.nodes[FALLBACK]
        if fallback.hint_round:
            for owner in self.owners:
                self.receive(owner, fallback.held, fallback.round)
                owner.durable = (owner.held, owner.clock)
            self.nodes[FALLBACK] = Node(FALLBACK, fallback.incarnation + 1, round=fallback.round)

    def read(self, node: Node) -> None:
        """An owner answers now. The read ends with two answers, however old the first is."""
        self.answers.append((node.held, node.round))
        if len(self.answers) < 2:
            return
        ((first, round1), (second, round2)), self.answers = self.answers, []
        if round1 < round2 - 1:
            return
        found = merge(first, second)
        self.check(found)
        self.clients.append(found)
        if first.context != second.context:
            self.send(found, min(round1, round2), self.owners)

    def check(self, found: Object) -> None:
        if not descends(found.whole, dict(events(found.context))):
            raise Violation("a context covers a write that its client has not seen")
        if self.variant != "mark-live" and any(covers(found.context, (d[0] + "*", d[1])) for d in found.live):
            raise Violation("a live dot is marked")
        for client in self.clients[-20:] if found.live else []:
            mine, theirs = client.context, found.context
            if self.variant == "lenient":
                same = all(covers(mine, dot) for dot in found.live)
                same = same and all(theirs.get(name, n) == n for name, n in mine.items())
            else:
                same = mine == theirs if self.variant == "strict" else unmarked(mine) == unmarked(theirs)
            if same and not descends(client.whole, found.whole):
                raise Violation("a changed key looks unchanged")
            if not same and client.whole == found.whole and not client.is_partial:
                raise Violation("an unchanged key looks changed")

    def exchange(self, node: Node, peer: Node) -> None:
        self.send(peer.held, peer.round, [node], peer.clock - node.clock)

    def advertise(self, node: Node) -> None:
        node.durable = (node.held, node.clock)
        for peer in self.owners:
            if peer is not node:
                peer.heard[node.member] = node.clock

    def advance(self, node: Node) -> None:
        is_held = 0 < node.hint_round < node.round and self.variant != "free-hints"
        if not is_held and all(other.round >= node.round for other in self.nodes.values()):
            node.round += 1
            node.durable = (node.held, node.clock)

    def crash(self, node: Node) -> None:
        node.held, node.clock = node.durable
        node.incarnation, node.counter = node.incarnation + 1, 0
        node.heard, node.resting, node.rested, node.earlier = {}, None, frozenset(), EMPTY

    # Schedules

    def deliver(self) -> None:
        if self.network:
            place, fate = self.random.randrange(len(self.network)), self.random.random()
            message = self.network[place] if fate < 0.2 else self.network.pop(place)
            if fate < 0.8:
                message()

    def client_writes(self, node: Node) -> None:
        seen = self.random.choice([node.held, node.held, self.clients[-1], self.random.choice(self.clients)])
        self.write(node, seen, is_delete=self.random.random() < 0.2)

    def play(self) -> None:
        draw = self.random

        def owner() -> Node:
            return draw.choice(self.owners)

        def rounds() -> None:
            for node in self.nodes.values():
                self.advance(node)

        steps: list[tuple[Callable[[], None], int]] = [
            (lambda: self.client_writes(owner()), 4),
            (lambda: self.client_writes(self.nodes[FALLBACK]), 1),
            (lambda: self.read(owner()), 5),
            (lambda: self.crash(owner()), 1),
            (lambda: self.exchange(owner(), owner()), 5),
            (lambda: self.advertise(owner()), 6),
            (lambda: self.advance(draw.choice(list(self.nodes.values()))), 5),
            (lambda: self.rest(owner()), 8),
            (rounds, 5),
            (self.deliver_hint, 2),
            (self.rest_all, 1),
            (self.deliver, 20),
        ]
        steps = [(step, weight) for step, weight in steps if draw.random() > 0.1]
        for _ in range(12):  # Each run goes without some steps, and each stretch starves others.
            weights = [weight * draw.choice([0.01, 1, 1, 3]) for _, weight in steps]
            for step, _ in draw.choices(steps, weights, k=40):
                step()
        self.heal()

    def settle(self) -> None:
        while self.network:
            self.network.pop()()
        self.deliver_hint()
        for _ in range(2):
            for node in self.owners:
                for peer in self.owners:
                    self.receive(node, peer.held, peer.round, peer.clock)
        self.rest_all()

    def rest_all(self) -> None:
        for _ in range(2 * REST + 2):
            for node in self.owners:
                self.advertise(node)
                self.rest(node)
            for node in self.nodes.values():
                self.advance(node)

    def heal(self) -> None:
        self.settle()
        if any(node.held != self.owners[0].held for node in self.owners):
            raise Violation("owners repair each other for ever")
        for _ in range(2):
            self.write(self.owners[0], self.owners[0].held, is_delete=False)
            self.settle()
        if any(len(node.held.context) > len(self.nodes) + 1 for node in self.owners):
            raise Violation("the context stays long")


def old_hint(run: Run) -> None:
    """A hint with a replaced value waits while the value's entry is marked and dropped."""
    a = run.nodes["a"]
    for _ in range(4):
        run.write(a, a.held, is_delete=False)
        if run.nodes[FALLBACK].held is EMPTY:
            run.keep_hint(a.held, a.round)
        run.network = []
        for node in run.owners:
            run.receive(node, a.held, a.round)
        run.advertise(a)
        run.crash(a)
        run.rest_all()
    run.deliver_hint()


def late_sibling(run: Run) -> None:
    """An identity is marked below a sibling that only its own member has. A writer's context leaves that out."""
    a, b, c = run.owners
    run.write(a, EMPTY, is_delete=False)
    run.settle()
    run.write(a, EMPTY, is_delete=False)
    for node in (a, b, b):
        if node is b:
            run.write(b, b.held, is_delete=True)
        run.advertise(node)
        run.crash(node)
    run.receive(a, b.held, b.round)
    run.write(a, EMPTY, is_delete=True)
    run.write(run.nodes[FALLBACK], run.clients[-1], is_delete=False)
    run.receive(b, run.nodes[FALLBACK].held, b.round)
    run.receive(b, c.held, c.round)


def first_violation(variant: str, seeds: int) -> str | None:
    """Plays the schedules that random search misses, and then random ones."""
    for seed, schedule in enumerate([old_hint, late_sibling] + [Run.play] * seeds):
        try:
            schedule(Run(seed, variant))
        except Violation as violation:
            return f"run {seed}: {violation}"
    return None


def main() -> int:
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 300
    violation = first_violation("marked", seeds)
    print(f"marked: {violation or f'passes {seeds} runs'}")
    is_sound = violation is None
    for variant, meaning in (REJECTED | MUTANTS).items():
        violation = first_violation(variant, 1000)
        print(f"{variant} ({meaning}): {violation or 'NOT CAUGHT'}")
        is_sound = is_sound and violation is not None
    return 0 if is_sound else 1


if __name__ == "__main__":
    sys.exit(main())
