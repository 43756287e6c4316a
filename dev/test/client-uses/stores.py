"""A cluster of etcd and instances on PostgreSQL, with their routine events."""

import base64
import http.client
import json
import random
import socket
import subprocess
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from scenario import Failure, Scenario

# Below the ephemeral ports, so that no outgoing connection takes the port of a stopped server.
PORTS = iter(random.sample(range(7000, 10000), 3000))


def free_port() -> int:
    for port in PORTS:
        with socket.socket() as probe, suppress(OSError):
            probe.bind(("127.0.0.1", port))
            return port
    raise Failure("no port is free")


def free_url() -> str:
    return f"http://127.0.0.1:{free_port()}"


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def children(key: str) -> dict[str, str]:
    return {"key": encode(key + "/"), "range_end": encode(key + "0")}


class Store:
    """Servers of one store. The suite's own requests use their JSON gateway."""

    def __init__(self, scenario: Scenario, name: str, commands: list[list[str]]) -> None:
        self.scenario, self.name = scenario, name
        self.user = self.password = ""
        self.tokens: dict[int, str] = {}
        self.urls = [free_url() for _ in commands]
        self.commands = [
            [*command, f"--name={name}{n}", f"--listen-client-urls={url}", f"--advertise-client-urls={url}"]
            for n, (command, url) in enumerate(zip(commands, self.urls, strict=True))
        ]
        self.start()

    def start(self) -> None:
        self.servers = [self.scenario.start(self.name, *command) for command in self.commands]
        self.await_writes()

    def kill(self) -> None:
        for server in self.servers:
            server.kill()
        for server in self.servers:
            server.wait()

    def roll_out(self) -> None:
        for n, command in enumerate(self.commands):
            self.servers[n].terminate()
            self.servers[n].wait(self.scenario.patience)
            self.servers[n] = self.scenario.start(self.name, *command)
            self.await_writes()

    def require_passwords(self) -> None:
        """Turns authentication on. From then on, the suite and its clients are a user who may use all keys below /."""
        user, password = "app", "password-of-app"
        for path, body in (
            ("user/add", {"name": "root", "password": "password-of-root"}),
            ("role/add", {"name": "root"}),
            ("user/grant", {"user": "root", "role": "root"}),
            ("user/add", {"name": user, "password": password}),
            ("role/add", {"name": user}),
            ("role/grant", {"name": user, "perm": {"permType": "READWRITE", **children("")}}),
            ("user/grant", {"user": user, "role": user}),
            ("enable", {}),
        ):
            self.request("auth/" + path, body)
        self.user, self.password = user, password
        self.await_writes()

    def await_writes(self) -> None:
        def writable() -> bool:
            for server in self.servers:
                server.check_running()
            return all(self.put("/ready", "", n) for n in range(len(self.urls)))

        self.scenario.wait("a write on each server", writable)

    def request(self, path: str, body: object, server: int = 0) -> dict[str, Any]:
        if not self.user:
            return self.post(path, body, server, {})
        if server in self.tokens:
            try:
                return self.post(path, body, server, {"Authorization": self.tokens[server]})
            except ConnectionError as error:
                if "invalid auth token" not in str(error):
                    raise
        login = self.post("auth/authenticate", {"name": self.user, "password": self.password}, server, {})
        self.tokens[server] = login["token"]
        return self.post(path, body, server, {"Authorization": login["token"]})

    def post(self, path: str, body: object, server: int, headers: dict[str, str]) -> dict[str, Any]:
        try:
            with closing(http.client.HTTPConnection(self.urls[server].removeprefix("http://"), timeout=15)) as gateway:
                gateway.request("POST", "/v3/" + path, json.dumps(body), headers)
                response: dict[str, Any] = json.load(gateway.getresponse())
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise ConnectionError(f"{path}: {error}") from error
        if "header" not in response:
            raise ConnectionError(f"{path}: {response}")
        return response

    def put(self, key: str, value: str, server: int = 0) -> dict[str, Any]:
        return self.request("kv/put", {"key": encode(key), "value": encode(value)}, server)


class Etcd(Store):
    def __init__(self, scenario: Scenario, programs: Path, name: str, size: int) -> None:
        peers = [free_url() for _ in range(size)]
        cluster = ",".join(f"{name}{n}={url}" for n, url in enumerate(peers))
        common = [f"{programs}/etcd", f"--initial-cluster={cluster}"]
        commands = [[*common, f"--listen-peer-urls={url}", f"--initial-advertise-peer-urls={url}"] for url in peers]
        super().__init__(scenario, name, commands)

    def restart(self) -> None:
        self.kill()
        self.start()


class Postgres:
    """A server that the functions of postgres.sh control."""

    def __init__(self, scenario: Scenario) -> None:
        self.port, self.folder = free_port(), ""
        self.folder, self.password = self.run(
            "trap delete_postgres EXIT; create_postgres $postgres_port; trap - EXIT;"
            'echo "$postgres_folder"; echo "$postgres_password"'
        ).splitlines()
        scenario.callback(self.run, "delete_postgres")

    def run(self, script: str) -> str:
        functions = Path(__file__).parents[1] / "postgres.sh"
        prelude = 'source "$0"; postgres_folder=$1 postgres_port=$2;'
        command = ["bash", "-ec", prelude + script, str(functions), self.folder, str(self.port)]
        return subprocess.check_output(command, text=True, timeout=300)

    def stop(self) -> None:
        # The checkpoint shortens the outage, because the shutdown then has little to write.
        self.run("postgres_sql CHECKPOINT; postgres_run pg_ctl stop --silent --mode=fast")

    def start(self) -> None:
        self.run("start_postgres")

    def follow(self, primary: Postgres) -> None:
        url = f"postgres://postgres:{self.password}@127.0.0.1:{primary.port}"
        self.run('crash_postgres; rm -r -- "${postgres_folder:?}/data"')
        self.run(f"postgres_run pg_basebackup -d {url} -D data --write-recovery-conf --checkpoint=fast --no-sync")
        self.start()

    def has_standby(self) -> bool:
        return "streaming" in self.run("postgres_sql 'SELECT state FROM pg_stat_replication'")


class Instances(Store):
    def __init__(self, scenario: Scenario, dist: Path, standby: bool) -> None:
        self.primary = Postgres(scenario)
        hosts = f"127.0.0.1:{self.primary.port}"
        if standby:
            self.standby = Postgres(scenario)
            self.standby.follow(self.primary)
            scenario.wait("the standby", self.primary.has_standby)
            hosts += f",127.0.0.1:{self.standby.port}"
        command = [
            f"{dist}/bin/quorated",
            f"--database-url=postgres://owner@{hosts}/shop",
            f"--database-password-file={self.primary.folder}/password",
        ]
        super().__init__(scenario, "instance", [command] * 3)

    def restart_database(self) -> None:
        self.primary.stop()
        self.primary.start()

    def switch_over(self) -> None:
        self.primary.stop()  # a clean shutdown sends all of the WAL to the standby
        self.standby.run("postgres_run pg_ctl promote --silent")

    def restart_everything(self) -> None:
        self.kill()
        self.restart_database()
        self.start()
