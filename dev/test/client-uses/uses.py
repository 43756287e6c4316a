"""The uses of the clients, and what it means that each of them works.

Each use is a generator. Up to its `yield`, it starts calls and sees them work. The event happens there, and the rest
checks the same calls again. Both halves raise a Failure.
"""

import itertools
import json
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

from calls import Call, Client
from scenario import Failure
from stores import Etcd, Store, children, encode

Steps = Iterator[None]


class Writer:
    """Writes rising numbers to one key, through each server in turn."""

    KEY = "/busy"

    def __init__(self, store: Store) -> None:
        self.store = store
        self.acknowledged: list[int] = []

    def run(self) -> None:
        numbers = itertools.count()
        while not self.store.scenario.ended.wait(0.05):
            number = next(numbers)
            try:
                self.store.put(self.KEY, str(number), number % len(self.store.urls))
            except ConnectionError:
                continue  # the write may still be applied
            self.acknowledged.append(number)


@dataclass
class Use:
    store: Store
    writer: Writer
    client: Client
    verb: str
    key: str

    def start(self) -> Call:
        return self.client(self.verb, self.key)

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        self.store.scenario.wait(what, condition)

    def keys(self) -> set[tuple[int, str]]:
        """Returns the create revision and the lease of each key of the lock or election."""
        found = self.store.request("kv/range", children(self.key)).get("kvs", [])
        return {(int(one["create_revision"]), one["lease"]) for one in found if "lease" in one}


def idle(use: Use, suffix: str = "") -> Steps:
    """The call sees the first change after the event. Until then, its revision falls behind the store's."""
    call, key = use.start(), use.key + suffix
    # A watch does not say when it has begun, so the first write is repeated.
    use.wait("a change", lambda: "before" in call.lines() or not use.store.put(key, "before"))
    yield
    use.wait("a write", lambda: use.store.put(key, "after"))
    use.wait("the change", lambda: "after" in call.lines())


def busy(use: Use) -> Steps:
    """The call sees each acknowledged write, once and in order."""
    call, acknowledged = use.client(use.verb, Writer.KEY), use.writer.acknowledged

    def seen() -> list[int]:
        return [int(line) for line in call.lines() if line.isdigit()]

    use.wait("a change", seen)
    yield
    count = len(acknowledged)
    use.wait("a new change", lambda: set(seen()) & set(acknowledged[count:]))
    first = seen()[0]
    expected = [number for number in acknowledged[: count + 1] if number >= first]
    for wanted, actual in itertools.zip_longest(expected, filter(set(expected).__contains__, seen())):
        if wanted != actual:
            raise Failure(f"expected the write {wanted}, but saw {actual}")


def successor(use: Use, value: Callable[[str], str] = str) -> Steps:
    """The call learns that a new key has replaced the only leader or address."""

    def replace(old: str, new: str) -> None:
        use.wait("a write", lambda: use.store.put(f"{use.key}/{new}", value(new)))
        use.wait("a deletion", lambda: use.store.request("kv/deleterange", {"key": encode(f"{use.key}/{old}")}))
        use.wait(f"the {new} key", lambda: new in call.lines())

    call = use.start()
    replace("none", "first")
    replace("first", "second")
    yield
    replace("second", "third")


def holder(use: Use) -> Steps:
    """The holder keeps its key, continues to renew its lease, and can release."""
    call = use.start()
    use.wait("the acquisition", call.lines)
    keys = use.keys()
    if not keys:
        raise Failure("the holder has no key")
    yield
    remaining: list[int] = []

    def renewed() -> bool:
        call.lines()
        if use.keys() != keys:
            raise Failure("the holder has lost its key")
        remaining.append(int(use.store.request("lease/timetolive", {"ID": min(keys)[1]}).get("TTL", 0)))
        return remaining[-1] > min(remaining) + 1  # more than a rounding error

    use.wait("a renewal", renewed)
    call.release()
    use.wait("the release", lambda: use.keys() < keys)


def waiter(use: Use) -> Steps:
    """The waiter keeps its key, and wins after the holder's release, but not before."""

    def enqueue() -> tuple[Call, set[tuple[int, str]]]:
        earlier = use.keys()
        call = use.start()
        use.wait("the waiter's key", lambda: call.lines() or use.keys() - earlier)
        return call, use.keys() - earlier

    def hand_over(old: Call, new: Call, place: set[tuple[int, str]]) -> None:
        if new.lines():
            raise Failure("the waiter has won before the release")
        old.release()
        use.wait("the waiter's turn", new.lines)
        if not place <= use.keys():
            raise Failure("the waiter has lost its key")

    first = use.start()
    use.wait("the acquisition", first.lines)
    second, place = enqueue()
    hand_over(first, second, place)
    third, place = enqueue()
    yield
    hand_over(second, third, place)


def finish(use: Use) -> list[int]:
    """Runs three calls that read at recent revisions side by side, and returns their numbers.

    A member of etcd refuses such a read if it is still applying the revision. An instance must catch up instead.
    """
    calls = [use.start() for _ in range(3)]
    use.wait("the last attempt", lambda: all("done" in call.lines() for call in calls))
    results = [line for call in calls for line in call.lines() if line != "done"]
    numbers = [int(result) for result in results if result != "behind"]
    if refused := len(results) - len(numbers):
        summary = f'{refused} of {len(results)} attempts failed with "future revision"'
        if not (isinstance(use.store, Etcd) and numbers):
            raise Failure(summary)
        print(f"on etcd, {use.key}: {summary}")
    return numbers


def transactions(use: Use) -> Steps:
    """Competing transactions raise a counter, and each commits another value."""
    committed: list[int] = []

    def compete() -> None:
        committed.extend(finish(use))
        if sorted(committed) != list(range(1, len(committed) + 1)):
            raise Failure(f"the transactions have skipped or repeated a value: {sorted(committed)}")

    compete()
    yield
    compete()


def fresh_read(use: Use) -> Steps:
    """A revision that one server has just written can be read on the next."""
    finish(use)
    yield
    finish(use)


def all_uses(store: Store, writer: Writer, clients: dict[str, Client]) -> dict[str, Steps]:
    recipes = "etcdctl go jetcd"
    table: list[tuple[str, str, str, Callable[[Use], Steps]]] = [
        ("etcdctl jetcd", "idle watch", "watch", idle),
        ("etcdctl jetcd", "busy watch", "watch", busy),
        ("etcdctl", "mirror", "mirror", busy),
        ("go", "resolver", "resolve", partial(successor, value=lambda name: json.dumps({"Addr": name}))),
        ("go", "STM", "increment", transactions),
        ("go", "fresh read", "reread", fresh_read),
        (recipes, "lock holder", "lock", holder),
        (recipes, "lock waiter", "lock", waiter),
        (recipes + " patroni", "leader", "campaign", holder),
        (recipes + " patroni", "candidate", "campaign", waiter),
        (recipes, "observer", "observe", successor),
        ("patroni", "observer", "observe", partial(idle, suffix="/leader")),
    ]
    return {
        f"{name} {title}": steps(Use(store, writer, client, verb, f"/{name}/{title.replace(' ', '-')}"))
        for name, client in clients.items()
        for names, title, verb, steps in table
        if name in names.split()
    }
