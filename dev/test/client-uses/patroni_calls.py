"""Makes calls with Patroni's store client. The class Library in calls.py describes the input and output.

As in Patroni's own loop, an error of the store ends only the current cycle.
"""

import os
import sys
import threading
from contextlib import suppress

from patroni.dcs.etcd3 import Etcd3  # type: ignore[import-not-found]
from patroni.exceptions import DCSError  # type: ignore[import-not-found]
from patroni.postgresql.mpp import get_mpp  # type: ignore[import-not-found]

CYCLE_SECONDS = 0.5
LEADER_CYCLE_SECONDS = 5  # each cycle renews the lease, and the suite must see its TTL fall in between


def say(name: str, text: str) -> None:
    os.write(1, f"{name} {text}\n".encode())


def observe(store: Etcd3, name: str, released: threading.Event) -> None:
    """Prints the leader from the client's cache, which a watch keeps current."""
    while not released.wait(CYCLE_SECONDS):
        with suppress(DCSError):
            if leader := store.get_cluster().leader:
                say(name, leader.name)


def campaign(store: Etcd3, name: str, released: threading.Event) -> None:
    leads = False
    while not released.wait(LEADER_CYCLE_SECONDS if leads else CYCLE_SECONDS):
        with suppress(DCSError):
            cluster = store.get_cluster()
            store.touch_member({"state": "running"})
            if cluster.leader and cluster.leader.name == name:
                if store.update_leader(cluster, None) and not leads:
                    leads = True
                    say(name, "acquired")
            elif leads:
                raise RuntimeError("the leader key is lost")
            elif cluster.is_unlocked():
                store.attempt_to_acquire_leader()
    if not store.delete_leader(store.get_cluster().leader):
        raise RuntimeError("the leader key was not deleted")


def run(name: str, verb: str, key: str, released: threading.Event) -> None:
    namespace, scope = key.rsplit("/", 1)
    user, password, *urls = sys.argv[1:]
    hosts = [url.removeprefix("http://") for url in urls]
    config = dict(name=name, namespace=namespace, scope=scope, hosts=hosts, ttl=60, loop_wait=10, retry_timeout=20)
    if user:
        config.update(username=user, password=password)
    try:
        {"observe": observe, "campaign": campaign}[verb](Etcd3(config, get_mpp({})), name, released)
    except Exception as error:
        say(name, f"failed: {error!r}")
        raise


def main() -> None:
    releases: dict[str, threading.Event] = {}
    for name, verb, key in map(str.split, sys.stdin):
        released = releases.setdefault(name, threading.Event())
        if verb == "release":
            released.set()
        else:
            threading.Thread(target=run, args=(name, verb, key, released), daemon=True).start()


if __name__ == "__main__":
    main()
