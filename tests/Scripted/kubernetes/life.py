"""The steps of docs/operate/kubernetes.md, while shoppers fill carts on client nodes that are replaced all the while. Start it with ./run."""
import itertools
import json
import os
import shutil
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import manifests
from pods import Cluster, Pod

CARTS = 3
assert os.getpid() == 1, "start tests/Scripted/kubernetes/run, which gives this test its own namespaces"
os.chdir(folder := tempfile.mkdtemp(prefix="actors-pods-"))
print(f"the logs are in {folder}")
manifests.run("ip link set lo up")
is_ipv6 = sys.argv[1] == "ipv6"
cluster = Cluster(manifests.load(), is_ipv6)
nodes, confirmed, turns = {}, [], []
began, done, pod_numbers, item_numbers = time.monotonic(), threading.Event(), itertools.count(), itertools.count()


def until(goal, condition):
    def checked():
        assert not cluster.failures, cluster.failures
        return condition()
    return manifests.until(goal, checked)


def repeat(work, pause, *arguments):
    def loop():
        try:
            while not done.wait(pause):
                work(*arguments)
        except Exception as failure:
            cluster.failures.append(repr(failure))
    (thread := threading.Thread(target=loop, daemon=True)).start()
    return thread


def shops():
    return [pod for pod in cluster.pods if pod.labels["app"] == "carts"]


def ask(number, method, path):
    """The name of the ready pod that was asked, with its answer; None without success."""
    ready = [pod for pod in shops() if pod.is_ready]
    body = ready and (pod := ready[number % len(ready)]).ask(method, path)
    return {"pod": pod.name, **json.loads(body)} if body else None


def add_item(cart):
    item = next(item_numbers)
    if ask(item, "POST", f"/carts/{cart}/{item}"):
        confirmed.append((cart, str(item)))


def take_stock(number):
    if turn := ask(number, "POST", "/stocktaking"):
        turns.append(turn)


def start_shop():
    return Pod(cluster, ("Deployment", "carts"), f"carts-{next(pod_numbers)}")


def replace_shop():
    pod = start_shop()
    until(f"{pod.name} is ready", lambda: pod.is_ready)
    shops()[0].delete()


def start_nodes(*numbers):
    nodes.update({number: Pod(cluster, ("StatefulSet", "store"), f"store-{number}") for number in numbers})
    until("all nodes are ready", lambda: all(pod.is_ready for pod in nodes.values()))


def stop_nodes(*numbers):
    list(ThreadPoolExecutor().map(lambda number: nodes.pop(number).delete(), numbers))


def passed(step):
    items, turn = len(confirmed), len(turns)
    until(f"work after {step}", lambda: len({cart for cart, _ in confirmed[items:]}) == CARTS and len(turns) > turn)
    print(f"{time.monotonic() - began:4.0f} s: {step}; {len(confirmed)} items, {len(turns)} turns, up to {shops()[-1].name}")


for _ in range(cluster.objects["Deployment", "carts"]["spec"]["replicas"]):
    start_shop()
workers = [repeat(add_item, 0.2, cart) for cart in range(CARTS)] + [repeat(take_stock, 0.2, number) for number in range(2)]
start_nodes(0, 1, 2)
passed("all pods at once")
workers.append(repeat(replace_shop, 15))

for ordinal in (2, 1, 0):
    old = nodes[ordinal]
    stop_nodes(ordinal)
    assert old.hook_code == 0, f"the hook of {old.name} has not seen that it can stop"
    start_nodes(ordinal)
passed("a roll-out")

if not is_ipv6:     # these steps use addresses in no other way
    start_nodes(3, 4, 5)
    passed("six nodes")
    decommission = "nodes decommission store-3 store-4 store-5 --at https://store:8081"
    assert nodes[0].execute(nodes[0].program + decommission.split()).wait(240) == 0
    stop_nodes(3, 4, 5)
    passed("three nodes again")

    stop_nodes(0, 1, 2)
    until("the client nodes are not ready", lambda: not any(pod.is_ready for pod in shops()))
    start_nodes(0, 1, 2)
    passed("zero and back")

    nodes.pop(0).delete(kills=True)
    shutil.rmtree("data-store-0")
    start_nodes(0)
    passed("a lost volume")

done.set()
for worker in workers:
    worker.join()

# A new pod must recover each cart from the journal.
for old in shops():
    old.delete(kills=True)
start_shop()
stored = [(cart, item) for cart in range(CARTS) for item in until(f"cart {cart}", lambda: ask(0, "GET", f"/carts/{cart}"))["items"]]
assert len(stored) == len(set(stored)), "an item is doubled"
assert not set(confirmed) - set(stored), f"confirmed items are lost: {set(confirmed) - set(stored)}"
for one, other in itertools.combinations(turns, 2):
    assert one["pod"] == other["pod"] or one["to"] < other["from"] or other["to"] < one["from"], f"two owners: {one}, {other}"
print(f"{len(confirmed)} confirmed items of {len(stored)} stored ones; {len({turn['pod'] for turn in turns})} pods have held the lease")
for pod in list(cluster.pods):
    pod.delete(kills=True)
shutil.rmtree(folder)
print("Failed: 0, Passed: 1, Total: 1")
