"""HTTP requests to the servers that a test has started."""
from __future__ import annotations

import http.client
import json
import socket
import ssl
from typing import Any, NamedTuple

from harness.claims import HANG_S


class Answer(NamedTuple):
    status: int  # 0 if the connection was refused or reset
    headers: http.client.HTTPMessage
    text: str

    def json(self) -> Any:
        return json.loads(self.text)


class LocalConnection(http.client.HTTPConnection):
    """HTTP over ephord's local socket."""

    def __init__(self, path: str, timeout: float = 10) -> None:
        super().__init__("ephord", timeout=timeout)
        self.path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


def connect(where: int | str, tls: ssl.SSLContext | None) -> http.client.HTTPConnection:
    if isinstance(where, str):
        return LocalConnection(where, HANG_S)
    if tls is not None:
        return http.client.HTTPSConnection("localhost", where, timeout=HANG_S, context=tls)
    return http.client.HTTPConnection("127.0.0.1", where, timeout=HANG_S)


def request(where: int | str, path: str = "/", body: str | bytes | None = None, method: str = "",
            tls: ssl.SSLContext | None = None, **headers: str) -> Answer:
    """`where` is a port of 127.0.0.1 or the path of a socket. A body makes POST the default method. Underscores in the
    names of headers become hyphens. Redirections are not followed."""
    connection = connect(where, tls)
    try:
        connection.request(method or ("GET" if body is None else "POST"), path, body,
                           {name.replace("_", "-"): value for name, value in headers.items()})
        answer = connection.getresponse()
        return Answer(answer.status, answer.headers, answer.read().decode())
    except (ConnectionError, FileNotFoundError):
        return Answer(0, http.client.HTTPMessage(), "")
    finally:
        connection.close()
