"""Runs the named scenarios, or all. dev/test/kubernetes calls this on its node."""

import os
import sys
from pathlib import Path

from kubernetes_page import BLOCKS, PAGE, attempt, bucket, migrated, secured, unused
from kubernetes_stateless import stateless


def main(names: list[str]) -> None:
    scenarios = {"migrated": migrated, "secured": secured, "bucket": bucket, "stateless": stateless}
    if not set(names) <= set(scenarios):
        sys.exit(f"kubernetes: the scenarios are {', '.join(scenarios)}")
    assert len(BLOCKS) == PAGE.count("```sh"), "each block of commands needs a name"
    os.chdir(os.environ["WORK"])
    os.environ.update(CHART=str(next(Path(os.environ["STAGED"]).glob("quorate-*.tgz"))), IMAGE="localhost/quorate")
    os.environ["ACCESS"] = "allowAnonymous=true"
    try:
        for name in names or scenarios:
            scenarios[name]()
    except Exception:
        logs = 'for pod in $(kubectl get pod -o name); do echo "== $pod"; kubectl logs --tail 15 "$pod" || :; done'
        print(attempt(f"kubectl get pod; kubectl events | tail -n 10; {logs}").stdout)
        raise
    assert names or not unused, f"these blocks were not run: {unused}"


if __name__ == "__main__":
    main(sys.argv[1:])
