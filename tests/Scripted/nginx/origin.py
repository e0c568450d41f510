"""The origin of both sides. Its answer depends only on the request and on the present resource."""
import gzip, random, re, socketserver, threading, zlib
from dataclasses import dataclass
from email.utils import formatdate, parsedate_to_datetime
from http import HTTPStatus
from urllib.parse import unquote
from messages import Message, read_body, read_head

ADDRESS = "127.0.9.1", 8000
MODIFIED = "Wed, 01 Jan 2020 00:00:00 GMT"
FILLER = random.Random(0).randbytes(200_000).hex(" ", 4).encode()


@dataclass
class Resource:
    status: int
    headers: list
    size: int
    tag: str            # The ETag with {} for its value, or an empty text.
    framing: str        # length, chunked or close
    has_ranges: bool
    compresses: bool
    version: int = 1

    def __getitem__(self, name):
        return Message("", self.headers)[name]


def respond(resource, request, now):
    """The body names all that it depends on, so a copy that reaches the wrong viewer is a difference."""
    site = f"{request['x-forwarded-proto']}://{request['x-forwarded-host']}"
    varies_by = [name for name in resource["vary"].lower().split(", ") if name != "accept-encoding"]
    session = "".join(re.findall(r"(?:sid|login_\w+)=\w+", request["cookie"]))
    is_private = "private" in resource["cache-control"] or "no-store" in resource["cache-control"]
    values = [session if name == "cookie" else request[name] for name in varies_by]
    user = is_private and session + request["authorization"]
    identity = ascii([site, unquote(request.target, "latin-1"), resource.version, values, user]).encode()
    body = (b"%08x " % zlib.crc32(identity) + identity + FILLER)[:resource.size]
    headers = [(name, value.replace("{site}", site)) for name, value in resource.headers]
    answer = Message("", [("Date", formatdate(now, usegmt=True)), ("Server", "origin"), *headers])
    is_compressed = resource.compresses and re.search(r"gzip(?!;q=0$)", request["accept-encoding"])
    if is_compressed:
        body = gzip.compress(body, 1, mtime=0)
        answer.headers.append(("Content-Encoding", "gzip"))
    if resource.tag:
        answer.headers.append(("ETag", resource.tag.format(f"v{resource.version}{'z' if is_compressed else ''}")))
    status = resource.status
    if status == 200:
        status = check_conditions(request, answer)
    if status == 200 and resource.has_ranges:
        status, body = cut_range(request, answer, body)
    if status in (412, 416):
        answer.headers = [(name, value) for name, value in answer.headers if name in ("Date", "Server", "Content-Range")]
        body = b""
    answer.line = f"HTTP/1.1 {status} {HTTPStatus(status).phrase}"
    if status == 304:
        answer.headers = [(name, value) for name, value in answer.headers if name not in ("Content-Type", "Content-Encoding")]
    if status not in (204, 304):
        framings = {"length": ("Content-Length", str(len(body))), "chunked": ("Transfer-Encoding", "chunked")}
        answer.headers.append(framings.get(resource.framing, ("Connection", "close")))
        answer.body = body
    return answer


def check_conditions(request, answer):
    tag, modified = answer["etag"], answer["last-modified"]
    if request["if-match"] and request["if-match"] != "*" and (request["if-match"] != tag or tag.startswith("W/")):
        return 412
    is_read = request.method in ("GET", "HEAD")
    if request["if-none-match"]:
        if {tag.removeprefix("W/"), "*"} & set(request["if-none-match"].replace("W/", "").split(", ")):
            return 304 if is_read else 412
    elif is_read and modified and request["if-modified-since"]:
        if parsedate_to_datetime(modified) <= parsedate_to_datetime(request["if-modified-since"]):
            return 304
    return 200


def cut_range(request, answer, body):
    answer.headers.append(("Accept-Ranges", "bytes"))
    match = re.fullmatch(r"bytes=(\d*)-(\d*)", request["range"])
    is_same = request["if-range"] in ("", answer["etag"], answer["last-modified"]) and not request["if-range"].startswith("W/")
    if request.method != "GET" or not match or not is_same:
        return 200, body
    first = int(match[1]) if match[1] else max(0, len(body) - int(match[2]))
    last = min(len(body) - 1, int(match[2])) if match[1] and match[2] else len(body) - 1
    if not body and not match[1]:
        return 200, body    # The last bytes of an empty body are a satisfiable range (RFC 9110, section 14.1.1), which 206 cannot name.
    if first >= len(body):
        answer.headers.append(("Content-Range", f"bytes */{len(body)}"))
        return 416, b""
    answer.headers.append(("Content-Range", f"bytes {first}-{last}/{len(body)}"))
    return 206, body[first:last + 1]


class Handler(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        try:
            while self.serve():
                pass
        except (ConnectionError, EOFError):
            pass  # A proxy may close its connection at any time.

    def serve(self):
        request = read_head(self.rfile)
        if request["expect"]:
            self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        read_body(self.rfile, request)
        answer = respond(self.server.resource, request, self.server.now)
        self.server.fetches.append((request, answer))
        self.wfile.write(answer.head() + (b"" if request.method == "HEAD" else answer.framed_body()))
        return not answer["connection"]


class Origin(socketserver.ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True

    def __init__(self):
        super().__init__(ADDRESS, Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def offer(self, resource, now):
        """Returns the list that gets each complete request from now on, with its answer."""
        self.resource, self.now, self.fetches = resource, now, []
        return self.fetches
