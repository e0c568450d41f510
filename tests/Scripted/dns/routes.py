"""Two regions with two edges each, and viewers that ask unbound. Each test breaks something, so they run in order. Start it with ./run."""
import collections, http.server, json, os, signal, socket, subprocess, threading, unittest
from pathlib import Path

from processes import ACTORS, RESOLVER, enter_namespace, get, short, start, start_resolver, until

EDGES = {1: "eu", 2: "eu", 3: "us", 4: "us"}
SUBNETS = {"eu": "198.51.100.0/24", "us": "203.0.113.0/24"}
ORIGIN = "10.9.0.2"
SITE = {"Host": "site.cdn.test"}
NODES, DOORS, ASKED = {}, {}, collections.Counter()
names = iter(range(1_000_000))


class Origin(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        ASKED[self.path] += 1
        if self.headers["Upgrade"]:
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            self.wfile.write(self.rfile.read(4))
            self.close_connection = True
        else:
            self.answer(bytes(30_000_000 if self.path.startswith("/large") else 1_000))

    def do_POST(self):
        ASKED[self.path] += 1
        self.answer(self.rfile.read(int(self.headers["Content-Length"])))

    def answer(self, body):
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def public(edge):
    return f"127.0.1.{edge}"


def open_door(edge):
    """The published address is a port mapping, which can fail while the edge runs."""
    DOORS[edge] = start("socat", "-lf/dev/null", f"TCP-LISTEN:80,bind={public(edge)},reuseaddr,fork", f"TCP:127.0.2.{edge}:80")


def start_dns():
    NODES["dns"] = start(*ACTORS, "dns", "--at", "http://127.0.0.1:8081", "--listen", "127.0.0.1:53")


def named(region, server=RESOLVER):
    """Each query has a new name, so that the resolver has no answer yet."""
    return short(f"n{next(names)}.cdn.test +subnet={SUBNETS[region]}", server)


def view(edge, path, method="GET", body=None):
    return get(public(edge), 80, path, method, body, SITE)


def setUpModule():
    folder = enter_namespace()
    subprocess.run(f"ip address add {ORIGIN} dev lo".split(), check=True)
    origin = http.server.ThreadingHTTPServer((ORIGIN, 9000), Origin)
    threading.Thread(target=origin.serve_forever, daemon=True).start()
    unittest.addModuleCleanup(origin.server_close)
    folder.chmod(0o777)
    nodes = ", ".join(f'e{n} = "127.0.0.1:405{n}"' for n in EDGES)
    edges = ", ".join(f'e{n} {{ viewers = "127.0.2.{n}:80", peers = "127.0.0.1:819{n}", publish = "{public(n)}" }}' for n in EDGES)
    for n in EDGES:
        (folder / f"e{n}.conf").write_text(f"""actors {{
          cluster = test, node = e{n}, data-directory = "{folder}/e{n}", http.port = 808{n}
          nodes {{ {nodes} }}
          regions {{ eu = [e1, e2], us = [e3, e4] }}
          edges {{
            control = [e1, e2, e3], domain = cdn.test, memory = 64 MiB, nodes {{ {edges} }}, nodes.e1.weight = 300
            networks {{ eu = ["{SUBNETS['eu']}"], us = ["{SUBNETS['us']}"] }}
            distributions.site {{
              hosts = [site.cdn.test], origin = "http://{ORIGIN}:9000", default-time = 1 d, second-copy = on, traffic-alarm = 1 MB per day
              behaviors = [{{ path = "/api/*", cache = off, methods = all }}]
            }}
          }}
        }}""")

        # Each region has a user of its own, by which a rule can cut its route to the origin.
        user = [] if EDGES[n] == "eu" else "setpriv --reuid 4000 --inh-caps +net_bind_service,+dac_override".split()
        rights = ["--ambient-caps", "+net_bind_service,+dac_override"] if user else []
        NODES[n] = start(*user, *rights, *ACTORS, "node", "--config", folder / f"e{n}.conf")
        open_door(n)
    states = lambda n: [edge["state"] for edge in json.loads(get("127.0.0.1", 8080 + n, "/v1/edges")[1]).get("edges", [])]
    until("the edges", lambda: all(states(n) == ["serving"] * 4 and view(n, "/api/ready")[0] == 200 for n in EDGES))
    start_dns()
    until("the name server", lambda: named("us", "127.0.0.1") == [public(3), public(4)])
    start_resolver(folder)


class Routes(unittest.TestCase):
    def test_1_viewers_get_only_their_region_in_the_shares_of_the_weights(self):
        answers = [named("eu") for _ in range(200)]
        self.assertEqual({(public(1),), (public(1), public(2))}, set(map(tuple, answers)))
        self.assertAlmostEqual(0.75, sum(1 / len(answer) for answer in answers) / len(answers), delta=0.1)
        self.assertEqual([public(3), public(4)], named("us"))

    def test_2_an_edge_with_a_dead_public_address_is_left_out_until_it_answers_again(self):
        DOORS[4].kill()
        until("the probes", lambda: named("us") == [public(3)])
        DOORS[3].kill()
        until("the next region", lambda: public(1) in named("us"))
        open_door(3)
        open_door(4)
        until("the return", lambda: named("us") == [public(3), public(4)])

    def test_3_a_region_without_a_route_to_the_origin_serves_reads_uploads_and_websockets(self):
        for step in "add pref 10 table local", "del pref 0", f"add pref 5 uidrange 4000-4000 to {ORIGIN} unreachable":
            subprocess.run(f"ip rule {step}".split(), check=True)
        upload = bytes(range(256)) * 20_000
        for n in range(10):
            self.assertEqual(200, view(3 + n % 2, f"/detour{n}")[0])
            self.assertEqual((200, upload), view(3 + n % 2, f"/api/write{n}", "POST", upload))
        self.assertEqual({1}, {count for path, count in ASKED.items() if "detour" in path or "write" in path})
        with socket.create_connection((public(3), 80), timeout=10) as viewer, viewer.makefile("rb") as answer:
            viewer.sendall(b"GET /api/ws HTTP/1.1\r\nHost: site.cdn.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            self.assertIn(b" 101 ", list(iter(answer.readline, b"\r\n"))[0])
            viewer.sendall(b"ping")
            self.assertEqual(b"ping", answer.read(4))
        subprocess.run("ip rule del pref 5".split(), check=True)

    def test_4_the_bytes_of_all_edges_are_summed_up_and_raise_the_alarm(self):
        traffic = lambda: json.loads(get("127.0.0.1", 8081, "/v1/budgets")[1])["traffic"]
        until("the sum", lambda: traffic()[0]["thisMonth"] + traffic()[0]["lastMonth"] >= 51_200_000)
        self.assertLess(traffic()[0]["today"], 51_300_000)
        until("the warning", lambda: b"more than traffic-alarm = 1.0 MB per day" in get("127.0.0.1", 8081, "/v1/edges")[1])
        until("the metric", lambda: b"actors_site_sent_alarm_bytes{" in get("127.0.0.1", 8083, "/metrics")[1])

    def test_5_a_frozen_node_costs_the_origin_nothing_and_dns_follows_another_one(self):
        paths = [*(f"/large{n}" for n in range(4)), *(f"/object{n}" for n in range(100))]
        for path in paths:
            self.assertEqual(200, view(1, path)[0])
        loads = lambda: [edge["load"] for edge in json.loads(get("127.0.0.1", 8082, "/v1/edges")[1])["edges"]]
        until("the second copies", lambda: loads() == [0] * 4)

        NODES[1].send_signal(signal.SIGSTOP)

        until("the name server", lambda: named("eu") == [public(2)])
        self.assertEqual({200}, {view(2, path)[0] for path in paths})
        self.assertLess(sum(ASKED[path] - 1 for path in paths), 0.05 * len(paths))

    def test_6_dns_starts_without_the_node_that_it_was_given(self):
        NODES["dns"].kill()
        NODES["dns"].wait()
        NODES[1].kill()
        NODES[4].kill()
        start_dns()
        until("the new zone", lambda: named("us", "127.0.0.1") == [public(3)])
        self.assertEqual([public(2)], named("eu", "127.0.0.1"))

    def test_7_without_any_node_dns_probes_the_edges_itself(self):
        NODES["dns"].kill()
        NODES["dns"].wait()
        [file] = Path(os.environ["XDG_DATA_HOME"]).glob("actors/run/dns-*")
        file.write_text(json.dumps({**json.loads(file.read_text()), "nodes": {}}))
        DOORS[3].kill()
        start_dns()
        until("the probes", lambda: named("us", "127.0.0.1") == [public(2)])


unittest.main(verbosity=2, failfast=True)
