"""The scenario of dev/test/kubernetes for the stateless mode. PostgreSQL runs on the node, outside Kubernetes."""

import json
import os
import re
import time
from pathlib import Path

from kubernetes_page import UPGRADE, Loaded, attempt, await_deletions, enter, eventually, follow, rejected, run, step

ADDRESS = "192.0.2.1"


class Database:
    """A server with the database and the role of the manual. The role's password is in the file "password"."""

    folder = "/var/lib/database"  # the node has its own /var/lib

    def __init__(self) -> None:
        Path("password").write_text("s3cret\n")
        run(f"install -d -o nobody {self.folder}")
        self.call("initdb --no-sync -EUTF8 -Upostgres -Areject")
        Path(self.folder, "data/pg_hba.conf").write_text("local all postgres trust\nhost app app all scram-sha-256\n")
        self.start()
        self.call(f"""psql -Xh {self.folder} -Upostgres -v ON_ERROR_STOP=1 \
            -c "CREATE USER app PASSWORD 's3cret'" -c 'CREATE DATABASE app OWNER app'""")

    def call(self, command: str) -> None:
        run(f"""cd {self.folder}
            setpriv --reuid=nobody --regid=65534 --clear-groups env -i PATH="$PATH" LC_ALL=C PGDATA=data \
              "$QUORATE_TEST_POSTGRES"/{command}""")

    def start(self) -> None:
        self.call(f"pg_ctl start --log=log -o '-h {ADDRESS} -k {self.folder} -c shared_buffers=32MB'")

    def stop(self, mode: str) -> None:
        self.call(f"pg_ctl stop --mode={mode}")


def adapted(script: str) -> str:
    """Makes the replacements that the manual asks for."""
    without_tls = script.replace("db.example.com/app", f"{ADDRESS}/app?sslmode=prefer")
    return without_tls.replace("quorate-0", "deployment/quorate")


def run_adapted(script: str) -> str:
    return run(adapted(script))


def containers() -> dict[str, str]:
    """Returns the container of each pod that is not being deleted."""
    pods = json.loads(run("kubectl get pod -o json"))["items"]
    return {
        pod["metadata"]["name"]: "".join(each.get("containerID", "") for each in statuses)
        for pod in pods
        if "deletionTimestamp" not in pod["metadata"]
        for statuses in [pod["status"].get("containerStatuses", [])]
    }


def await_ready(count: int) -> None:
    eventually(f"n=$(kubectl get deployment quorate -o jsonpath={{.status.readyReplicas}}); ((n == {count}))")


def await_healthy(count: int) -> list[str]:
    """Returns the sorted names of the pods."""
    run("kubectl rollout status deployment quorate --timeout=5m")
    await_deletions()
    await_ready(count)
    follow("doctor", lambda script: eventually(adapted(script)))
    pods = sorted(containers())
    assert len(pods) == count, pods
    return pods


def upgrade_during_an_outage(database: Database) -> None:
    before = containers()
    (greeting,) = json.loads(run("kubectl exec deployment/quorate -- etcdctl get greeting -w json"))["kvs"]
    with step("keep the pods through an upgrade and a restart while the database is down"):
        database.stop("immediate")
        await_ready(0)
        for change in ("podLabels.attempt=first", "placement.spread=required", "database.instances=1"):
            rejected(f"{UPGRADE} --set {change}", "last copy of the data")
        run(UPGRADE)  # changes no pod
        run("kubectl rollout restart deployment quorate")  # skips the chart's check
        eventually("kubectl logs -l app.kubernetes.io/name=quorate | grep 'waits for the database'")
        rejected(f"{UPGRADE} --set podLabels.attempt=second", "last copy of the data")
        assert before.items() < containers().items()
    with step("save the last copies, and upgrade on purpose"):
        for pod in before:
            os.environ["POD"] = pod
            follow("save a copy")
            status = json.loads(run(f'"$ETCD/etcdutl" snapshot status {pod}.db -w json'))
            assert status["revision"] >= greeting["mod_revision"], status
            assert b"greeting" in Path(f"{pod}.db").read_bytes()
        upgrade = f"{UPGRADE} --set podLabels.attempt=third"
        (permission,) = re.findall(r"kubectl .* annotate .*", attempt(upgrade).stderr)
        run(f"{permission}\n{upgrade}")
        rejected(f"{UPGRADE} --set podLabels.attempt=fourth", "last copy of the data")
        database.start()
        await_healthy(2)
        assert run("kubectl get pod -l attempt=third -o name").count("pod/") == 2
        assert run("kubectl exec deployment/quorate -- etcdctl get greeting --print-value-only") == "hello\n"


class Stateless(Loaded):
    """The life of instances with client TLS and authentication."""

    def install(self) -> None:
        values = follow("install stateless", adapted).splitlines()[-1]
        follow("secure", lambda script: run(script.rstrip() + values))
        assert run("kubectl exec deployment/quorate -- etcdctl get greeting --print-value-only") == "hello\n"

    def healthy_pods(self, count: int) -> list[str]:
        return await_healthy(count)

    def scale(self, count: int) -> None:
        with self.undisturbed(f"scale to {count} instances", count):
            os.environ["INSTANCES"] = str(count)
            follow("scale")

    def restart(self, database: Database) -> None:
        before = containers()
        with self.undisturbed("restart the database", len(before)):
            database.stop("fast")
            database.start()
            self.await_a_write()
        assert containers() == before

    def upgrade(self) -> None:
        before = containers()
        # The next release is the staged one under another version.
        run("""tar -xzf "$CHART"
            helm package quorate --version 999.0.0 --app-version later
            ctr -n k8s.io images tag "$(kubectl get deployment quorate -o jsonpath={..image})" $IMAGE:later""")
        with self.undisturbed("upgrade under a held lock", len(before)):
            follow("upgrade", lambda script: run("CHART=quorate-999.0.0.tgz\n" + script))
            await_deletions()
            assert run("kubectl get pod -o jsonpath={..containers[0].image}").count(":later") == len(before)
            self.await_a_write()

    def await_a_write(self) -> None:
        """Waits until the writers have a write acknowledged that began after this call."""
        begun = next(self.writers.numbers)
        end = time.monotonic() + 180
        while not any(int(key.split("/")[1]) > begun for key in self.writers.acknowledged.copy()):
            assert time.monotonic() < end, "the writers do not recover"
            time.sleep(0.2)

    def stop_clients(self) -> None:
        self.lock.terminate()
        self.writers.loop.stop()
        self.endpoints.loop.stop()


def stateless() -> None:
    database = Database()
    enter("stateless")
    with step("install on PostgreSQL"):
        follow("install stateless", run_adapted)
        assert follow("connect", run_adapted).split() == ["OK", "greeting", "hello"]
        await_healthy(2)
    upgrade_during_an_outage(database)
    follow("uninstall")
    await_deletions()

    instances = Stateless("stateless")
    instances.scale(3)
    instances.restart(database)
    instances.scale(2)
    instances.upgrade()
    instances.stop_clients()
    follow("uninstall")
    await_deletions()
    database.stop("fast")
