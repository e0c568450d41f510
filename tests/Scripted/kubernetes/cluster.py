"""A release of the chart in a namespace of its own, and a load that records the confirmed writes."""
import collections
import http.client
import itertools
import json
import subprocess
import threading
import time

from build import SHOP
from images import REGISTRY

IMAGE = f"{REGISTRY}/shop:1"
DONE = "all pods are up to date, and serve"
# All pods share one small machine.
SMALL = {"onePodPerMachine": False, "resources": {"requests": {"cpu": "50m"}}}
BEGAN = time.monotonic()


def say(line):
    print(f"{time.monotonic() - BEGAN:5.0f} s  {line}")


def run(*words, check=True, **options):
    result = subprocess.run(list(map(str, words)), capture_output=True, text=True, **options)
    assert result.returncode == 0 or not check, f"{' '.join(map(str, words))}: {result.stdout}{result.stderr}"
    return result.stdout


def until(goal, condition, limit=300, pause=1):
    end = time.monotonic() + limit
    while not (result := condition()):
        assert time.monotonic() < end, f"not within {limit} s: {goal}"
        time.sleep(pause)
    return result


def call(host, method, path, port=8080):
    """One request on a new connection. Returns the status or the name of the error, and the body."""
    connection = http.client.HTTPConnection(host, port, timeout=30)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read()
    except (OSError, http.client.HTTPException) as failure:
        return type(failure).__name__, b""
    finally:
        connection.close()


def is_ready(pod):
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class Release:
    all = []

    def __init__(self, namespace, name="shop", **values):
        self.namespace, self.name, self.values = namespace, name, {"image": IMAGE, **SMALL, **values}
        run("kubectl", "create", "namespace", namespace)
        run("kubectl", "label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
        Release.all.append(self)

    def kubectl(self, *words, **options):
        return run("kubectl", "-n", self.namespace, *words, **options)

    def get(self, *words):
        return json.loads(self.kubectl("get", *words, "-o", "json"))

    def helm(self, verb, *words):
        chart = [SHOP / "chart", "-f", "-"] if verb in ("install", "upgrade", "template") else []
        return run("helm", "-n", self.namespace, verb, self.name, *chart, *words, input=json.dumps(self.values))

    def install(self, *words):
        self.helm("install", "--wait", "--wait-for-jobs", "--timeout", "5m", *words)
        assert DONE in self.job_log(), "Helm has not waited for the job"
        return self

    def begin_upgrade(self, **values):
        self.values.update(values)
        self.helm("upgrade")

    def upgrade(self, **values):
        self.begin_upgrade(**values)
        return self.job_says(DONE)

    def refusal_of(self, value):
        try:
            self.helm("upgrade", "--set", value)
        except AssertionError as refusal:
            return str(refusal)
        raise AssertionError(f"the chart has accepted {value}")

    def job_log(self):
        job = self.get("statefulset", self.name)["metadata"]["annotations"]["actors/roll-out"]
        return self.kubectl("logs", f"job/{job}", "--pod-running-timeout=1s", check=False)

    def job_says(self, text):
        return until(f"the job says '{text}'", lambda: text in (log := self.job_log()) and log, pause=2)

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in self.get("pods", "-l", f"app={self.name}")["items"]}

    def uids(self):
        return {name: pod["metadata"]["uid"] for name, pod in self.pods().items() if "deletionTimestamp" not in pod["metadata"]}

    def ready(self):
        return sorted(name for name, pod in self.pods().items() if is_ready(pod))

    def images(self):
        return [pod["spec"]["containers"][0]["image"] for pod in self.pods().values()]

    def actors(self, *words, pod=0):
        return self.kubectl("exec", f"{self.name}-{pod}", "--", "actors", *words)

    def nodes(self):
        """The nodes that the cluster itself counts."""
        return {node["name"]: node for node in json.loads(self.actors("nodes", "--json"))["nodes"] if node["state"] != "removed"}

    def identity(self):
        """All that must never be made anew."""
        secrets = self.get("secrets", "-l", "owner!=helm")["items"]
        return {each["metadata"]["name"]: each["data"] for each in secrets} | {"id": self.get("configmap", f"{self.name}-cluster")["data"]["id"]}

    def address(self, suffix=""):
        return self.get("service", self.name + suffix)["spec"]["clusterIP"]

    def folder_of(self, claim):
        return self.get("pv", self.get("pvc", claim)["spec"]["volumeName"])["spec"]["local"]["path"]

    def describe(self):
        print(self.kubectl("get", "pods,pvc,jobs", "-o", "wide"))
        for pod in self.kubectl("get", "pods", "-o", "name").split():
            print(f"--- {pod}\n{self.kubectl('logs', pod, '--all-containers', '--tail=25', check=False)}")
        print("\n".join(self.kubectl("events", "--types=Warning").splitlines()[-15:]))

    def remove(self):
        self.kubectl("delete", "jobs,deployments,statefulsets", "--all")
        self.kubectl("delete", "pods", "--all", "--force")


class Load:
    """Puts new items into carts, through each of the addresses."""
    CARTS = 8
    all = []

    def __init__(self, *addresses):
        self.confirmed, self.failures, self.times = collections.defaultdict(set), [], [time.monotonic()]
        self.stopped, self.numbers = threading.Event(), itertools.count()
        self.writers = [threading.Thread(target=self.write, args=[address], daemon=True) for address in addresses for _ in range(2)]
        for writer in self.writers:
            writer.start()
        Load.all.append(self)

    def put(self, address, cart, item):
        return call(address, "PUT", f"/carts/{cart}/{item}")[0]

    def items_of(self, address, cart):
        return json.loads(until(cart, lambda: (answer := call(address, "GET", f"/carts/{cart}"))[0] == 200 and answer[1]))["items"]

    def write(self, address):
        while not self.stopped.wait(0.1):
            number = next(self.numbers)
            cart, item = f"c{number // 400}-{number % self.CARTS}", f"i{number}"
            if (status := self.put(address, cart, item)) == 200:
                self.confirmed[cart].add(item)
                self.times.append(time.monotonic())
            else:
                self.failures.append(f"{status} at {time.monotonic() - BEGAN:.0f} s")

    def advances(self):
        count = len(self.times)
        until("30 more writes", lambda: len(self.times) > count + 30)

    def stop(self):
        self.advances()
        self.stopped.set()
        for writer in self.writers:
            writer.join()
        pause = max(later - earlier for earlier, later in itertools.pairwise(sorted(self.times)))
        say(f"{len(self.times) - 1} writes were confirmed and {len(self.failures)} failed; the longest pause was {pause:.1f} s")
        return self

    def require_no_failure(self):
        assert not self.failures, f"requests have failed: {self.failures[:20]}"

    def require_all_in(self, address):
        for cart, confirmed in self.confirmed.items():
            items = self.items_of(address, cart)
            assert confirmed <= set(items), f"{cart} has lost {confirmed - set(items)}"
            assert len(items) == len(set(items)), f"{cart} has an item twice"
        say("no confirmed write is lost")
