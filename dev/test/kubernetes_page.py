"""The steps of dev/test/kubernetes, and its scenarios for Raft. They run the commands of the manual as written."""

import base64
import json
import os
import re
import shutil
import subprocess
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from kubernetes_clients import Endpoints, Gateway, Writers, encoded, hold_lock

HERE = Path(__file__).resolve().parent
PAGE = "".join((HERE.parents[1] / "docs/operators" / name).read_text() for name in ("kubernetes.md", "helm-chart.md"))
BLOCKS: dict[str, str] = dict(re.findall(r"<!-- dev/test/kubernetes: (.+?) -->\n```sh\n(.*?)```", PAGE, re.DOTALL))
UPGRADE = 'helm upgrade quorate "$CHART" --reset-then-reuse-values'
unused = set(BLOCKS)


def attempt(script: str) -> subprocess.CompletedProcess[str]:
    command = ["timeout", "15m", "bash", "-eo", "pipefail", "-c", script]
    return subprocess.run(command, text=True, stdin=subprocess.DEVNULL, capture_output=True)


def run(script: str) -> str:
    result = attempt(script)
    assert result.returncode == 0, f"{script}\n{result.stdout}{result.stderr}"
    return result.stdout


def rejected(script: str, cause: str) -> None:
    result = attempt(script)
    assert result.returncode != 0 and cause in result.stderr, f"{script}\n{result.stdout}{result.stderr}"


def eventually(script: str, seconds: int = 180) -> str:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if (result := attempt(script)).returncode == 0:
            return result.stdout
        time.sleep(2)
    return run(script)


def follow(block: str, runner: Callable[[str], str] = run) -> str:
    unused.discard(block)
    return runner(BLOCKS[block])


@contextmanager
def step(name: str) -> Iterator[None]:
    began = time.monotonic()
    yield
    print(f"PASSED: {name}, in {time.monotonic() - began:.0f} s", flush=True)


def enter(namespace: str) -> None:
    run(f"""kubectl create namespace {namespace}
        kubectl label namespace {namespace} pod-security.kubernetes.io/enforce=restricted
        kubectl config set-context --current --namespace {namespace}""")
    eventually("kubectl get serviceaccount default")


def await_deletions() -> None:
    eventually('[[ -z $(kubectl get pod -o "jsonpath={..deletionTimestamp}") ]]')


def await_pods(count: int) -> None:
    await_deletions()
    pods = " ".join(f"quorate-{n}" for n in range(count))
    eventually(f"kubectl wait --for=condition=Ready --timeout=10s pod {pods}", 300)
    eventually(f"[[ $(kubectl get pod -l app.kubernetes.io/name=quorate -o name | wc -l) == {count} ]]")


def assert_healthy(count: int) -> None:
    await_pods(count)
    assert f"{count} of {count} voter" in follow("doctor", eventually)


def lose_data(*ordinals: int) -> None:
    run(f"""kubectl delete pvc --wait=false {" ".join(f"data-quorate-{n}" for n in ordinals)}
        kubectl delete pod --wait=false {" ".join(f"quorate-{n}" for n in ordinals)}""")
    await_deletions()


class Loaded(ABC):
    """An installation with client TLS and authentication, whose clients write and hold a lock."""

    def __init__(self, namespace: str, other_name: str = "") -> None:
        self.host = f"quorate.{namespace}.svc.cluster.local"
        names = ",".join(f"DNS:{name}" for name in (self.host, other_name) if name)
        new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90"
        run(f"""{new} -subj /CN=ca -keyout ca.key -out ca.crt -addext keyUsage=keyCertSign
            {new} -subj /O=quorate -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt \
              -addext basicConstraints=CA:FALSE -addext 'subjectAltName={names}'""")
        self.endpoints = Endpoints(namespace)
        with step("install with TLS and a root password"):
            self.install()
        secret = run("kubectl get secret quorate-root -o jsonpath={.data.password}")
        self.password = base64.b64decode(secret).decode()
        self.lock = hold_lock(self.host, self.password)
        self.held = self.client().keys("held/")
        self.writers = Writers(self.host, self.password)

    @abstractmethod
    def install(self) -> None: ...

    @abstractmethod
    def healthy_pods(self, count: int) -> list[str]:
        """Waits until that many pods are healthy, and returns their sorted names."""

    def client(self) -> Gateway:
        return Gateway(self.host, self.password)

    def assert_nothing_lost(self, count: int) -> None:
        names = self.healthy_pods(count)
        pods = self.endpoints.ready()
        assert sorted(pods) == names, pods
        acknowledged = set(self.writers.acknowledged.copy())
        for pod, address in pods.items():
            lost = acknowledged - set(Gateway(address, self.password).keys("writes/"))
            assert acknowledged and not lost, f"{pod} lacks {len(lost)} of {len(acknowledged)} writes"

    @contextmanager
    def undisturbed(self, name: str, count: int) -> Iterator[None]:
        with step(name):
            began = time.monotonic()
            yield
            self.assert_nothing_lost(count)
            held = self.lock.poll() is None and self.client().keys("held/") == self.held
            assert held, f"the lock is lost; etcdctl has logged:\n{Path('lock.log').read_text()}"
            assert not self.endpoints.loop.failures, self.endpoints.loop.failures
            writes, pause = len(self.writers.acknowledged), self.writers.longest_pause(began)
            print(f"  {writes} writes so far; the longest pause was {pause:.1f} s")


class Secured(Loaded):
    """The life of a cluster with client TLS and authentication."""

    def __init__(self) -> None:
        enter("secured")
        super().__init__("secured", "*.quorate-peers.secured.svc.cluster.local")

    def install(self) -> None:
        follow("secure")
        assert follow("connect").split() == ["OK", "greeting", "hello"]

    def healthy_pods(self, count: int) -> list[str]:
        assert_healthy(count)
        return [f"quorate-{n}" for n in range(count)]

    def upgrade(self) -> None:
        # The next release is the staged one under another version. It keeps few Raft entries, for the next step.
        run("""tar -xzf "$CHART"
            sed -i 's/^settings: {}/settings: {snapshot-count: 50, snapshot-catchup-entries: 10}/' quorate/values.yaml
            helm package quorate --version 999.0.0 --app-version next
            ctr -n k8s.io images tag "$(kubectl get pod quorate-0 -o jsonpath={..containers[0].image})" $IMAGE:next""")
        certificate = "kubectl get secret quorate-peers -o jsonpath={.data}"
        before = run(certificate)
        rejected('helm upgrade quorate "$CHART" --set members=3', "would drop clientTls")
        with self.undisturbed("upgrade", 3):
            follow("upgrade", lambda script: run("CHART=quorate-999.0.0.tgz\n" + script))
            assert run("kubectl get pod -o jsonpath={..containers[0].image}").count(":next") == 3
            assert run(certificate) == before

    def replace(self) -> None:
        with self.undisturbed("replace a pod and its volume", 3):
            self.client().call("kv/put", key=encoded("large"), value=encoded("x" * 1_000_000))
            follow("replace")
            follow("wait")
            await_pods(3)
            metrics = run(f"curl -fsS http://{self.endpoints.ready()['quorate-1']}:2381/metrics")
            assert re.search(r"^etcd_network_snapshot_receive_success\S* [1-9]", metrics, re.MULTILINE), "no snapshot"

    def resize(self) -> None:
        with self.undisturbed("grow to five members", 5):
            rejected(f"{UPGRADE} --set members=5", "members=5,pods=3")
            follow("grow")
        with self.undisturbed("shrink to three members", 3):
            rejected(f"{UPGRADE} --set members=3", "members=3,pods=5")
            rejected(f"{UPGRADE} --set pods=3", "is still a voter")
            follow("shrink")

    def recover(self) -> None:
        self.lock.terminate()
        with step("recover from the loss of two volumes"):
            self.writers.loop.stop()
            self.assert_nothing_lost(3)  # so the survivor has all writes
            lose_data(1, 2)
            follow("recover")
            self.assert_nothing_lost(3)

    def restore(self) -> None:
        with step("restore the latest backup after the loss of all data volumes"):
            # A shorter interval gives a backup that has all writes.
            run(f"{UPGRADE} --set backups.interval=30s --wait")
            time.sleep(35)
            lose_data(0, 1, 2)
            eventually("kubectl logs quorate-0 | grep 'would not have the known data'")
            os.environ["BACKUP"] = max(follow("list backups", eventually).split())
            rejected(f'{UPGRADE} --set snapshot="$BACKUP"', "generation=2")
            rejected(f"{UPGRADE} --set generation=2", "would start empty")
            follow("restore")
            self.assert_nothing_lost(3)

    def change_password(self) -> None:
        with step("change the root password"):
            self.password = os.environ["PASSWORD"] = "another"
            follow("password")
            run("kubectl rollout status statefulset quorate")
            self.assert_nothing_lost(3)
        self.endpoints.loop.stop()


def secured() -> None:
    cluster = Secured()
    cluster.upgrade()
    cluster.replace()
    cluster.resize()
    cluster.recover()
    cluster.restore()
    cluster.change_password()
    follow("uninstall")


def upgrade_while_a_pod_is_down() -> None:
    others = "kubectl get pod quorate-1 quorate-2 -o jsonpath={..metadata.uid}"
    before = run(others)
    os.environ["VALUE"] = "podLabels.repaired=yes"
    # Data of a later generation keeps the pod waiting.
    run("""kubectl exec quorate-0 -- install -D /dev/null /var/lib/quorate/9/member/wal/0.wal
        kubectl delete pod quorate-0 --wait=false""")
    eventually("kubectl logs quorate-0 | grep 'is outdated'")
    rejected(f'{UPGRADE} --set "$VALUE"', "quorate-0 is not ready")
    run(UPGRADE)  # restarts no pod
    assert "rolling update is suspended" in follow("suspend")
    await_deletions()
    eventually("kubectl exec quorate-0 -- rm -r /var/lib/quorate/9")
    await_pods(3)
    assert run(others) == before
    follow("resume")
    eventually("[[ $(kubectl get pod -l repaired=yes -o name | wc -l) == 3 ]]")
    assert_healthy(3)


def replace_the_pod_of_a_lost_node() -> None:
    claim = "kubectl get pvc data-quorate-1 -o jsonpath={.metadata.uid}"
    before = run(claim)
    container = run("kubectl get pod quorate-1 -o jsonpath={.status.containerStatuses[0].containerID}").split("//")[1]
    # The commands of kubectl exec need the kubelet, so it stops after them.
    checks, deletion = follow("replace", str).rsplit("&&", 1)
    run(f"{checks}\nkill -STOP $KUBELET\nctr -n k8s.io task kill --signal KILL {container}\n{deletion}")
    assert "Terminating" in run("kubectl get pod quorate-1")
    follow("force")
    eventually(f"uid=$({claim}); [[ $uid != {before} ]]")
    run("kill -CONT $KUBELET")
    assert_healthy(3)


def migrated() -> None:
    """Clusters without TLS: empty ones, and one from real etcd 3.5."""
    enter("assigned")
    with step("install with an assigned user ID, a JMX port and a root password"):
        jmx = ("port=9010", "host=127.0.0.1", "authenticate=false", "ssl=false")
        user = {"runAsUser": 1000650000, "fsGroup": 1000650000}
        values = {
            "members": 1,
            "rootPassword": {"existingSecret": "root"},
            "javaOptions": " ".join(f"-Dcom.sun.management.jmxremote.{option}" for option in jmx),
            "podSecurityContext": {**user, "runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
        }
        run(f"""kubectl create secret generic root --from-literal=password=secret
            helm install quorate "$CHART" --wait --values - <<< '{json.dumps(values)}'""")
        assert "=9010" in run("kubectl exec quorate-0 -- cat /proc/1/cmdline")
        assert follow("connect").split() == ["OK", "greeting", "hello"]
    follow("uninstall")
    rejected('helm install quorate "$CHART" --set "$ACCESS",clusterDomain=x.example', "delete secret quorate-peers")

    enter("empty")
    with step("install with the defaults"):
        follow("install")
    assert_healthy(3)
    with step("upgrade while a pod is not ready"):
        upgrade_while_a_pod_is_down()
    with step("replace the pod of a lost node"):
        replace_the_pod_of_a_lost_node()
    follow("uninstall")

    enter("migrated")
    security = {
        "runAsNonRoot": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    etcd = {"name": "etcd", "image": "localhost/etcd:3.5", "command": ["etcd", "--data-dir=/tmp/etcd"]}
    overrides = json.dumps({"spec": {"containers": [{**etcd, "securityContext": security}]}})
    run(f"kubectl run etcd-0 --image none --overrides '{overrides}'")
    eventually("kubectl exec etcd-0 -- etcdctl put color blue")
    color = "kubectl exec quorate-1 -- etcdctl get color --print-value-only"
    with step("start from a snapshot of etcd 3.5"):
        follow("install for a snapshot")
        eventually("kubectl logs quorate-0 | grep 'waiting for the snapshot'")
        follow("save etcd")
        rejected("head -c 10000 etcd.db | kubectl exec -i quorate-0 -- /chart/upload", "incomplete")
        follow("upload")
        assert_healthy(3)
        assert run(color) == "blue\n"
    with step("replace the pod that had the upload"):
        lose_data(0)
        assert_healthy(3)
    with step("abandon a restore with a wrong path"):
        os.environ["BACKUP"] = "/backups/1/missing.db"
        follow("restore")
        eventually("kubectl logs -l app.kubernetes.io/name=quorate | grep 'has failed; see'")
        assert follow("list backups", eventually)
        follow("abandon")
        assert_healthy(3)
        assert run(color) == "blue\n"
    with step("go back to a backup while the cluster works"):
        os.environ["BACKUP"] = max(follow("list backups").split())
        run("kubectl exec quorate-1 -- etcdctl put color red")
        follow("restore")
        assert_healthy(3)
        assert run(color) == "blue\n"
        rejected(f"{UPGRADE} --set generation=1", "set generation=2")
    with step("change the claim templates"):
        rejected(f"{UPGRADE} --set storage.size=16Gi", "Enlarge the volumes")
        follow("enlarge")
    with step("uninstall, and install again on the same volumes"):
        for generation, log in ((1, "is outdated"), (3, "would start empty"), (2, "ready to serve")):
            follow("uninstall")
            run(f"""kubectl wait --for=delete pod -l app.kubernetes.io/name=quorate --timeout=2m
                helm install quorate "$CHART" --set "$ACCESS",generation={generation}""")
            eventually(f"kubectl logs quorate-0 | grep '{log}'")
        assert_healthy(3)
        assert run(color) == "blue\n"
    with step("wait instead of starting empty beside the backups of another generation"):
        eventually("for n in 0 1 2; do kubectl exec quorate-$n -- ls /backups/2; done | grep backup-")
        run("for n in 0 1 2; do kubectl exec quorate-$n -- rm -r /backups/1; done")
        follow("uninstall")
        run('kubectl delete pvc data-quorate-{0,1,2} && helm install quorate "$CHART" --set "$ACCESS"')
        eventually("kubectl logs -l app.kubernetes.io/name=quorate | grep 'has backups such as /backups/2/'")
    follow("uninstall")


class Bucket:
    """The life of a cluster whose backups are in SeaweedFS. That runs on the node, outside Kubernetes."""

    address = "192.0.2.1"

    def __init__(self) -> None:
        self.server = subprocess.Popen([HERE / "s3-server", "s3"], stdout=subprocess.PIPE, text=True)
        assert self.server.stdout
        endpoint, access, secret = self.server.stdout.readline().split()
        self.port = endpoint.rsplit(":", 1)[1]
        Path("bucket.env").write_text(f"AWS_ACCESS_KEY_ID={access}\nAWS_SECRET_ACCESS_KEY={secret}\n")
        run("age-keygen -o key.txt")
        self.secrets = [secret, Path("key.txt").read_text().split()[-1]]
        self.written: set[str] = set()
        self.connect()

    def connect(self) -> None:
        command = [sys.executable, str(HERE / "kubernetes_relay.py"), self.address, self.port]
        self.relay = subprocess.Popen(command, stdout=subprocess.PIPE)
        assert self.relay.stdout and self.relay.stdout.readline(), "the relay has not started"

    def disconnect(self) -> None:
        self.relay.kill()
        self.relay.wait()

    def prepare(self, namespace: str) -> None:
        """Creates the namespace with its Secrets, and the page's values with a prefix of the same name."""
        self.namespace = namespace
        enter(namespace)
        follow("bucket secrets")
        run("kubectl create secret generic bucket-ca --from-file=ca.crt=crt")
        (values,) = re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL)
        values = values.replace("s3.example.com", self.address).replace("production", namespace)
        Path("bucket.yaml").write_text(values + "    caSecret: bucket-ca\n")

    def call(self, method: str, **request: object) -> str:
        url = f"http://quorate.{self.namespace}.svc.cluster.local:2379/v3/kv/{method}"
        return eventually(f"curl -fsS --max-time 20 {url} -d '{json.dumps(request)}'")

    def write(self, name: str) -> None:
        for key in (encoded(f"writes/{name}-{n}") for n in range(20)):
            self.call("put", key=key, value=key)
            self.written.add(key)

    def assert_all_writes(self) -> None:
        await_pods(3)
        found = json.loads(self.call("range", key=encoded("writes/"), range_end=encoded("writes0"))).get("kvs", [])
        assert {kv["key"]: kv["value"] for kv in found} == {key: key for key in self.written}, found

    def metric(self, name: str, condition: str) -> str:
        """Returns a script that passes if all pods export a metric, and the highest value is v in a condition."""
        url = f"http://quorate-{{0,1,2}}.quorate-peers.{self.namespace}.svc.cluster.local:2381/metrics"
        program = f'$1 == "{name}" {{ n++; if ($2 > v) v = $2 }} END {{ exit !(n == 3 && {condition}) }}'
        return f"curl -fsS --max-time 20 {url} | awk -v v=0 '{program}'"

    def await_archive(self) -> None:
        revision = json.loads(self.call("range", key=encoded("a")))["header"]["revision"]
        eventually(
            f"""kubectl exec quorate-0 -- /chart/backup list -w json | grep -E '"lastRevision": *"?{revision}\\b'"""
        )
        eventually(self.metric("quorate_backup_log_unarchived_seconds", "v == 0"))

    def spans(self) -> list[dict[str, object]]:
        return list(json.loads(run("kubectl exec quorate-0 -- /chart/backup list -w json"))["spans"])

    def lose_everything(self) -> None:
        """Deletes the namespace and its volumes, and creates it anew. The members cannot upload while they stop."""
        self.disconnect()
        volumes = run("kubectl get pvc -o jsonpath={..volumeName}").split()
        assert len(volumes) == 3, volumes
        run(f"kubectl delete namespace {self.namespace} && kubectl delete pv {' '.join(volumes)}")
        for volume in volumes:
            shutil.rmtree(f"/var/lib/volumes/{volume}")
        self.connect()
        self.prepare(self.namespace)

    def install(self) -> None:
        with step("install with an empty bucket"):
            self.prepare("bucket")
            follow("install with a bucket")
            assert_healthy(3)
            follow("check the bucket", eventually)
            run(self.metric("quorate_backup_overdue", "v == 0"))
        self.write("first")

    def survive_an_outage(self) -> None:
        with step("write, and replace a pod and its volume, while the bucket is unreachable"):
            self.disconnect()
            self.write("outage")
            eventually(self.metric("quorate_backup_log_unarchived_seconds", "v > 5"))
            lose_data(1)
            self.assert_all_writes()
            logs = run("kubectl logs --tail=-1 -l app.kubernetes.io/name=quorate")
            assert not any(secret in logs for secret in self.secrets), "a log has a secret"
            self.connect()
            self.await_archive()

    def come_back(self) -> None:
        with step("delete the namespace with all its volumes, and install again"):
            assert_healthy(3)  # if the replaced member wrote the full backup, the leader first writes another
            (before,) = self.spans()
            self.write("last")
            self.await_archive()
            (span,) = self.spans()
            assert span["backups"] == before["backups"], f"a full backup has some of the last writes: {span}"
            assert span["firstRevision"] == 1, f"the archive lacks the first writes: {span}"
            self.lose_everything()
            follow("install with a bucket")
            self.assert_all_writes()
            assert_healthy(3)

    def go_back(self) -> None:
        with step("go back to a time"):
            self.await_archive()
            self.write("wanted")
            self.await_archive()
            time.sleep(2)  # the time has whole seconds
            os.environ["TIME"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            self.call("deleterange", key=encoded("writes/"), range_end=encoded("writes0"))
            self.await_archive()
            follow("restore a time")
            follow("clear the snapshot")
            self.assert_all_writes()
            self.await_archive()
            run(f"kubectl exec quorate-0 -- /chart/backup verify --timeline {self.spans()[-1]['history']}")
        with step("wait with outdated values after a loss, and restore with the saved ones"):
            self.write("later")
            self.await_archive()
            run("helm get values quorate -o yaml > saved.yaml")
            self.lose_everything()
            run('helm install quorate "$CHART" --set "$ACCESS" --values bucket.yaml')
            eventually("kubectl logs quorate-0 | grep 'has another initial-cluster-token'")
            follow("uninstall")
            await_deletions()
            run('helm install quorate "$CHART" --values saved.yaml --wait')
            self.assert_all_writes()
        follow("uninstall")

    def move(self) -> None:
        with step("move a running cluster to a bucket"):
            self.written.clear()
            self.prepare("moved")
            follow("install")
            self.write("volumes")
            rejected(f"{UPGRADE} --values bucket.yaml", "Move a running cluster to a bucket")
            follow("move to a bucket")
            follow("check the bucket", eventually)
            run("kubectl delete pvc backups-quorate-{0,1,2} --timeout=1m")  # waits while a pod uses one
            rejected('helm upgrade quorate "$CHART" --set members=3', "would drop backups.bucket")
            self.write("moved")
            self.await_archive()
        with step("install again with a wrong key, and then with the right one"):
            self.lose_everything()
            replace = "kubectl create secret generic quorate-key --dry-run=client -o yaml --from-file=key.txt={} | "
            replace += "kubectl replace -f -"
            run("age-keygen -o wrong.txt && " + replace.format("wrong.txt"))
            run('helm install quorate "$CHART" --set "$ACCESS" --values bucket.yaml')
            eventually("kubectl logs -l app.kubernetes.io/name=quorate | grep 'no key in /bucket/key/key.txt'")
            rejected("kubectl wait --for=condition=Ready pod quorate-0 --timeout=15s", "timed out")
            run(replace.format("key.txt") + " && kubectl delete pod --wait=false -l app.kubernetes.io/name=quorate")
            self.assert_all_writes()
        follow("uninstall")


def bucket() -> None:
    cluster = Bucket()
    cluster.install()
    cluster.survive_an_outage()
    cluster.come_back()
    cluster.go_back()
    cluster.move()
    cluster.disconnect()
    cluster.server.terminate()
