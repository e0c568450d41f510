"""Gives the manifests to a real API server on loopback, and returns them with its defaults."""
import json
import secrets
import subprocess
import time
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]


def run(command, **options):
    result = subprocess.run(command, shell=True, capture_output=True, text=True, **options)
    assert result.returncode == 0, f"{command}: {result.stderr}"
    return result.stdout


def until(goal, condition, limit=240):
    end = time.monotonic() + limit
    while not (result := condition()):
        assert time.monotonic() < end, f"not within {limit} s: {goal}"
        time.sleep(0.5)
    return result


def check_spread(kubectl, template):
    """Gives six pods to the scheduler, with more and more machines. The machines are only objects."""
    def create(kind, name, labels, **rest):
        metadata = {"name": name, "labels": labels}
        run(f"{kubectl} create -f -", input=json.dumps({"apiVersion": "v1", "kind": kind, "metadata": metadata, **rest}))

    def add_machine(name, *taints):
        capacity = {"cpu": "8", "memory": "32Gi", "pods": "110"}
        create("Node", name, {"kubernetes.io/hostname": name}, spec={"taints": taints}, status={"capacity": capacity})

    def has_placed(count):
        pods = json.loads(run(f"{kubectl} get pods -o json"))["items"]
        machines = [pod["spec"]["nodeName"] for pod in pods if "nodeName" in pod["spec"]]
        assert len(machines) == len(set(machines)), f"pods share a machine: {machines}"
        return len(machines) == count and all(pod["status"].get("conditions") for pod in pods)

    add_machine("a")
    add_machine("b")
    spec = {**template["spec"], "volumes": [*template["spec"]["volumes"], {"name": "data", "emptyDir": {}}]}
    for number in range(6):
        create("Pod", f"store-{number}", template["metadata"]["labels"], spec=spec)
    until("two pods on two machines", lambda: has_placed(2))
    add_machine("control", {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"})
    for name in "cdef":
        add_machine(name)
    until("six pods on six machines", lambda: has_placed(6))


def load():
    """All objects by kind and name. Those of cert-manager are only parsed, because the server lacks their definitions."""
    token = secrets.token_hex()
    Path("tokens.csv").write_text(f"{token},test,1,system:masters\n")
    run("openssl genrsa -out accounts.key 2048")
    servers = [subprocess.Popen(f"exec {command} >>servers.txt 2>&1", shell=True) for command in (
        "etcd",
        "kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 --advertise-address 10.78.0.1 --cert-dir api"
        " --token-auth-file tokens.csv --service-account-key-file accounts.key --service-account-signing-key-file accounts.key"
        " --disable-admission-plugins ServiceAccount,TaintNodesByCondition"
        " --service-account-issuer https://127.0.0.1 --service-cluster-ip-range 10.79.0.0/24")]
    for words in ("set-cluster test --server https://127.0.0.1:6443 --certificate-authority api/apiserver.crt",
                  f"set-credentials test --token {token}", "set-context test --cluster test --user test", "use-context test"):
        run(f"kubectl --kubeconfig kubeconfig config {words}")
    kubectl = "kubectl --kubeconfig kubeconfig --cache-dir cache --warnings-as-errors -n shop"
    until("the API server", lambda: subprocess.run(f"{kubectl} get --raw /readyz", shell=True, capture_output=True).returncode == 0)
    run(f"{kubectl} create namespace shop && {kubectl} label namespace shop pod-security.kubernetes.io/warn=restricted")
    folder = REPOSITORY / "config/kubernetes"
    files = " ".join(f"-f '{file}'" for file in folder.glob("*.yaml") if file.name != "certificates.yaml")
    objects = json.loads(run(f"{kubectl} apply --validate=strict -o json {files}"))["items"]
    parsed = run(f"{kubectl} label --local -f '{folder}/certificates.yaml' parsed=yes -o json")
    objects += json.loads("[" + parsed.replace("\n}\n{", "},{") + "]")
    scheduler = "exec kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0 >>servers.txt 2>&1"
    servers.append(subprocess.Popen(scheduler, shell=True))
    check_spread(kubectl, next(each for each in objects if each["kind"] == "StatefulSet")["spec"]["template"])
    for server in servers:
        server.kill()
    return {(each["kind"], each["metadata"]["name"]): each for each in objects}
