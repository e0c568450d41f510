"""scenarios.py [NAME...]: runs in the lab. README.md says what each scenario shows."""
import base64
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.error
import urllib.request
from pathlib import Path

import images
from build import FRONT_END, OWN_CACHE, RELEASE, RELEASED_TOOL, REPOSITORY, SHOP, TOOL, dotnet
from cluster import DONE, IMAGE, Load, Release, call, is_ready, run, say, until

NEXT, MISSPELT = f"{images.REGISTRY}/shop:2", f"{images.REGISTRY}/shop:misspelt"
WEB, PLAIN, RELEASED = f"{images.REGISTRY}/web:1", f"{images.REGISTRY}/node:1", f"{images.REGISTRY}/node:released"
HOST = "10.88.0.1"


def publish():
    publish_container = ["publish", "-v:q", "--no-restore", "-t:PublishContainer"]
    dotnet(*publish_container, "My.Shop.csproj", f"-p:ContainerImage={IMAGE}", cwd=SHOP, **OWN_CACHE)
    dotnet(*publish_container, "-r", "linux-x64", f"-p:ContainerRegistry={images.REGISTRY}", "-p:ContainerRepository=web",
           "-p:ContainerImageTag=1", cwd=FRONT_END, **OWN_CACHE)
    images.push(NEXT, IMAGE, variables=["RELEASE=2"])
    images.push(MISSPELT, IMAGE, variables=["Actors__Memmory=200 MiB"])
    for image, tool in (PLAIN, TOOL), (RELEASED, RELEASED_TOOL):
        with tempfile.TemporaryDirectory() as root:
            shutil.copytree(tool, f"{root}/app")
            command = Path(root, "usr/local/bin/actors")
            command.parent.mkdir(parents=True)
            command.write_text('#!/bin/sh\nexec dotnet /app/Actors.Node.dll "$@"\n')
            command.chmod(0o755)
            images.push(image, images.BASE, root, entrypoint=["actors"])


def secret(release, suffix, key):
    return base64.b64decode(release.get("secret", f"{release.name}-{suffix}")["data"][key]).decode()


def https(release, url, token="", method="GET"):
    """Trusts the cluster's authority, and checks the name unless the host is an address."""
    trust = ssl.create_default_context(cadata=secret(release, "tls", "ca.crt"))
    trust.check_hostname = "localhost" in url
    request = urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"}, method=method)
    try:
        with urllib.request.urlopen(request, context=trust, timeout=30) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()


def require_dashboard(release):
    line = ["kubectl", "-n", release.namespace, "port-forward", f"service/{release.name}", "8081"]
    with subprocess.Popen(line, stdout=subprocess.PIPE, text=True) as forward:
        try:
            assert "Forwarding" in forward.stdout.readline()
            status, page = https(release, "https://localhost:8081/")
            assert status == 200 and "<html" in page.lower(), page
            status, document = https(release, "https://localhost:8081/v1/status", secret(release, "token", "token"))
            assert status == 200 and "[::]" not in document, document
        finally:
            forward.kill()


def upgrade():
    shop = Release("upgrade", frontEnd={"image": WEB, "resources": {"requests": {"cpu": "50m"}}}).install()
    say("installed")
    assert {name: node["zone"] for name, node in shop.nodes().items()} == {f"shop-{n}": "eu/eu-1a" for n in range(3)}
    require_dashboard(shop)
    for host in "shop", "shop.upgrade", "shop.upgrade.svc.cluster.local", "shop-1.shop-peers.upgrade.svc":
        shop.actors("status", "--at", f"https://{host}:8081")
    metrics = secret(shop, "tokens", "metrics")
    assert "actors_cluster_survives" in https(shop, f"https://{shop.address()}:8081/metrics", metrics)[1]
    assert https(shop, f"https://{shop.address()}:8081/v1/decommissions/shop-2", metrics, "DELETE")[0] == 403

    identity, load = shop.identity(), Load(shop.address(), shop.address("-front-end"))
    load.advances()
    shop.values["frontEnd"]["env"] = [{"name": "RELEASE", "value": "2"}]
    print(shop.upgrade(image=NEXT), end="")
    shop.kubectl("rollout", "status", "deployment/shop-front-end")
    load.stop().require_no_failure()
    load.require_all_in(shop.address("-front-end"))
    assert shop.images() == [NEXT] * 3 and shop.identity() == identity

    assert "set cluster=shop" in shop.refusal_of("cluster=other")
    assert "set disk.size=20Gi," in shop.refusal_of("disk.size=30Gi")
    assert len(shop.get("jobs")["items"]) == 1


def outage():
    shop = Release("outage").install()
    load, folder = Load(shop.address()), shop.folder_of("data-shop-0")
    os.rename(folder, f"{folder}.away")
    shop.kubectl("delete", "pod", "shop-0")
    others = {name: uid for name, uid in shop.uids().items() if name != "shop-0"}
    shop.begin_upgrade(image=NEXT)
    print(shop.job_says("waits for shop-0 to serve"), end="")
    shop.kubectl("delete", "pod", "-l", "app=shop-roll-out")
    shop.job_says("waits for shop-0 to serve")
    for _ in range(5):
        load.advances()
    assert others.items() <= shop.uids().items(), "the roll-out has stopped a needed node"

    os.rename(f"{folder}.away", folder)
    shop.kubectl("delete", "pod", "shop-0")       # the kubelet's next attempt to mount may be minutes away
    shop.job_says("replaces shop-2")
    print(shop.upgrade(podAnnotations={"restart": "1"}), end="")     # another job takes over in the middle
    load.stop().require_no_failure()
    load.require_all_in(shop.address())
    assert shop.images() == [NEXT] * 3


def rollback():
    shop = Release("rollback").install()
    load, before = Load(shop.address()), shop.uids()
    shop.begin_upgrade(image=MISSPELT)
    shop.job_says("waits for shop-2 to serve: it does not run (CrashLoopBackOff)")
    ended = until("an exit code", lambda: shop.pods()["shop-2"]["status"]["containerStatuses"][0]["lastState"].get("terminated"))
    print(ended["message"], end="")
    assert ended["exitCode"] == 1 and ended["message"].endswith("\nactors.memmory is not a setting; did you mean memory?\n"), ended
    load.advances()
    load.require_no_failure()
    assert [shop.uids()[name] for name in ("shop-0", "shop-1")] == [before["shop-0"], before["shop-1"]]

    shop.kubectl("delete", "pod", "shop-0", "shop-1")
    until("all pods have the bad image", lambda: shop.images() == [MISSPELT] * 3)
    shop.helm("rollback", "--wait", "--wait-for-jobs", "--timeout", "5m")
    print(shop.job_says(DONE), end="")
    load.advances()
    say("rolled back")

    # These nodes run, but find no other. All old ones must end first, because a node also tries the addresses that it knows.
    load.stop()
    shop.helm("uninstall", "--wait")
    until("no pods", lambda: not shop.pods())
    shop.values.update(image=IMAGE, settings='seeds = ["nowhere:4051"]')
    shop.helm("install")
    until("three running pods", lambda: sum(pod["status"]["containerStatuses"][0].get("started", False)
                                            for pod in shop.pods().values() if "containerStatuses" in pod["status"]) == 3)
    assert not shop.ready()
    print(shop.upgrade(settings=""), end="")
    load.require_all_in(shop.address())


def resize():
    shop = Release("resize").install()
    load = Load(shop.address())
    shop.upgrade(nodes=5)
    until("copies on the new nodes", lambda: all(node["groups"] for node in shop.nodes().values()), pause=5)
    five = shop.uids()
    print(log := shop.upgrade(nodes=3), end="")
    assert "keeps 5 nodes" in log and shop.uids() == five and len(five) == len(shop.nodes()) == 5

    shop.begin_upgrade(shrinkFrom=5)
    shop.job_says("decommissions shop-3, shop-4")
    shop.kubectl("delete", "pod", "-l", "app=shop-roll-out")
    print(shop.job_says(DONE), end="")
    assert sorted(shop.nodes()) == shop.ready() == sorted(shop.pods()) == ["shop-0", "shop-1", "shop-2"]
    assert len(shop.get("pvc")["items"]) == 3
    say("has shrunk")

    shop.upgrade(nodes=4, shrinkFrom=0)
    assert sorted(shop.nodes()) == shop.ready() == ["shop-0", "shop-1", "shop-2", "shop-3"]
    load.stop().require_no_failure()
    load.require_all_in(shop.address())


def loss():
    shop = Release("loss", nodes=4).install()
    identity, load = shop.identity(), Load(shop.address())
    load.advances()
    shop.kubectl("delete", "pvc", "data-shop-1", "--wait=false")
    shop.kubectl("delete", "pod", "shop-1")
    until("the pod with an empty volume", lambda: len(shop.ready()) == 4)
    load.advances()
    load.require_no_failure()
    shop.actors("verify", "--all")
    say("a lost volume is replaced")

    shop.kubectl("delete", "pods", "-l", "app=shop", "--grace-period=1")
    first = until("a ready pod", lambda: next(filter(is_ready, shop.pods().values()), None), pause=0.2)
    began = time.monotonic()
    assert call(first["status"]["podIP"], "PUT", "/carts/first/x")[0] == 200
    say(f"the first ready pod has answered after {time.monotonic() - began:.1f} s")
    load.stop()

    shop.helm("uninstall", "--wait")
    until("no pods", lambda: not shop.pods())
    shop.values["nodes"] = 3      # the team has forgotten that there were four
    load.require_all_in(shop.install().address())
    assert len(shop.ready()) == 4 and shop.identity() == identity

    shop.helm("uninstall", "--wait")
    shop.kubectl("delete", "pvc", "--all")
    shop.helm("install")
    print(shop.job_says(f"no node of cluster {identity['id']}").splitlines()[-1])
    assert not shop.ready()


def start_s3(folder):
    keys = {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "only-for-tests", "AWS_REGION": "us-east-1"}
    user = {"name": "tester", "credentials": [{"accessKey": "tester", "secretKey": "only-for-tests"}], "actions": ["Admin"]}
    Path(folder, "users.json").write_text(json.dumps({"identities": [user]}))
    options = f"""-ip={HOST} -ip.bind={HOST} -dir=. -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=64 -volume.max=32
        -volume.minFreeSpace=0 -s3 -s3.config=users.json -s3.port.iceberg=0 -s3.localSocket=s3.sock -filer.localSocket=filer.sock"""
    server = subprocess.Popen(["weed", "server", *options.split()], cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    until("the bucket", lambda: call(HOST, "POST", "/buckets/backups/", port=8888)[0] in (200, 201, 409))
    return server, [f"--from-literal={name}={value}" for name, value in keys.items()]


def back_up(shop):
    load = Load(shop.address()).stop()
    shop.actors("backup", "--all")
    return load, secret(shop, "backup-key", "backup.key")


def restore():
    with tempfile.TemporaryDirectory() as folder:
        server, keys = start_s3(folder)
        access = {"endpoint": f"insecure-http://{HOST}:8333", "credentials": "s3"}
        shop = Release("s3", backup={"s3": "s3://backups/shop", **access})
        shop.kubectl("create", "secret", "generic", "s3", *keys)
        load, key = back_up(shop.install())
        shop.remove()

        copy = Release("restored", backup={"volume": {"size": "1Gi"}, **access}, restore={"s3": "s3://backups/shop"})
        copy.kubectl("create", "secret", "generic", "s3", *keys)
        copy.helm("install")
        copy.job_says("the secret shop-backup-key is missing")
        copy.kubectl("create", "secret", "generic", "shop-backup-key", f"--from-literal=backup.key={key}")
        copy.job_says(DONE)
        load.require_all_in(copy.address())
        assert copy.identity()["id"] != shop.identity()["id"]
        copy.actors("backup", "--all")
        server.kill()

    # Now the copy loses its disks, and returns from its volume of backups.
    copy.helm("uninstall", "--wait")
    copy.kubectl("delete", "pvc", "-l", "app=shop")
    copy.kubectl("delete", "configmap", "shop-cluster")
    copy.values.update(backup={"volume": {"size": "1Gi"}}, restore={"claim": "shop-backups"})
    load.require_all_in(copy.install().address())


class KeyLoad(Load):
    """The same for plain nodes."""

    def __init__(self, release):
        self.token = secret(release, "token", "token")
        self.trust = ssl.create_default_context(cadata=secret(release, "tls", "ca.crt"))
        self.trust.check_hostname = False
        super().__init__(release.address())

    def send(self, address, method, path):
        request = urllib.request.Request(f"https://{address}:8081/v1/groups/default/{path}", b"x" if method == "PUT" else None,
                                         {"Authorization": f"Bearer {self.token}"}, method=method)
        try:
            with urllib.request.urlopen(request, context=self.trust, timeout=30):
                return 200
        except OSError as failure:
            return str(failure)

    def put(self, address, cart, item):
        return self.send(address, "PUT", f"keys/{cart}-{item}")

    def items_of(self, address, cart):
        return [item for item in self.confirmed[cart] if self.send(address, "GET", f"keys/{cart}-{item}") == 200]


def rendered():
    store = Release("rendered", "store", image=PLAIN, application=False, zoneFromLabels=False)

    def apply(**values):
        store.values.update(values)
        objects = store.kubectl("label", "--local", "-f", "-", "tracked=yes", "-o", "json", input=store.helm("template"))
        store.kubectl("apply", "--validate=strict", "--prune", "-l", "tracked=yes", "-f", "-", input=objects)

    apply()
    store.job_says(DONE)
    identity, load = store.identity(), KeyLoad(store)
    require_dashboard(store)
    store.kubectl("scale", "statefulset/store", "--replicas=4")
    until("four pods", lambda: len(store.ready()) == 4)
    apply(settings="memmory = 200 MiB")
    store.job_says("waits for store-3 to serve: it does not run")
    assert "memmory" not in store.pods()["store-0"]["metadata"]["annotations"]["actors/settings"], "a restart would end an old pod"
    apply(settings="")
    print(store.job_says(DONE), end="")
    assert len(store.ready()) == 4 and store.identity() == identity
    load.stop().require_no_failure()
    load.require_all_in(store.address())


def apply_manifests(release, text, image, replicas):
    """Changes only the image, the size, and what one small machine needs."""
    text = text.replace("replicas: 3", f"replicas: {replicas}").replace("cpu: 500m", "cpu: 50m")
    text = re.sub(r"actors-node:[\d.]+", image, text).replace("topologyKey: kubernetes.io/hostname", "topologyKey: none")
    release.kubectl("apply", "--validate=strict", "-f", "-", input=text)
    release.kubectl("rollout", "status", "statefulset/store", "--timeout=5m")


def with_secrets_by_hand(namespace, **values):
    """The certificate has the names and usages that cert-manager gets from the release's certificates.yaml."""
    store = Release(namespace, "store", **values)
    with tempfile.TemporaryDirectory() as folder:
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90".split()
        run(*request, "-subj", "/CN=store authority", "-keyout", "ca.key", "-out", "ca.crt", cwd=folder)
        extensions = ("subjectAltName=DNS:*.store-peers,DNS:store-peers,DNS:store,DNS:localhost", "basicConstraints=CA:FALSE",
                      "extendedKeyUsage=serverAuth,clientAuth")
        run(*request, "-subj", "/CN=store", "-CA", "ca.crt", "-CAkey", "ca.key", "-keyout", "tls.key", "-out", "tls.crt",
            *(word for each in extensions for word in ("-addext", each)), cwd=folder)
        store.kubectl("create", "secret", "generic", "store-tls", "--from-file=tls.crt,tls.key,ca.crt", cwd=folder)
    store.kubectl("create", "secret", "generic", "store-token", f"--from-literal=token={os.urandom(24).hex()}")
    return store


def move():
    store = with_secrets_by_hand("move", image=PLAIN, application=False, cluster="shop", nodes=5)
    apply_manifests(store, run("git", "show", f"{RELEASE}:config/kubernetes/nodes.yaml", cwd=REPOSITORY), RELEASED, replicas=5)
    load, tls = KeyLoad(store), store.get("secret", "store-tls")["data"]
    old_id = json.loads(store.actors("nodes", "--json", "--at", "https://store:8081"))["clusterId"]
    load.advances()
    store.kubectl("patch", "statefulset", "store", "-p", '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}')
    store.install("--take-ownership", "--force-conflicts")
    print(store.job_log(), end="")
    assert "scales" not in store.job_log() and store.images() == [PLAIN] * 5
    assert (store.identity()["id"], store.identity()["store-tls"]) == (old_id, tls)
    store.actors("status", "--at", "https://store.move.svc:8081")
    assert "scales" not in store.upgrade(podAnnotations={"restart": "1"}) and len(store.nodes()) == 5
    load.stop().require_all_in(store.address())


def spread():
    """The real scheduler places the chart's pods on machines that are only objects."""
    shop = Release("spread", onePodPerMachine=True, nodeSelector={"only": "object"}, tolerations=[{"operator": "Exists"}])
    zones = dict(zip("uvwxyz", "aaaabc"))
    for name, zone in zones.items():
        labels = {"only": "object", "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone}
        machine = {"metadata": {"name": name, "labels": labels}, "status": {"capacity": {"cpu": "8", "memory": "32Gi", "pods": "110"}}}
        run("kubectl", "create", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "Node", **machine}))
    shop.helm("install")

    def machines_of(replicas, placed):
        shop.kubectl("scale", "statefulset/shop", f"--replicas={replicas}")
        until("the scheduler", lambda: sum("nodeName" in pod["spec"] for pod in shop.pods().values()) == placed)
        return [pod["spec"]["nodeName"] for pod in shop.pods().values() if "nodeName" in pod["spec"]]

    assert sorted(zones[machine] for machine in machines_of(replicas=3, placed=3)) == ["a", "b", "c"]
    assert sorted(machines_of(replicas=7, placed=6)) == sorted(zones)
    until("a pod without a machine", lambda: "anti-affinity" in json.dumps([pod["status"] for pod in shop.pods().values()]))


SCENARIOS = {each.__name__: each for each in (publish, upgrade, outage, rollback, resize, loss, restore, rendered, move, spread)}


def main(names):
    failed = []
    for name in names:
        say(f"== {name}")
        try:
            SCENARIOS[name]()
        except Exception:
            failed.append(name)
            traceback.print_exc()
            for release in Release.all:
                release.describe()
        while Load.all:
            Load.all.pop().stopped.set()
        while Release.all:
            Release.all.pop().remove()
        run("kubectl", "delete", "nodes", "-l", "only=object")
    say(f"Failed: {len(failed)}, Passed: {len(names) - len(failed)}, Total: {len(names)} {' '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    if unknown := set(sys.argv[1:]) - set(SCENARIOS):
        sys.exit(f"there is no scenario {', '.join(unknown)}; choose from: {' '.join(SCENARIOS)}")
    sys.exit(main(sys.argv[1:] or list(SCENARIOS)))
