"""Runs pods as processes in network namespaces, with the volumes, user, probes and hooks of their manifests."""
import http.client
import itertools
import os
import secrets
import shlex
import signal
import ssl
import subprocess
import threading
import time
from pathlib import Path

from manifests import REPOSITORY, run

IMAGES = {"actors-node": "src/Actors.Node", "actors-carts": "docs/samples/Actors.Carts"}
UNVERIFIED = ssl._create_unverified_context()       # like the probes of a kubelet


class Cluster:
    """The network, the DNS server and the secrets."""

    def __init__(self, objects, is_ipv6):
        self.prefix, self.mask = ("fd00:78::", "64 nodad") if is_ipv6 else ("10.78.0.", "24")
        self.objects, self.pods, self.failures = objects, [], []
        self.numbers, self.lock = itertools.count(2), threading.Lock()
        run("mount -t tmpfs none /run && ip link add hub address 02:00:00:00:00:01 up type bridge")
        run(f"ip addr add {self.prefix}1/{self.mask} dev hub")
        Path("hosts").touch()
        Path("resolv.conf").write_text(f"nameserver {self.prefix}1\nsearch shop.svc\n")
        self.dns = subprocess.Popen(
            f"exec dnsmasq -k -C /dev/null -u root --no-resolv --no-hosts --local=/#/ --addn-hosts={os.getcwd()}/hosts", shell=True)
        key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90"
        run(f"openssl req -x509 {key} -subj /CN=authority -keyout ca.key -out ca.crt")
        for spec in (each["spec"] for (kind, _), each in objects.items() if kind == "Certificate" and "dnsNames" in each["spec"]):
            secret, names = spec["secretName"], ",".join(f"DNS:{name}" for name in spec["dnsNames"])
            run(f"mkdir {secret} && cp ca.crt {secret} && openssl req -x509 {key} -CA ca.crt -CAkey ca.key -subj /CN={secret}"
                f" -addext 'subjectAltName={names}' -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth"
                f" -keyout {secret}/tls.key -out {secret}/tls.crt")
        run(f"mkdir store-token && echo {secrets.token_hex()} >store-token/token")

    def publish(self):
        with self.lock:
            Path("hosts").write_text("".join(
                f"{pod.ip} {name}.shop.svc\n" for (kind, name), service in self.objects.items() if kind == "Service" for pod in self.pods
                if service["spec"]["selector"] == pod.labels and (pod.is_ready or service["spec"].get("publishNotReadyAddresses"))))
            self.dns.send_signal(signal.SIGHUP)


class Pod:
    """Each pod has a new address. A volume of a claim stays with the pod's name."""

    def __init__(self, cluster, workload, name):
        template = cluster.objects[workload]["spec"]["template"]
        self.cluster, self.name, self.labels, self.spec = cluster, name, template["metadata"]["labels"], template["spec"]
        self.container, self.is_ready, self.is_stopping = self.spec["containers"][0], False, False
        number = next(cluster.numbers)
        self.ip, self.net = f"{cluster.prefix}{number}", f"pod{number}"
        run(f"ip netns add {self.net} && ip link add {self.net} up master hub type veth peer name eth0 netns {self.net}")
        run(f"ip -n {self.net} -batch -", input=f"addr add {self.ip}/{cluster.mask} dev eth0\nlink set eth0 up\nlink set lo up\n")
        self.project = REPOSITORY / IMAGES[self.container["image"].split(":")[0]]
        self.program = ["dotnet", f"/mnt/app/{self.project.name}.dll"]
        self.mounts = [(self.volume(mount["name"]), mount) for mount in self.container["volumeMounts"]]
        self.process = self.execute(self.program + self.container["args"])
        cluster.pods.append(self)
        threading.Thread(target=self.watch, daemon=True).start()

    def volume(self, name):
        folder = Path(f"{name}-{self.name}")
        folder.mkdir(exist_ok=True)
        volume = next((each for each in self.spec["volumes"] if each["name"] == name), {})
        if "configMap" in volume:
            for file, text in self.cluster.objects["ConfigMap", volume["configMap"]["name"]]["data"].items():
                (folder / file).write_text(text)
        for source in volume.get("projected", {}).get("sources", []):
            run(f"cp {source['secret']['name']}/* {folder}")
        run(f"chown -R {self.spec['securityContext']['runAsUser']} {folder}")
        return folder

    def execute(self, command):
        fields = {"metadata.name": self.name, "status.podIP": self.ip}
        env = {each["name"]: each.get("value") or fields[each["valueFrom"]["fieldRef"]["fieldPath"]] for each in self.container["env"]}
        memory, user = self.container["resources"]["limits"]["memory"], self.spec["securityContext"]["runAsUser"]
        env["DOTNET_GCHeapHardLimit"] = hex((int(memory[:-2]) << {"Mi": 20, "Gi": 30}[memory[-2:]]) * 3 // 4)     # as in a container
        steps = ["mount --bind resolv.conf /etc/resolv.conf", "mount -t tmpfs -o mode=755 none /mnt",
                 f"mount -m --bind -r '{self.project}/bin/Debug/net10.0' /mnt/app"]
        steps += [f"mount -m --bind {'-r' if mount.get('readOnly') else ''} {folder} {mount['mountPath']}" for folder, mount in self.mounts]
        steps += ["mount -o remount,bind,ro /", "cd /", f"exec setpriv --reuid {user} --regid {user} --clear-groups {shlex.join(command)}"]
        with open(f"{self.name}.log", "a") as log:
            return subprocess.Popen(["ip", "netns", "exec", self.net, "sh", "-ec", "\n".join(steps)], stdin=subprocess.DEVNULL,
                                    stdout=log, stderr=log, env={**env, "PATH": os.environ["PATH"], "HOME": "/home/app"})

    def ask(self, method, path, port=8080, scheme="HTTP", timeout=25):
        """The body of a 200, or None."""
        connection = (http.client.HTTPSConnection(self.ip, port, timeout=timeout, context=UNVERIFIED) if scheme == "HTTPS"
                      else http.client.HTTPConnection(self.ip, port, timeout=timeout))
        try:
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.read() if answer.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def results(self, name):
        """Yields True for each success of a probe, and False when its failures have reached the threshold."""
        probe, failures = self.container[name], 0
        while not self.is_stopping:
            failures = 0 if self.ask("GET", **probe["httpGet"], timeout=probe["timeoutSeconds"]) else failures + 1
            if self.process.poll() is not None:
                failures = probe["failureThreshold"]
            if not self.is_stopping and not 0 < failures < probe["failureThreshold"]:
                yield failures == 0
            time.sleep(probe["periodSeconds"])

    def watch(self):
        self.cluster.publish()
        has_started = next(self.results("startupProbe"), True)
        threading.Thread(target=self.follow_readiness, daemon=True).start()
        if not has_started or not all(self.results("livenessProbe")):
            self.cluster.failures.append(f"{self.name} has ended, or would be restarted")

    def follow_readiness(self):
        for is_ready in self.results("readinessProbe"):
            if is_ready != self.is_ready:
                self.is_ready = is_ready
                self.cluster.publish()

    def delete(self, kills=False):
        self.is_stopping, self.is_ready = True, False
        end = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
        if "lifecycle" in self.container and not kills:
            self.hook_code = self.execute(self.container["lifecycle"]["preStop"]["exec"]["command"]).wait()
        self.process.send_signal(signal.SIGKILL if kills else signal.SIGTERM)
        self.process.wait(end - time.monotonic())
        self.cluster.pods.remove(self)
        self.cluster.publish()
        run(f"ip link del {self.net}")
