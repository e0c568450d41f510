"""Two edges whose public addresses are not their own, 'actors dns', and unbound with one stub zone. Start it with ./run."""
import json, random, socket, struct, subprocess, unittest

from processes import ACTORS, RESOLVER, dig, enter_namespace, get, short, start, start_resolver, until

DNS = [*ACTORS, "dns", "--at", "http://127.0.0.1:8081"]
FORMERR = 1
QUESTION = b"\1a\3cdn\4test\0\0\1\0\1"
LONG_NAMES = [f"{letter * 60}.{letter * 60}.test" for letter in "abcde"]


def message(*records, flags=0, questions=(QUESTION,)):
    return struct.pack("!6H", 7, flags, len(questions), 0, 0, len(records)) + b"".join([*questions, *records])


def edns(subnet=None):
    option = b"" if subnet is None else struct.pack("!HH", 8, len(subnet)) + bytes(subnet)
    return struct.pack("!BHHIH", 0, 41, 1232, 0, len(option)) + option


def send(data, seconds=5):
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(seconds)
        udp.sendto(data, ("127.0.0.1", 53))
        try:
            return udp.recv(4096)
        except TimeoutError:
            return None


def setUpModule():
    folder = enter_namespace()
    for n in 1, 2:
        (folder / f"e{n}.conf").write_text(f"""actors {{
          cluster = test, node = e{n}, data-directory = "{folder}/e{n}", http.port = 808{n}, insecure = on
          nodes {{ e1 = "127.0.0.1:4051", e2 = "127.0.0.1:4052" }}
          regions {{ eu = [e1], us = [e2] }}
          edges {{
            control = [e1], domain = cdn.test, disk = 0
            networks {{ eu = ["198.51.100.0/24"], us = ["127.0.0.0/8", "2001:db8:5::/48"] }}
            nodes.e1 {{ viewers = "192.0.2.1:81", listen = "::", peers = "127.0.0.1:8191", publish = ["192.0.2.1", "2001:db8::1"] }}
            nodes.e2 {{
              viewers = "192.0.2.2:82", listen = ["127.0.0.1", "::1"], publish = ["192.0.2.2", "2001:db8::1"]
              peers = "127.0.0.1:8192", peers-listen = "0.0.0.0"
            }}
          }}
        }}""")
        start(*ACTORS, "node", "--config", folder / f"e{n}.conf")
    edges = lambda: json.loads(get("127.0.0.1", 8081, "/v1/edges")[1]).get("edges", [])
    until("the edges", lambda: sum(edge["state"] == "serving" and len(edge["roundTrips"]) > 0 for edge in edges()) == 2)
    start(*DNS, "--listen", "[::]:53", "--name-server", "ns1.cdn.test=127.0.0.1,::1", "--name-server", "ns2.cdn.test=127.0.0.1")
    start(*DNS, "--listen", "127.0.0.1:54")
    start(*DNS, "--listen", "127.0.0.1:55", *(f"--name-server={name}" for name in LONG_NAMES))
    until("the name servers", lambda: all("NOERROR" in dig(f"-p {port} cdn.test") for port in (53, 54, 55)))
    start_resolver(folder)


class Zone(unittest.TestCase):
    def test_an_edge_listens_at_its_own_addresses(self):
        self.assertEqual([421] * 4, [get(host, port, "/")[0] for host in ("127.0.0.1", "::1") for port in (81, 82)])
        self.assertEqual(403, get("127.0.0.9", 8192, "/")[0])

    def test_a_resolver_finds_the_published_addresses_through_the_ns_records(self):
        self.assertEqual(["192.0.2.2"], short("a.cdn.test", RESOLVER))
        self.assertEqual(["2001:db8::1"], short("a.e1.cdn.test AAAA", RESOLVER))
        self.assertEqual(["ns1.cdn.test.", "ns2.cdn.test."], [name.lower() for name in short("cdn.test NS", RESOLVER)])
        self.assertRegex(dig("a.cdn.test HTTPS", RESOLVER), r"(?s)NOERROR.*ANSWER: 0.*SOA")
        self.assertIn("198.51.100.0/24/24", dig("b.cdn.test +subnet=198.51.100.0/24", RESOLVER))

    def test_the_nearest_edge_is_named_alone(self):
        for query, edge in [("", 2), ("+tcp", 2), ("+subnet=198.51.100.0/24", 1), ("+subnet=2001:db8:5::/56", 2)] * 5:
            self.assertEqual([f"192.0.2.{edge}"], short(f"a.cdn.test {query}"), query)

    def test_queries_get_the_answers_of_the_standards(self):
        for query, answer in {
            "cdn.test NS": r"qr aa rd;.*ANSWER: 2.*ns1.cdn.test.\s+3600\s+IN\s+AAAA\s+::1",
            "cdn.test SOA": r"ns1.cdn.test. hostmaster.cdn.test.",
            "NS1.cdn.test": r"ANSWER: 1.*\sA\s+127.0.0.1",
            "-p 54 cdn.test NS": r"ns.cdn.test.\s+3600\s+IN\s+A\s+127.0.0.1",
            "a.cdn.test NS": r"NOERROR.*ANSWER: 0, AUTHORITY: 1",
            "a.cdn.test TYPE1000": r"NOERROR.*ANSWER: 0, AUTHORITY: 1",
            "a.cdn.test AAAA": r"ANSWER: 1,",
            "a.cdn.test ANY": r"ANSWER: 1,",
            "aB.cDn.TeSt +noedns": r"ADDITIONAL: 0.*;aB.cDn.TeSt",
            r"a\.b\000.cdn.test": r"ANSWER: 1,",
            r"\200.cdn.test": r"REFUSED",
            "other.test": r"REFUSED.*qr rd;",
            "cdn.test CH TXT": r"REFUSED",
            "cdn.test AXFR +comments": r"REFUSED",
            "cdn.test +opcode=update": r"NOTIMP",
            "cdn.test +opcode=15 +header-only": r"NOTIMP",
            "cdn.test +edns=1 +noednsneg": r"BADVERS.*ANSWER: 0.*version: 0",
            "cdn.test +ednsopt=100:00 +ednsflags=0x40 +zflag +dnssec": r"qr aa rd; QUERY.*flags: do; udp: 512\n;; QUESTION",
            "cdn.test +nsid +expire +keepalive +padding=128": r"ANSWER: 1,",
            "cdn.test +bufsize=1 +ignore": r"ANSWER: 1,",
            "cdn.test +subnet=198.51.0.0/16": r"198.51.0.0/16/24",
            "cdn.test +subnet=0.0.0.0/0": r"0.0.0.0/0/0",
            "cdn.test NS +subnet=198.51.100.0/24": r"/24/0",
            "cdn.test MX +subnet=198.51.100.0/24": r"/24/0",
        }.items():
            for transport in "+notcp", "+tcp":
                with self.subTest(query, transport=transport):
                    self.assertRegex(dig(f"{query} {transport}"), "(?s)" + answer)

    def test_a_long_answer_needs_tcp(self):
        self.assertIn(" tc ", dig("-p 55 cdn.test NS +ignore"))
        self.assertEqual([name + "." for name in LONG_NAMES], short("-p 55 cdn.test NS"))

    def test_a_response_or_a_part_of_a_header_gets_no_answer(self):
        for data in message(flags=0x8000), message(flags=0xA800), message(flags=0x8001, questions=()), message()[:11]:
            self.assertIsNone(send(data, seconds=0.5), data)

    def test_a_connection_takes_several_messages_and_is_closed_after_them(self):
        with socket.create_connection(("127.0.0.1", 53), timeout=5) as tcp, tcp.makefile("rb") as answers:
            for data in message(flags=0x8000), message(questions=()), message():
                tcp.sendall(struct.pack("!H", len(data)) + data)
            tcp.shutdown(socket.SHUT_WR)
            self.assertEqual([FORMERR, 0], [answers.read(int.from_bytes(answers.read(2)))[3] for _ in range(2)])
            self.assertEqual(b"", answers.read())

    def test_a_malformed_query_gets_formerr(self):
        subnets = [0, 3, 0, 0], [0, 1, 33, 0, 1, 1, 1, 1, 0], [0, 1, 8, 0, 1, 0], [0, 1, 16, 0, 1], [0, 1, 7, 0, 1], [0, 1, 8, 8, 1], [0]
        for data in [
            message(questions=()), message(questions=[QUESTION] * 2), message()[:-1], message(edns(), edns()), message(b"\1a" + edns()),
            message(questions=[(b"\77" + b"a" * 63) * 4 + QUESTION]), *(message(edns(subnet)) for subnet in subnets),
        ]:
            with self.subTest(data):
                self.assertEqual(bytes([0, 7, 0x80, FORMERR]), send(data)[:4])

    def test_the_server_outlives_damaged_queries(self):
        dice = random.Random(1)
        for _ in range(500):
            data = bytearray(message(edns([0, 1, 8, 0, 1])))
            for _ in range(2):
                data[dice.randrange(len(data))] = dice.randrange(256)
            send(data, seconds=0.01)
            with socket.create_connection(("127.0.0.1", 53)) as tcp:
                tcp.sendall(struct.pack("!H", len(data)) + data)
        for transport in "+notcp", "+tcp":
            self.assertEqual(["192.0.2.1"], short(f"a.e1.cdn.test {transport}", "::1"))

    def test_a_wrong_name_server_is_refused(self):
        for name, error in ("ns.cdn.test", "needs its addresses"), ("ns.test=::1", "write ns.test alone"), ("::1", "write a host name"):
            self.assertIn(error, subprocess.run([*DNS, "--name-server", name], capture_output=True, text=True, timeout=60).stderr)


unittest.main()
