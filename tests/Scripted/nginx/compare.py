"""Sends the same seeded requests through an edge and through nginx, and fails on each difference that accepted.py does not list.

Start it with ./run.
"""
import os, random, subprocess, time, unittest
from collections import Counter
from accepted import ACCEPTED, reason_for
from differences import Exchange, Result, differences
from origin import Origin
from servers import Servers
from viewers import Viewers
from visits import draw_visit

SEED = os.environ.get("SEED") or str(random.randrange(10 ** 9))
VISITS = int(os.environ.get("VISITS", 250))
USES = Counter()


def setUpModule():
    global origin
    assert os.getpid() == 1, "start this file with tests/Scripted/nginx/run"
    subprocess.run("ip link set lo up".split(), check=True)
    origin = unittest.enterModuleContext(Origin())
    print(f"SEED={SEED}")


def tearDownModule():
    print("\naccepted differences:", ", ".join(f"{entry.__name__} {USES[entry]}" for _, entry in ACCEPTED))


def exchanges(servers, edges, seed, visits, folder="/"):
    sides = Viewers(edges), Viewers(servers.nginx())
    for side in sides:
        servers.test.addCleanup(side.close)
    scheme, port = ("https", 443) if servers.front == "http" else ("http", 80)
    for number in range(visits):
        earlier, now = [], time.time()
        steps = draw_visit(random.Random(f"{seed} {number}"), number, port)
        for step in steps if steps[0].request.target.startswith(folder) else []:
            results = []
            for side in sides:
                fetches = origin.offer(step.resource, now)
                results.append(Result(side.ask(step), fetches))
            earlier.append(Exchange(step, *results, list(earlier), servers.is_cdn, scheme))
            yield earlier[-1]


def unlisted(exchange):
    return [difference for difference in differences(exchange) if not reason_for(difference, exchange)]


def describe(exchange, found):
    earlier = "".join(
        f"  earlier: {e.request.method} at {e.request['host']}, {e.edge.answer.status}, {e.edge.answer['cache-status']}\n"
        for e in exchange.earlier[-5:])
    return "".join(f"\n{difference}" for difference in found) + f"\n{earlier}{exchange}"


class Comparison(unittest.TestCase):
    def compare(self, start_edges, front):
        servers = Servers(self, front)
        count, failures = 0, {}
        for exchange in exchanges(servers, start_edges(servers), f"{SEED} {start_edges.__name__} {front}", VISITS):
            count += 1
            reasons = [(difference, reason_for(difference, exchange)) for difference in differences(exchange)]
            USES.update(reason for _, reason in reasons)
            if found := [difference for difference, reason in reasons if not reason]:
                kind = str(found[0])[:30], exchange.request.method == "HEAD"
                failures.setdefault(kind, []).append((exchange, found))
        print(f"\n{count} requests: {start_edges.__name__}, {front}")
        if failures:
            examples = (f"{describe(*cases[0])}\n  and {len(cases) - 1} more of this kind" for cases in failures.values())
            self.fail(f"with SEED={SEED}, the edge differs from nginx:\n" + "\n".join(examples))

    def test_a_single_edge_acts_as_nginx(self):
        self.compare(Servers.single_edge, "direct")

    def test_a_single_edge_acts_as_nginx_behind_a_balancer_for_http(self):
        self.compare(Servers.single_edge, "http")

    def test_a_single_edge_acts_as_nginx_behind_a_balancer_for_tcp(self):
        self.compare(Servers.single_edge, "tcp")

    def test_a_cdn_acts_as_nginx(self):
        self.compare(Servers.cdn, "direct")

    def test_a_cdn_acts_as_nginx_behind_a_balancer_for_http(self):
        self.compare(Servers.cdn, "http")

    def test_a_cdn_acts_as_nginx_behind_a_balancer_for_tcp(self):
        self.compare(Servers.cdn, "tcp")

    def test_no_accepted_difference_hides_a_wrong_rule(self):
        for right, wrong, folder, symptom in [
            ('["login_*"]', "none", "/page/", "fetches: 0 with the edge, 1"),
            ("preset = application", "preset = application, cache = off", "/page/", "fetches: 1 with the edge, 0"),
            ("compress-personal = on", "compress = off", "/forms/", "answer content-encoding: None"),
            ("preset = application", "preset = application, compress-personal = on", "/page/", "answer etag: 'W/"),
            ("status = 302", "status = 307", "/sale/", "status: 307"),
            ('to = "/v2/*"', 'to = "/v2/*", reverse = off', "/api/", "answer location: '/v2/"),
            ('"/admin/*"', '"/admin/x*"', "/admin/", "status: 200 with the edge, 403"),
            ("20000 B", "30000 B", "/upload/", "status: 200 with the edge, 413"),
            ("remove = [X-Debug]", "", "/page/", "fetch x-debug"),
        ]:
            with self.subTest(wrong):
                servers = Servers(self, "direct")
                servers.site = servers.site.replace(right, wrong)
                tried = exchanges(servers, servers.single_edge(), seed=1, visits=5000, folder=folder)
                self.assertTrue(any(str(first).startswith(symptom) for exchange in tried for first in unlisted(exchange)[:1]))
            self.doCleanups()


unittest.main()
