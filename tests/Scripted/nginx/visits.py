"""Draws visits. A visit is a few requests for one new URL, so it starts with empty caches and fits on a screen."""
from dataclasses import dataclass, replace
from messages import Message
from origin import MODIFIED, Resource

LAST_TAG = "(the ETag of the last answer)"
VIEWERS = "127.0.5.1", "127.0.5.2", "127.0.6.1"
FOLDERS = ["/page/"] * 8 + ["/files/"] * 5 + ["/api/", "/live/", "/forms/", "/upload/"] * 2 + [
    "/blog/", "/sale/", "/admin/", "/%61dmin/", "/administrator/", "/@ann/", "/%40ann/", "/caf%C3%A9/", "/caf%c3%a9/"]
NAMES = [
    "", "a", "a.html", "app.min.js", "a/b/", "A%20b.pdf", "a+b", "a%2Bb", "%C3%BCber", "%e6%97%a5%e6%9c%ac", "%F0%9F%8D%8E", "%FC", "a%2Fb",
    "100%25", "a%2520b", "a%3Fb", "a%23b", "logo@2x.png", "~ann", "%7Eann", "a;v=1", "a,b=c", "a:b", "(1)!$&'*", "a//b", "a[1]", "a|b",
    ".hidden", "a..b", "x" * 900]
QUERIES = [
    "?", "?a=1", "?b=2&a=1", "?a=1&a=2", "?a", "?a=&b", "?a=1&&b=2&", "?q=a+b%20c", "?q=%C3%BC%26%3d", "?next=/a/../b?c=d", "?a[]=1&a[]=2",
    "?q=100%", "?f={a}|^", "?utm_source=news", "?u=http://shop.test//a", "?q=" + "y" * 2000]
TYPES = [
    "text/html", "text/html; charset=utf-8", "text/plain;charset=ISO-8859-1", "text/css", "text/javascript", "application/json",
    "application/ld+json", "image/svg+xml", "image/png", "application/octet-stream"]
FRESH = [
    [("Cache-Control", "max-age=600")], [("Cache-Control", "public, max-age=600, immutable")], [("Cache-Control", "s-maxage=600")],
    [("Cache-Control", "public"), ("Cache-Control", "max-age=600")], [("Cache-Control", "max-age=600, must-revalidate")],
    [("Cache-Control", "max-age=600, no-transform")], [("Cache-Control", "max-age=600"), ("Age", "100")],
    [("Expires", "Fri, 01 Jan 2094 00:00:00 GMT")], [("Cache-Control", "s-maxage=600, max-age=0")]]
NOT_FRESH = [
    [("Cache-Control", "no-store")], [("Cache-Control", "private, max-age=600")], [("Cache-Control", "no-cache")],
    [("Cache-Control", "max-age=0, must-revalidate")], [("Expires", MODIFIED)], [("Expires", "0"), ("Pragma", "no-cache")]]
VARIES = ["Accept-Encoding", "Accept-Language", "Cookie", "Origin", "Accept, Accept-Language", "X-Tenant", "*"]
LOCATIONS = ["/login?next=%2Fa", "/v2/a%20b", "next", "{site}/v2/b?c=d", "http://127.0.9.1:8000/a#b", "https://other.test/v2/a"]
SET_COOKIES = [
    ["sid=new; Path=/; HttpOnly"], ["a=1; Expires=Fri, 01 Jan 2094 00:00:00 GMT", 'b="x y"; SameSite=Lax'], ["a=1; Domain=127.0.9.1"]]
ANSWER_HEADERS = [
    [("X-Powered-By", "PHP")], [("X-Frame-Options", "SAMEORIGIN")], [("Referrer-Policy", "no-referrer")], [("X-Empty", "")],
    [("Link", "</a.css>; rel=preload"), ("Link", "</b.js>; rel=preload")], [("Content-Language", "de, en")], [("Retry-After", "5")],
    [("Content-Disposition", 'attachment; filename="caf\xc3\xa9.pdf"')], [("Access-Control-Allow-Origin", "*")],
    [("Content-Security-Policy", "default-src 'self';  img-src " + "a.test " * 400 + "data:")], [("Keep-Alive", "timeout=600")],
    [("WWW-Authenticate", 'Basic realm="a, b"'), ("WWW-Authenticate", "Bearer")], [("Cache-Tag", "news")]]
ENCODINGS = ["gzip", "gzip, deflate", "gzip, deflate, br, zstd", "br", "identity", "gzip;q=0", "br;q=0.5, gzip"]
HARMLESS_HEADERS = [
    [("Accept", "text/html,application/xml;q=0.9,*/*;q=0.8")], [("Accept", "*/*")], [("Accept-Language", "de-CH,de;q=0.9")],
    [("Accept-Language", "en"), ("Accept-Language", "fr")], [("User-Agent", "Mozilla/5.0 (X11; Linux) Gecko/20100101 Firefox/128.0")],
    [("Referer", "https://other.test/a?b=%20c")], [("Origin", "https://other.test")], [("Cache-Control", "max-age=0")],
    [("Cache-Control", "no-cache"), ("Pragma", "no-cache")], [("Sec-Fetch-Mode", "navigate")], [("Via", "1.1 office")],
    [("X-Forwarded-For", "192.0.2.1")], [("X-Forwarded-Host", "other.test")], [("X-Forwarded-Proto", "https")],
    [("X-Real-IP", "127.0.5.1"), ("Forwarded", "for=127.0.5.1")], [("Connection", "keep-alive")], [("Connection", "close")],
    [("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")], [("X-Debug", "1")], [("X-From-Edge", "guess")]]
PERSONAL_HEADERS = [
    [("Cookie", "sid=ann")], [("Cookie", "sid=bob; theme=dark")], [("Cookie", "theme=dark; login_7=ann")], [("Cookie", "login_7=bob")],
    [("Cookie", "_ga=GA1.2.3; sid=ann")], [("Cookie", 'cart={"a":[1,2]}; name=caf\xc3\xa9; flag')], [("Cookie", "no_login_7=login_7=1")],
    [("Cookie", "; ".join(f"c{n}={'v' * 30}" for n in range(90)))], [("Authorization", "Bearer ann")], [("X-Tenant", "a")],
    [("X-Tenant", "b"), ("x-tenant", "c")], [("X-File-Name", "caf\xc3\xa9")], [("api_key", "7")], [("X-Empty", "")]]
RANGES = ["bytes=0-", "bytes=0-0", "bytes=10-99", "bytes=1000-", "bytes=-50", "bytes=5-9999999", "bytes=9999999-", "bytes=0-9,20-29"]
CONDITIONS = [
    ("If-None-Match", '"v1"'), ("If-None-Match", 'W/"v1"'), ("If-None-Match", '"old", "v1"'), ("If-None-Match", '"old"'),
    ("If-Modified-Since", MODIFIED), ("If-Modified-Since", "Tue, 01 Jan 2019 00:00:00 GMT")]


@dataclass
class Step:
    viewer: str
    door: int           # Chooses among the edges of a CDN.
    request: Message
    resource: Resource


def sometimes(dice, chance, choices, otherwise=()):
    return dice.choice(choices) if dice.random() < chance else otherwise


def draw_resource(dice):
    """Returns the resource, and whether it may change during a visit. Only one that no cache may reuse can change."""
    status = sometimes(dice, 0.3, [201, 204, 301, 302, 303, 307, 308, 400, 401, 403, 404, 404, 410, 429, 500, 502, 503], 200)
    lifetime = dice.choice(dice.choice([FRESH, FRESH, NOT_FRESH, [[]]]))
    headers = [*lifetime, *(header for group in dice.sample(ANSWER_HEADERS, dice.randrange(3)) for header in group)]
    headers += sometimes(dice, 0.95 * (status != 204), [[("Content-Type", name)] for name in TYPES])
    headers += [("Set-Cookie", value) for value in sometimes(dice, 0.1, SET_COOKIES)]
    if status in (201, 301, 302, 303, 307, 308):
        headers.append(("Location", dice.choice(LOCATIONS)))
    compresses = status != 204 and dice.random() < 0.15
    vary = sometimes(dice, 0.3, VARIES, "")
    if compresses and vary not in ("*", "Accept-Encoding"):
        vary = f"{vary}, Accept-Encoding".removeprefix(", ")
    headers += [("Vary", vary)] * bool(vary)
    changes = lifetime in NOT_FRESH and dice.random() < 0.5
    if status == 200 and not changes and dice.random() < 0.5:
        headers.append(("Last-Modified", MODIFIED))
    tag = dice.choice(['"{}"', '"{}"', 'W/"{}"', ""]) if status == 200 else ""
    framing = dice.choice(["length"] * 6 + ["chunked"] * 3 + ["close"])
    size = dice.choice([0, 1, 300, 1023, 1024, 5000, 5000, 5000, 70_000, 400_000])
    return Resource(status, headers, size, tag, framing, framing == "length" and dice.random() < 0.7, compresses), changes


def draw_request(dice, host, port, target, habits, write_chance):
    method = sometimes(dice, write_chance, ["POST", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND"], None)
    method = method or sometimes(dice, 0.12, ["HEAD"], "GET")
    headers = [("Host", sometimes(dice, 0.05, [host.upper(), f"{host}:{port}"], host)), *habits]
    body, version = b"", "1.1"
    if method in ("GET", "HEAD"):
        if method == "GET" and dice.random() < 0.15:
            headers += [("Range", dice.choice(RANGES)), *sometimes(dice, 0.3, [[("If-Range", v)] for v in ('"v1"', '"old"', MODIFIED)])]
        else:
            headers += sometimes(dice, 0.2, [[condition] for condition in CONDITIONS])
        version = sometimes(dice, 0.03, ["1.0"], version)
    elif method not in ("DELETE", "OPTIONS") or dice.random() < 0.2:
        body = dice.randbytes(dice.choice([0, 1, 500, 20_000, 20_001, 90_000, 90_000, 2_000_000]))
        headers.append(sometimes(dice, 0.3, [("Transfer-Encoding", "chunked")], ("Content-Length", str(len(body)))))
        headers += sometimes(dice, 0.8, [[("Content-Type", name)] for name in ("application/json", "multipart/form-data;boundary=x")])
        headers += sometimes(dice, 0.25 * bool(body), [[("Expect", "100-continue")]])
        headers += sometimes(dice, 0.2, [[("If-Match", tag)] for tag in ('"v1"', '"old"')])
    return Message(f"{method} {target} HTTP/{version}", headers, body)


def draw_habits(dice):
    """The headers that one client sends with each request."""
    groups = [*dice.sample(HARMLESS_HEADERS, dice.randrange(4)), sometimes(dice, 0.35, PERSONAL_HEADERS)]
    groups.append(sometimes(dice, 0.7, [[("Accept-Encoding", value)] for value in ENCODINGS]))
    return [header for group in {group[0][0]: group for group in groups if group}.values() for header in group]


def draw_visit(dice, number, port):
    folder = dice.choice(FOLDERS)
    target = f"{folder}{number}/{dice.choice(NAMES)}{sometimes(dice, 0.4, QUERIES, '')}"
    resource, changes = draw_resource(dice)
    clients = [(dice.choice(VIEWERS), draw_habits(dice)) for _ in range(dice.randint(1, 3))]
    sites = sometimes(dice, 0.2, [["shop.test"], ["other.test"], *[["ann.users.shop.test", "bob.users.shop.test"]] * 4], None)
    hosts = dice.choices(sites or ["www.shop.test"], k=dice.randint(2, 6))
    if dice.random() < 0.01:
        hosts = [f"user{n}.users.shop.test" for n in range(40)] * 2
    write_chance = 0.7 if folder == "/upload/" else dice.choice([0, 0, 0.4])
    steps = []
    for host in hosts:
        if changes and dice.random() < 0.3:
            resource = replace(resource, version=resource.version + 1)
        viewer, habits = dice.choice(clients)
        steps.append(Step(viewer, dice.randrange(2), draw_request(dice, host, port, target, habits, write_chance), resource))
        request = steps[-1].request
        is_plain = request.method == "GET" and not any(request[name] for name in ("range", "if-none-match", "if-modified-since"))
        if is_plain and dice.random() < 0.15:
            steps.append(replace(steps[-1], request=replace(request, headers=[*request.headers, ("If-None-Match", LAST_TAG)])))
    return steps
