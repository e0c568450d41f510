"""Starts the edges, nginx and HAProxy for one test. All of them listen at port 80, each at an address of its own."""
import http.client, json, os, shlex, shutil, socket, subprocess, tempfile, time
from pathlib import Path

ACTORS = shlex.split(os.environ["ACTORS"])
HERE = Path(__file__).parent
BALANCER = "127.0.4.1"


def call(method, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", 8081, timeout=60)
    try:
        connection.request(method, path, body)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


class Servers:
    """The front is 'direct', or the mode of HAProxy: 'http' or 'tcp'. The methods that start a side return its addresses."""

    def __init__(self, test, front):
        self.test, self.front, self.processes, self.is_cdn = test, front, [], False
        self.folder = Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.site = (HERE / "site.conf").read_text()
        self.trust = {
            "direct": "",
            "http": f'trusted-proxies = ["{BALANCER}"], trusted-headers = [X-Forwarded-For, X-Forwarded-Proto]',
            "tcp": f'trusted-proxies = ["{BALANCER}"], proxy-protocol = on',
        }[front]

    def single_edge(self):
        settings = f'edge {{\n{self.site}\nhttp {{ host = "127.0.1.1", port = 80 }}\n{self.trust}\n}}'
        self.start("edge", *ACTORS, "edge", "serve", "--config", self.write("edge.conf", settings))
        return self.behind_front("127.0.3.1", ["127.0.1.1"])

    def cdn(self):
        self.is_cdn = True
        for n in 1, 2:
            self.start(f"e{n}", *ACTORS, "node", "--config", self.write(f"e{n}.conf", f"""actors {{
              cluster = test, node = e{n}, data-directory = "{self.folder}/e{n}", http.port = 808{n}
              nodes {{ e1 = "127.0.0.1:4051", e2 = "127.0.0.1:4052" }}
              regions.eu = [e1, e2]
              edges {{
                control = [e1], disk = 0
                nodes.e1 {{ viewers = "127.0.1.1:80", peers = "127.0.0.1:8191" }}
                nodes.e2 {{ viewers = "127.0.1.2:80", peers = "127.0.0.1:8192" }}
                {self.trust}
              }}
            }}"""))
        edges = lambda: json.loads(call("GET", "/v1/edges")[1]).get("edges", [])
        self.until("the edges", lambda: sum(edge["state"] == "serving" and len(edge["roundTrips"]) > 0 for edge in edges()) == 2)
        status, text = call("POST", "/v1/distributions?wait=edges", self.site.encode())
        self.test.assertEqual(201, status, text)
        return self.behind_front("127.0.3.1", ["127.0.1.1", "127.0.1.2"])

    def nginx(self):
        address = "127.0.2.2" if self.front == "http" else "127.0.2.1"
        self.write("listen.conf", {
            "direct": f"listen {address}:80;",
            "http": f"listen {address}:80; set_real_ip_from {BALANCER}; real_ip_header X-Forwarded-For;",
            "tcp": f"listen {address}:80 proxy_protocol; set_real_ip_from {BALANCER}; real_ip_header proxy_protocol;",
        }[self.front])
        self.start("nginx", "nginx", "-p", self.folder, "-c", shutil.copy(HERE / "nginx.conf", self.folder))
        return self.behind_front("127.0.3.2", [address])

    def behind_front(self, address, servers):
        self.wait_for(servers)
        if self.front == "direct":
            return servers
        # In HTTP mode, HAProxy acts as if it had ended TLS. The edges of a CDN get different versions of the PROXY protocol.
        options = ["option forwardfor", "http-request set-header X-Forwarded-Proto https"] if self.front == "http" else []
        flags = ["", ""] if self.front == "http" else ["send-proxy-v2", "send-proxy"]
        self.start(address, "haproxy", "-db", "-f", self.write(f"{address}.cfg", "\n".join([
            "global", "maxconn 100", "nbthread 1", "listen site", f"bind {address}:80", f"mode {self.front}", f"source {BALANCER}",
            "timeout connect 20s", "timeout client 120s", "timeout server 120s", "retries 0", "balance roundrobin", *options,
            *(f"server {server} {server}:80 {flag}" for server, flag in zip(servers, flags)), ""])))
        self.wait_for([address])
        return [address]

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def start(self, name, *command):
        with open(self.folder / f"{name}.log", "w") as log:
            process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
        self.processes.append(process)
        self.test.addCleanup(lambda: (process.kill(), process.communicate()))

    def wait_for(self, addresses):
        for address in addresses:
            self.until(address, lambda: socket.create_connection((address, 80)).close() is None)

    def until(self, what, condition):
        end = time.monotonic() + 90
        while time.monotonic() < end and all(process.poll() is None for process in self.processes):
            try:
                if condition():
                    return
            except OSError:
                pass
            time.sleep(0.1)
        self.test.fail(f"{what} did not start:\n" + "".join(log.read_text() for log in self.folder.glob("*.log")))
