"""machine.py STATE COMMAND...: sets the namespaces of 'lab' up, starts Kubernetes in them, and runs the command."""
import json
import os
import resource
import secrets
import shutil
import subprocess
import sys
import time
from pathlib import Path

import images

ADDRESS, PODS, SERVICES = "10.88.0.1", "10.88.0.0/16", "10.96.0.0/16"
VOLUMES = 120
# A kubelet insists on these settings of the whole kernel. It gets files that only pretend to be them.
KERNEL_SETTINGS = {
    "kernel/keys/root_maxbytes": 25_000_000, "kernel/keys/root_maxkeys": 1_000_000, "kernel/panic": 10, "kernel/panic_on_oops": 1,
    "vm/overcommit_memory": 1, "vm/panic_on_oom": 0,
}
STATE, COMMAND = Path(sys.argv[1]), sys.argv[2:]
MACHINE, LOGS, OWN = STATE / "machine", STATE / "logs", Path("/run/lab")
DEBIAN = Path(os.environ["DEBIAN_FILES"])
OOM_SCORE = int(Path("/proc/self/oom_score_adj").read_text())


def run(line, **options):
    subprocess.run(line, shell=True, check=True, capture_output=True, text=True, **options)


def write(name, content):
    file = OWN / name
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(content if isinstance(content, str) else json.dumps(content))
    return file


def start(program, options):
    with open(LOGS / f"{program}.log", "w") as log:
        subprocess.Popen([program, *options.split()], cwd=OWN, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)


def wait_for(line):
    end = time.monotonic() + 240
    while subprocess.run(line, shell=True, capture_output=True).returncode:
        if time.monotonic() > end:
            raise TimeoutError(f"'{line}' keeps failing: see {LOGS}")
        time.sleep(0.5)


def hide_the_host():
    for folder in MACHINE, LOGS:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
    run("mount -t tmpfs none /run")
    if not any(path.is_relative_to("/tmp") for path in (STATE, DEBIAN, Path.cwd())):
        run("mount -t tmpfs none /tmp")
    for folder in "lib", "log":
        run(f"mkdir {MACHINE / folder} && mount --bind {MACHINE / folder} /var/{folder}")
    run(f"mount --bind {write('resolv.conf', f'nameserver {ADDRESS}')} /etc/resolv.conf")
    run("[ ! -e /dev/kmsg ] || mount --bind /dev/null /dev/kmsg")

    run("umount --recursive /sys && mount -t sysfs -o ro none /sys && mount -t tmpfs none /sys/fs/cgroup")
    for _, controllers, _ in (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().split()):
        if controllers:
            folder, options = f"/sys/fs/cgroup/{controllers.removeprefix('name=')}", controllers.replace("name=", "none,name=")
            run(f"mkdir {folder} && mount -t cgroup -o {options} none {folder}")
    run("mount --bind /proc/sys /proc/sys && mount --bind /proc/sys/net /proc/sys/net && mount -o remount,bind,ro /proc/sys")
    for name, value in KERNEL_SETTINGS.items():
        run(f"mount --bind {write(name, str(value))} /proc/sys/{name}")
    run("mount --make-rshared /")       # unshare has cut these mounts off from the host's


def make_the_network():
    run("hostname lab && ip link set lo up && ip link add pods address 02:00:00:00:00:01 up type bridge")
    run(f"ip address add {ADDRESS}/16 dev pods && ip route add {SERVICES} dev pods")
    for switch in "ipv4/ip_forward", "bridge/bridge-nf-call-iptables":
        Path("/proc/sys/net", switch).write_text("1")
    libraries = DEBIAN / "usr/lib/x86_64-linux-gnu"
    for name in (tool + verb for tool in ("iptables", "ip6tables") for verb in ("", "-save", "-restore")):
        variables = f"LD_LIBRARY_PATH={libraries} XTABLES_LIBDIR={libraries}/xtables"
        write(f"bin/{name}", f'#!/bin/sh\n{variables} exec {DEBIAN}/usr/sbin/xtables-nft-multi {name} "$@"\n').chmod(0o755)
    addresses = {"type": "host-local", "subnet": PODS, "routes": [{"dst": SERVICES}]}
    bridge = {"type": "bridge", "bridge": "pods", "isGateway": True, "hairpinMode": True, "ipam": addresses}
    write("cni/pods.conflist", {"cniVersion": "1.0.0", "name": "pods", "plugins": [bridge]})


def start_the_control_plane():
    token = secrets.token_hex()
    write("users.csv", f"{token},admin,admin,system:masters\n")
    run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=lab -keyout key.pem -out certificate.pem"
        f" -addext subjectAltName=IP:{ADDRESS},IP:10.96.0.1,IP:127.0.0.1", cwd=OWN)
    write("kubeconfig", {
        "apiVersion": "v1", "kind": "Config", "current-context": "lab",
        "clusters": [{"name": "lab", "cluster": {"server": f"https://{ADDRESS}:6443", "certificate-authority": f"{OWN}/certificate.pem"}}],
        "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "admin"}}],
        "users": [{"name": "admin", "user": {"token": token}}],
    }).chmod(0o600)
    start("etcd", "--data-dir etcd")
    start("kube-apiserver", f"""
        --etcd-servers http://127.0.0.1:2379 --advertise-address {ADDRESS} --service-cluster-ip-range {SERVICES} --authorization-mode RBAC
        --tls-cert-file certificate.pem --tls-private-key-file key.pem --token-auth-file users.csv --enable-priority-and-fairness=false
        --service-account-issuer https://lab.invalid --service-account-key-file key.pem --service-account-signing-key-file key.pem
        --kubelet-preferred-address-types InternalIP""")
    wait_for("kubectl get --raw /readyz")
    shared = "--kubeconfig kubeconfig --leader-elect=false --secure-port 0"
    start("kube-scheduler", shared)
    start("kube-controller-manager", f"""{shared} --root-ca-file certificate.pem --service-account-private-key-file key.pem
        --node-monitor-grace-period 1h --flex-volume-plugin-dir {OWN}/flex""")


def start_the_runtime():
    write("registry.yml", {
        "version": "0.1", "http": {"addr": "127.0.0.1:5000"}, "storage": {"filesystem": {"rootdirectory": str(STATE / "registry")}}})
    start("docker-registry", "serve registry.yml")
    write("containerd.toml", f"""
        version = 2
        disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
        [plugins."io.containerd.grpc.v1.cri"]
        sandbox_image = "{images.PAUSE}"
        disable_apparmor = true
        restrict_oom_score_adj = true
        cni = {{ conf_dir = "{OWN}/cni", bin_dir = "{DEBIAN}/usr/lib/cni" }}
        """)
    start("containerd", "--config containerd.toml")


def start_the_machine():
    write("kubelet.json", {
        "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
        "address": ADDRESS, "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local", "resolvConf": "",
        "authentication": {"x509": {}, "anonymous": {"enabled": True}, "webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"}, "volumePluginDir": f"{OWN}/flex",
        "failSwapOn": False, "oomScoreAdj": OOM_SCORE, "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        "imageGCHighThresholdPercent": 100, "evictionHard": {"nodefs.available": "1%"},
    })
    start("kubelet", f"""--kubeconfig kubeconfig --config kubelet.json --node-ip {ADDRESS}
        --node-labels topology.kubernetes.io/region=eu,topology.kubernetes.io/zone=eu-1a""")
    start("kube-proxy", f"--kubeconfig kubeconfig --cluster-cidr {PODS} --conntrack-max-per-core 0 --oom-score-adj {OOM_SCORE}")
    # As in a usual cluster, an answer may be 30 s old. It asks no other server.
    write("Corefile", f""".:53 {{
          bind {ADDRESS}
          cache 30
          kubernetes cluster.local in-addr.arpa {{
            kubeconfig {OWN}/kubeconfig lab
            ttl 30
          }}
        }}""")
    start("coredns", "-conf Corefile")


def add_volumes():
    default = {"storageclass.kubernetes.io/is-default-class": "true"}
    items = [{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "folders", "annotations": default},
              "provisioner": "kubernetes.io/no-provisioner"}]
    anywhere = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}
    for folder in (MACHINE / f"volumes/folder-{number}" for number in range(VOLUMES)):
        (folder / "lost+found").mkdir(parents=True)
        items.append({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": folder.name}, "spec": {
            "storageClassName": "folders", "capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce", "ReadWriteMany"],
            "local": {"path": str(folder)}, "nodeAffinity": anywhere}})
    run("kubectl create --validate=false -f -", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))


os.environ.update(
    PATH=f"{OWN}/bin:{os.environ['PATH']}", KUBECONFIG=f"{OWN}/kubeconfig", KUBECACHEDIR=f"{OWN}/cache", HELM_CACHE_HOME=f"{OWN}/cache",
    ContainerBaseImage=images.BASE, DOTNET_CONTAINER_INSECURE_REGISTRIES=images.REGISTRY, NuGetAudit="false",
    MSBUILDDISABLENODEREUSE="1", UseSharedCompilation="false", DOTNET_CLI_TELEMETRY_OPTOUT="1", AWS_EC2_METADATA_DISABLED="true")
try:
    hide_the_host()
    make_the_network()
    start_the_runtime()
    start_the_control_plane()
    images.push_base(DEBIAN)
    start_the_machine()
    add_volumes()
    wait_for("kubectl wait --for condition=Ready node/lab && kubectl get serviceaccount default")
except (OSError, subprocess.CalledProcessError) as failure:
    print(f"not run: Kubernetes did not start: {failure} {getattr(failure, 'stderr', '')}", file=sys.stderr)
    sys.exit(3)
os.execvp(COMMAND[0], COMMAND)
