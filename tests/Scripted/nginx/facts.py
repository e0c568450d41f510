"""What the manual and the origin say about an exchange x. The accepted differences use this to match narrowly."""
import re
from dataclasses import replace
from urllib.parse import quote
from messages import Message
from origin import respond
from visits import LAST_TAG

HARMLESS = re.compile(
    r"host|accept.*|user-agent|cache-control|pragma|(if-)?range|if-none-match|if-modified-since|referer|sec-fetch-.*|origin|via|"
    r"traceparent|x-forwarded-.*|x-real-ip|forwarded|connection|x-debug|x-from-edge")
CONDITIONS = "range", "if-range", "if-none-match", "if-modified-since", "if-match"


def is_own(x):
    """Both sides have answered by their rules."""
    is_refusal_or_redirect = x.edge.answer.status in (301, 302, 308, 403, 405, 413, 421)
    return is_refusal_or_redirect and not x.edge.answer["server"] and x.nginx.answer["server"].startswith("nginx")


def is_file(x):
    return x.request.target.startswith("/files/")


def is_cached(x):
    is_bypassed = x.request.target.startswith("/live/") or re.search(r"(^|; )login_", sent(x)["cookie"])
    return x.request.method in ("GET", "HEAD") and not is_bypassed


def is_write(x):
    return x.request.method not in ("GET", "HEAD", "OPTIONS") and any(answer.status < 400 for _, answer in x.edge.fetches)


def is_text(x):
    return bool(re.match(r"text/|.*(json|xml)", x.resource["content-type"]))


def personal_headers(x):
    return {name.lower() for name, _ in sent(x).headers if not HARMLESS.fullmatch(name.lower())}


def has_personal_header_outside_key(x):
    return bool(personal_headers(x) - set(x.resource["vary"].lower().split(", ")))


def may_reuse(x):
    """A stored page may be that of a viewer who has not signed in."""
    is_page = re.match(r"text/html|.*json", x.resource["content-type"])
    return not is_page or not has_personal_header_outside_key(x) or "public" in x.resource["cache-control"]


def may_store(x):
    """See 'Which answers are shared' in docs/cdn/origins.md."""
    control = x.resource["cache-control"]
    is_get = x.request.method == "GET" or any(request.method == "GET" for request, _ in x.edge.fetches)
    if not is_get or not is_cached(x) or is_own(x) or re.search("private|no-store", control) or "*" in x.resource["vary"]:
        return False
    if x.resource["set-cookie"] and not is_file(x):
        return False
    has_lifetime = "age=600" in control or "2094" in x.resource["expires"]
    if has_personal_header_outside_key(x):
        return has_lifetime and "public" in control
    has_default_time = is_file(x) and control in ("", "no-cache") and not x.resource["expires"]
    is_useful = has_default_time or x.resource.tag or x.resource["last-modified"] or is_file(x) and x.resource.status in (404, 410)
    return has_lifetime or is_useful


def is_personal_range(x):
    """After a personal answer, the edge has passed on a range that may be personal too. That leaves no copy."""
    is_passed = [request["range"] for request, _ in x.edge.fetches] == [x.request["range"] or None]
    return is_passed and personal_headers(x) and any(personal_headers(e) and not may_store(e) for e in x.earlier)


def has_same_key(x, other):
    names = ["x-forwarded-host", *(name for name in x.resource["vary"].lower().split(", ") if name != "accept-encoding")]
    return all(sent(x)[name].removeprefix("_ga=GA1.2.3; ") == sent(other)[name].removeprefix("_ga=GA1.2.3; ") for name in names)


def codings(request):
    return re.sub(r";q=0\.\d", "", request["accept-encoding"]).split(", ")


def fetched_codings(request):
    liked = [name for name in ("br", "gzip", "zstd") if name in request["accept-encoding"].split(", ")]
    return ",".join(liked) or ("identity" if request["accept-encoding"] else None)


def wants_plain_range(x):
    """The edge would compress the whole answer itself."""
    return x.request["range"] and is_text(x) and not plain(x)["content-encoding"]


def keeps_plain(x):
    return x.resource.status != 200 or x.request["range"] or "no-transform" in x.resource["cache-control"]


def may_be_secret(x):
    """See 'Compression' in docs/cdn/origins.md."""
    if x.request.target.startswith("/forms/") or x.resource["content-type"] in ("text/css", "text/javascript"):
        return False
    if may_store(x) or not x.edge.fetches or "fwd=stale; fwd-status=304" in x.edge.answer["cache-status"]:
        return "Cookie" in x.resource["vary"] and "cookie" in personal_headers(x)
    return x.request.method != "GET" or bool(personal_headers(x))


def tag_of_variant(tag, coding):
    return re.sub(r'(W/)?"(.*)"', lambda match: f'W/"{match[2]}-edge-{"weak-" if match[1] else ""}{coding}"', tag)


def normal(target):
    def respell(escape):
        character = chr(int(escape[1], 16))
        return character if re.fullmatch(r"[\w.~-]", character, re.ASCII) else escape[0].upper()

    path, mark, query = target.partition("?")
    return re.sub(r"%(\w\w)", respell, quote(path, safe="!$&'()*+,;=:@/%")) + mark + query


def sent(x):
    """The viewer's request after the rules of the site, with the tag that the origin has given for a LAST_TAG."""
    target = re.sub("^/api/", "/v2/", re.sub(r"^(/files/[^?]*/)(?=\?|$)", r"\1index.html", x.request.target))
    dropped = "x-forwarded-host", "x-forwarded-proto", "cookie" if is_file(x) else ""
    headers = [(name, last_tag(x) if value == LAST_TAG else value) for name, value in x.request.headers if name.lower() not in dropped]
    site = [("X-Forwarded-Proto", x.scheme), ("X-Forwarded-Host", x.request["host"].lower().split(":")[0])]
    return Message(f"{x.request.method} {target} HTTP/1.1", headers + site)


def last_tag(x):
    tag = x.earlier[-1].edge.answer["etag"] or '"none"'
    return re.sub(r'W/"(.*)-edge-(weak-)?\w+"', lambda match: f'{"W/" if match[2] else ""}"{match[1]}"', tag)


def direct(x, without=(), more=(), **changes):
    """The origin's answer to the viewer's request."""
    request = sent(x)
    request.headers = [(name, value) for name, value in request.headers if name.lower() not in without] + list(more)
    return respond(replace(x.resource, **changes), request, 0)


def plain(x):
    """The origin's whole answer."""
    return direct(x, without=CONDITIONS)


def is_as_at_origin(d, x):
    answer, name = plain(x), d.aspect.removeprefix("answer ")
    if name == "vary":
        return d.edge == (sorted(answer[name].split(", ")) if answer[name] else None)
    if name == "content-length":
        return d.edge in (None, str(len(answer.body)))
    return d.edge == (answer.body if name == "body" else answer[name] or None)


def has_right_ranges(x):
    """The edge has answered as an origin would that cuts ranges from its own bytes."""
    answer = x.edge.answer
    if x.resource.status != 200 or not x.request["range"] or answer["content-encoding"] not in ("", plain(x)["content-encoding"]):
        return False
    ranges = x.request["range"].removeprefix("bytes=").split(",")
    parts = [direct(x, ["range"], [("Range", "bytes=" + text)], has_ranges=True) for text in ranges]
    parts = [part for part in parts if part.status != 416] or parts[:1]
    if len(parts) > 1:
        return answer.status == 206 and all(f"{part['content-range']}\r\n\r\n".encode() + part.body in answer.body for part in parts)
    return (answer.status, answer["content-range"], answer.body) == (parts[0].status, parts[0]["content-range"], parts[0].body)
