"""The viewers of one side. Each one keeps its connections open, so that a wrong length spoils its next answer."""
import socket
from dataclasses import replace
from messages import Message, read_body, read_head
from visits import LAST_TAG


class Viewers:
    def __init__(self, servers):
        self.servers, self.connections, self.last_tag = servers, {}, None

    def ask(self, step):
        """Returns the answer. Its status is 0 if the server gave no complete one."""
        route = step.viewer, self.servers[step.door % len(self.servers)]
        if route not in self.connections:
            connection = socket.create_connection((route[1], 80), timeout=20, source_address=(step.viewer, 0))
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.connections[route] = connection, connection.makefile("rb")
        headers = [(name, self.last_tag if value == LAST_TAG else value) for name, value in step.request.headers]
        try:
            answer, is_reusable = exchange(replace(step.request, headers=headers), *self.connections[route])
        except (OSError, EOFError, ValueError) as error:
            answer, is_reusable = Message(f"HTTP/1.1 0 {error!r}"), False
        if not is_reusable:
            self.hang_up(route)
        self.last_tag = answer["etag"] or '"none"'
        return answer

    def hang_up(self, route):
        for part in self.connections.pop(route):
            part.close()

    def close(self):
        for route in list(self.connections):
            self.hang_up(route)


def exchange(request, connection, stream):
    connection.sendall(request.head())
    answer = read_head(stream) if request["expect"] else None
    sends_body = answer is None or answer.status == 100
    if sends_body:
        try:
            connection.sendall(request.framed_body())
        except ConnectionError:
            pass  # The server has refused the body, and its answer says why.
    while answer is None or answer.status < 200:
        answer = read_head(stream)
    if request.method != "HEAD" and answer.status not in (204, 304):
        read_body(stream, answer)
    closes = "close" in answer["connection"] + request["connection"] or request.line.endswith("1.0")
    return answer, sends_body and not closes
