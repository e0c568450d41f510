"""HTTP/1.1 messages as they are on the wire. The library's client and server would mend or refuse some of them."""
import gzip, subprocess, zlib
from dataclasses import dataclass, field


@dataclass
class Message:
    line: str
    headers: list = field(default_factory=list)
    body: bytes = b""

    method = property(lambda self: self.line.split(" ")[0])
    target = property(lambda self: self.line.split(" ")[1])
    status = property(lambda self: int(self.line.split(" ")[1]))

    def values(self, name):
        return [value for key, value in self.headers if key.lower() == name]

    def __getitem__(self, name):
        """The values of a header as one list, or an empty text."""
        return ("; " if name == "cookie" else ", ").join(self.values(name))

    def head(self):
        return "\r\n".join([self.line, *(f"{name}: {value}" for name, value in self.headers), "", ""]).encode("latin-1")

    def framed_body(self):
        if not self["transfer-encoding"]:
            return self.body
        size = len(self.body) // 3 + 1
        chunks = [self.body[start:start + size] for start in range(0, len(self.body), size)]
        return b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in [*chunks, b""])

    def decoded_body(self):
        if not self.body or self.status == 206:
            return self.body
        try:
            if self["content-encoding"] == "br":
                return subprocess.run(["brotli", "-d"], input=self.body, capture_output=True, check=True).stdout
            return gzip.decompress(self.body) if self["content-encoding"] == "gzip" else self.body
        except (OSError, EOFError, zlib.error, subprocess.CalledProcessError):
            return b"undecodable: " + self.body

    def __str__(self):
        lines = [self.line[:200], *(f"{name}: {value:.200}" for name, value in self.headers)]
        return "\n".join("      " + line for line in lines + [f"({len(self.body)} bytes) {self.body[:80]}"] * bool(self.body))


def read_line(stream):
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise EOFError("the connection ended early")
    return line[:-2].decode("latin-1")


def read_exactly(stream, length):
    data = stream.read(length)
    if len(data) < length:
        raise EOFError("the connection ended within a body")
    return data


def read_head(stream):
    message = Message(read_line(stream))
    while line := read_line(stream):
        name, value = line.split(":", 1)
        message.headers.append((name, value.strip(" \t")))
    return message


def read_body(stream, message):
    if message["transfer-encoding"]:
        while length := int(read_line(stream), 16):
            message.body += read_exactly(stream, length)
            read_line(stream)
        while read_line(stream):
            pass
    elif message["content-length"]:
        message.body = read_exactly(stream, int(message["content-length"]))
    elif message.line.startswith("HTTP/"):
        message.body = stream.read()
