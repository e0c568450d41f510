"""Finds all that a viewer or the origin can tell apart, except the order of headers, the case of their names and reason phrases."""
from dataclasses import dataclass
from messages import Message
from visits import Step


@dataclass
class Result:
    answer: Message
    fetches: list       # The requests that the origin got, each with its answer.

    def __str__(self):
        fetches = "".join(f"    the origin got\n{request}\n    and answered\n{answer}\n" for request, answer in self.fetches)
        return (fetches or "    the origin got nothing\n") + f"    the viewer got\n{self.answer}"


@dataclass
class Exchange:
    step: Step
    edge: Result
    nginx: Result
    earlier: list       # The exchanges of the same visit.
    is_cdn: bool
    scheme: str

    request = property(lambda self: self.step.request)
    resource = property(lambda self: self.step.resource)

    def __str__(self):
        return f"  {self.step.viewer} sent\n{self.request}\n  through the edge\n{self.edge}\n  through nginx\n{self.nginx}"


@dataclass
class Difference:
    aspect: str
    edge: object
    nginx: object

    def __str__(self):
        return f"{self.aspect}: {self.edge!r:.150} with the edge, {self.nginx!r:.150} with nginx"


def header_pairs(place, ours, theirs):
    """A missing header is None. Repeated headers equal their list, except for Set-Cookie. Vary is a set."""
    def value(message, name):
        if not message.values(name):
            return None
        if name == "vary":
            return sorted(set(message[name].split(", ")))
        return message.values(name) if name == "set-cookie" else message[name]

    for name in sorted({name.lower() for name, _ in ours.headers + theirs.headers}):
        yield f"{place} {name}", value(ours, name), value(theirs, name)


def content(answer):
    """The decoded body. The parts of a multipart answer count without their random boundary."""
    boundary = answer["content-type"].partition("byteranges; boundary=")[2]
    return answer.body.replace(boundary.encode(), b"").strip() if boundary else answer.decoded_body()


def pairs(edge, nginx):
    yield "status", edge.answer.status, nginx.answer.status
    if edge.answer.status == nginx.answer.status:
        yield "body", content(edge.answer), content(nginx.answer)
        yield from header_pairs("answer", edge.answer, nginx.answer)
    yield "fetches", len(edge.fetches), len(nginx.fetches)
    for (ours, _), (theirs, _) in zip(edge.fetches, nginx.fetches):
        yield "fetch method", ours.method, theirs.method
        yield "fetch target", ours.target, theirs.target
        yield "fetch body", ours.body, theirs.body
        yield from header_pairs("fetch", ours, theirs)


def differences(exchange):
    return [Difference(aspect, edge, nginx) for aspect, edge, nginx in pairs(exchange.edge, exchange.nginx) if edge != nginx]
