"""The one list of accepted differences between an edge and nginx. Each entry names its aspects, and its docstring is the reason.

An entry gets a difference d and its exchange x. It must match narrowly, or it hides the next fault.
"""
import re
from email.utils import parsedate_to_datetime
from facts import (
    codings, direct, fetched_codings, has_right_ranges, has_same_key, is_as_at_origin, is_cached, is_file, is_own, is_personal_range,
    is_text, is_write, keeps_plain, may_be_secret, may_reuse, may_store, normal, plain, sent, tag_of_variant, wants_plain_range)
from visits import LAST_TAG

ACCEPTED = []


def accept(*aspects):
    return lambda matches: ACCEPTED.append((re.compile("|".join(aspects)), matches)) or matches


def reason_for(difference, exchange):
    fits = (matches for aspects, matches in ACCEPTED if aspects.fullmatch(difference.aspect) and matches(difference, exchange))
    return next(fits, None)


# What each server says about itself

@accept("answer cache-status", "fetch cdn-loop")
def own_headers(d, x):
    """An edge says what its cache did (RFC 9211), and names itself to find loops (RFC 8586)."""
    return d.nginx is None and d.edge.startswith("actors")


@accept("answer age")
def age(d, x):
    """An edge adds the time in its cache to Age, as RFC 9111 demands. nginx repeats the origin's value."""
    return d.edge is not None and 0 <= int(d.edge) - int(d.nginx or 0) < 60


@accept("answer date")
def date(d, x):
    """The two sides are asked one after the other, and each dates some answers by itself."""
    return d.edge and d.nginx and abs(parsedate_to_datetime(d.edge) - parsedate_to_datetime(d.nginx)).total_seconds() < 60


@accept("body", "answer (server|content-type|content-length|cache-control|allow)")
def own_answers(d, x):
    """An edge words its redirects and refusals as plain text that no cache may keep, and names the allowed methods."""
    expected = {"answer server": None, "answer cache-control": "no-store", "answer allow": "GET, HEAD"}
    return is_own(x) and d.edge == expected.get(d.aspect, d.edge)


@accept("answer (x-frame-options|referrer-policy)")
def unknown_host(d, x):
    """The header rules belong to a site, so they do not act on the refusal of an unknown host."""
    return x.edge.answer.status == 421 and d.edge is None


@accept("answer cache-tag")
def cache_tags(d, x):
    """Cache-Tag is meant for the edge, so viewers do not get it."""
    return d.edge is None


# Framing

@accept("answer (connection|transfer-encoding|content-length)")
def framing_of_answers(d, x):
    """Each hop frames a body by itself. The viewer has read the body by these headers, and the bodies are compared."""
    return d.aspect != "answer content-length" or x.request.method != "HEAD" and x.edge.answer.status != 304


@accept("answer content-length")
def length_for_a_head(d, x):
    """An edge tells a HEAD the length of its copy, also if the origin has sent it in chunks."""
    return d.nginx is None and is_as_at_origin(d, x)


@accept("fetch (transfer-encoding|content-length|expect)")
def streamed_uploads(d, x):
    """An edge passes an upload on as it comes, in the viewer's framing and with its Expect. nginx collects it first."""
    name = d.aspect.removeprefix("fetch ")
    return (d.edge or "") == x.request[name]


@accept("fetch content-length")
def empty_write(d, x):
    """An edge gives a write without a body the length 0, because its HTTP client would otherwise repeat it after an error."""
    return (d.edge, d.nginx) == ("0", None) and x.request.method == "DELETE"


# URLs and rules

@accept("fetch target", "answer location")
def one_spelling(d, x):
    """An edge spells each path in one way (RFC 3986, section 6.2.2), so that a copy is stored under the URL that the origin got."""
    return d.nginx and d.edge == normal(d.nginx) and (d.aspect == "fetch target" or is_own(x))


@accept("answer location")
def empty_query(d, x):
    """A redirect of an edge leaves out a question mark that no query follows."""
    return is_own(x) and f"{d.edge}?" == normal(d.nginx or "")


@accept("status")
def guards_before_redirects(d, x):
    """An edge checks the viewer's address before it redirects. nginx redirects a whole host first."""
    is_guarded = re.match(r"/(admin|@ann|%40ann|caf%C3%A9)/", normal(x.request.target)) and x.step.viewer == "127.0.6.1"
    return d.edge == 403 and d.nginx in (301, 308) and is_guarded and x.request["host"].lower().startswith("shop.test")


@accept("fetch cookie")
def analytics_cookies(d, x):
    """On a cached path, the origin gets no cookies of analytics."""
    return x.request.method in ("GET", "HEAD") and d.nginx == f"_ga=GA1.2.3; {d.edge}"


# Compression

@accept("answer (content-encoding|etag|vary|accept-ranges|content-length)")
def documented_coding(d, x):
    """An edge also makes br, and gives what it compresses a tag of its own. nginx makes only gzip, and weakens the origin's tag."""
    coding = x.edge.answer["content-encoding"] or "".join(re.findall(r"-edge(?:-weak)?-(\w+)", x.edge.answer["etag"]))
    if not (coding and coding in codings(x.request) and is_text(x) and not keeps_plain(x) and not may_be_secret(x) and not is_own(x)):
        return False
    return d.edge in {
        "answer content-encoding": [coding], "answer etag": [tag_of_variant(plain(x)["etag"], coding)],
        "answer vary": [sorted({*(d.nginx or []), "Accept-Encoding"})], "answer accept-ranges": [None, "bytes"],
        "answer content-length": [] if d.edge and d.nginx and x.nginx.answer["content-encoding"] == coding else [d.edge]}[d.aspect]


@accept("answer (content-encoding|etag|vary|accept-ranges|content-length)")
def left_plain(d, x):
    """An edge does not compress errors, ranges, answers with no-transform, a HEAD that passes, or pages that BREACH could attack."""
    is_exempt = keeps_plain(x) or x.request.method == "HEAD" and x.edge.fetches or may_be_secret(x)
    return is_exempt and is_text(x) and not is_own(x) and is_as_at_origin(d, x)


@accept("answer vary")
def vary_of_the_whole_text(d, x):
    """An edge answers conditions and ranges with the Vary of the whole text. nginx adds Accept-Encoding only where it could compress."""
    is_partial = x.edge.answer.status == 304 or x.request["range"]
    return is_partial and is_text(x) and d.edge == sorted({*(d.nginx or []), "Accept-Encoding"})


@accept("fetch accept-encoding")
def few_spellings_of_codings(d, x):
    """An edge asks for the codings in one of few spellings, so that similar viewers share a copy. It asks for plain bytes to cut them."""
    return is_cached(x) and (d.edge == fetched_codings(x.request) or d.edge == "identity" and wants_plain_range(x))


@accept("status")
def tag_of_another_coding(d, x):
    """A viewer that names the tag of the plain bytes gets the compressed copy in full, because that has another tag."""
    is_compressed = "-edge-" in x.edge.answer["etag"]
    return (d.edge, d.nginx) == (200, 304) and is_compressed and "v1" in x.request["if-none-match"]


@accept("fetch if-none-match")
def tag_for_the_origin(d, x):
    """An edge gives the origin its own tag back. nginx passes on the tag that it has weakened."""
    return x.request["if-none-match"] == LAST_TAG and d.nginx == f"W/{d.edge}"


# Conditions and ranges

@accept("status")
def confirms_without_a_copy(d, x):
    """An edge answers a condition as the origin would. nginx drops it, and applies it only to an answer that it stores."""
    return (d.edge, d.nginx) == (304, 200) and bool(x.nginx.fetches) and direct(x).status == 304


@accept("status", "body", "answer (content-range|content-encoding|content-type|etag|vary)")
def ranges_of_the_origins_bytes(d, x):
    """An edge cuts ranges from the origin's bytes of any answer. nginx needs a stored one with a length."""
    differs = d.aspect == "status" and d.nginx in (200, 206, 416) or x.resource.compresses or d.aspect == "answer content-type"
    return is_cached(x) and differs and has_right_ranges(x)


@accept("status")
def personal_range_passes(d, x):
    """An edge leaves a range that may be personal to the origin, which may ignore it. nginx cuts it from its copy."""
    is_passed = any(request["range"] for request, _ in x.edge.fetches[-1:]) and (is_personal_range(x) or not may_store(x))
    return d.nginx in (206, 416) and is_passed and d.edge == direct(x).status == 200


@accept("body", "answer (content-encoding|etag|content-length)")
def whole_for_a_range(d, x):
    """If an edge answers a range with the whole object, that has the origin's bytes too."""
    return is_cached(x) and x.request["range"] and x.resource.compresses and is_as_at_origin(d, x)


@accept("fetch (range|if-range|if-none-match|if-modified-since)")
def conditions_pass(d, x):
    """An edge passes on ranges and conditions if it does not mean to store the answer. nginx drops them on each cached path."""
    name = d.aspect.removeprefix("fetch ")
    is_passed = "fwd-status" not in x.edge.answer["cache-status"].split(", ")[-1]
    return d.nginx is None and is_passed and d.edge == sent(x)[name]


@accept("fetch (if-none-match|if-modified-since|method)")
def confirms_its_copies(d, x):
    """An edge keeps an answer without a lifetime, and asks the origin with a GET to confirm it. nginx fetches it again."""
    held = [answer for e in x.earlier for _, answer in e.edge.fetches if answer.status != 304 and may_store(e)]
    if d.aspect == "fetch method":
        return held and (d.edge, d.nginx) == ("GET", "HEAD")
    if d.aspect == "fetch if-modified-since":
        return d.nginx is None and any(d.edge == answer["last-modified"] for answer in held)
    return d.nginx is None and set(d.edge.split(", ")) <= {answer["etag"] for answer in held}


@accept("answer accept-ranges")
def accept_ranges(d, x):
    """An edge repeats the origin's Accept-Ranges. nginx writes its own, for the whole answers of which it could cut a range."""
    return is_cached(x) and is_as_at_origin(d, x)


@accept("answer (content-type|content-encoding)")
def description_in_a_confirmation(d, x):
    """The 304 of an edge describes the copy that it confirms, which RFC 9110 allows."""
    return x.edge.answer.status == 304 and d.nginx is None and is_as_at_origin(d, x)


@accept("body", "answer .*")
def unsatisfiable_range(d, x):
    """An edge answers 416 without a body, and forbids to store that. nginx sends its error page, with some headers twice."""
    return x.edge.answer.status == 416 and has_right_ranges(x) and x.nginx.answer.body.startswith(b"<html>")


# Which requests reach the origin

@accept("fetch (cache-control|pragma)")
def reloads_in_a_cdn(d, x):
    """Without obey-reloads, an edge drops a viewer's Cache-Control and Pragma on cached paths. That is the default in a CDN."""
    return x.is_cdn and d.edge is None and x.request[d.aspect.removeprefix("fetch ")] and "/live/" not in x.request.target


@accept("fetch cache-control", "fetches")
def no_cache_after_a_write(d, x):
    """After a write, an edge of a CDN asks with no-cache, so that the other edges do not answer with their old copy."""
    asks_anew = is_cached(x) and any(request["cache-control"] == "no-cache" for request, _ in x.edge.fetches)
    return x.is_cdn and d.edge in ("no-cache", 1) and asks_anew and any(e.request.method not in ("GET", "HEAD") for e in x.earlier)


@accept("fetches")
def head_after_a_write(d, x):
    """After a write, also a failed one, an edge of a CDN asks no other edge for a HEAD."""
    writes = [e for e in x.earlier if e.request.method not in ("GET", "HEAD") and e.edge.fetches]
    return x.is_cdn and (d.edge, d.nginx) == (1, 0) and x.request.method == "HEAD" and bool(writes)


@accept("fetches")
def reloads_at_a_single_edge(d, x):
    """A single edge obeys reloads by default."""
    return (d.edge, d.nginx) == (1, 0) and not x.is_cdn and x.request["cache-control"]


@accept("fetches")
def no_copy_for_this_request(d, x):
    """Unlike nginx, an edge drops a copy after a write, keeps one for each coding, and stores no answer that may be personal."""
    def has_left_a_copy(e):
        if is_personal_range(e):
            return False
        is_dropped = any(is_write(later) for later in x.earlier[len(e.earlier):])
        has_coding = not is_text(x) and not x.resource.compresses and "Accept-Encoding" not in x.resource["vary"]
        return may_store(e) and not is_dropped and (has_coding or fetched_codings(e.request) == fetched_codings(x.request))

    return (d.edge, d.nginx) == (1, 0) and not any(has_left_a_copy(e) for e in x.earlier if has_same_key(e, x))


@accept("fetches")
def no_page_for_a_personal_request(d, x):
    """An edge gives a viewer with a personal header only a stored page that says public."""
    return (d.edge, d.nginx) == (1, 0) and not may_reuse(x)


@accept("fetches")
def head_while_the_copy_arrives(d, x):
    """An edge lets a HEAD pass until the copy is complete. The viewer that caused the fetch may have had its answer before that."""
    fetched = [e for e in x.earlier if e.edge.fetches and may_store(e) and has_same_key(e, x)]
    may_still_arrive = fetched and (fetched[-1] is x.earlier[-1] or fetched[-1].edge.answer.status in (206, 304, 416))
    return (d.edge, d.nginx) == (1, 0) and x.request.method == "HEAD" and may_still_arrive


@accept("fetches")
def copy_for_similar_requests(d, x):
    """An edge leaves the spelling of Accept-Encoding and the cookies of analytics out of its key."""
    def differs_in_spelling(e):
        names = [name for name in ("accept-encoding", "cookie") if name in x.resource["vary"].lower()]
        return any(e.request[name] != x.request[name] for name in names)

    return (d.edge, d.nginx) == (0, 1) and any(may_store(e) and has_same_key(e, x) and differs_in_spelling(e) for e in x.earlier)


@accept("fetches")
def copy_after_an_unsatisfiable_range(d, x):
    """An edge stores the object that it has fetched for a range beyond its end. nginx does not."""
    is_after_416 = any(may_store(e) and has_same_key(e, x) and e.nginx.answer.status == 416 for e in x.earlier)
    return (d.edge, d.nginx) == (0, 1) and is_after_416


@accept("fetches")
def range_of_an_answer_that_is_not_stored(d, x):
    """An edge asks for the whole object, and for the range once it knows that it may not store it. nginx asks only once."""
    ranges = [request["range"] for request, _ in x.edge.fetches]
    return x.resource.status == 200 and not may_store(x) and ranges == ["", x.request["range"] or None]


@accept("fetches")
def range_of_a_compressed_answer(d, x):
    """An edge fetches the plain bytes of a text that it compresses. It leaves a range to an origin that compresses without ranges."""
    if not (is_cached(x) and x.request["range"] and x.resource.status == 200 and x.edge.fetches and d.edge <= d.nginx + 2):
        return False
    last = x.edge.fetches[-1][0]
    is_left_to_origin = last["range"] and x.resource.compresses and not x.resource.has_ranges
    return is_left_to_origin or last["accept-encoding"] == "identity" and wants_plain_range(x)


@accept("fetches")
def looks_for_a_folder(d, x):
    """With an index object, an edge asks whether a missing path is a folder. Then it asks again for an error that it could not store."""
    path, mark, query = normal(sent(x).target).partition("?")
    targets = [request.target for request, _ in x.edge.fetches if request.target.split("?")[0] != f"{path}/index.html"]
    may_be_folder = is_file(x) and x.resource.status in (403, 404) and "." not in path.rpartition("/")[2].rstrip(".")
    return may_be_folder and len(targets) == d.edge - 1 and targets in ([], [path + mark + query], [path + mark + query] * 2)
