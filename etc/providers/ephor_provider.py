"""What the included providers share: the contract of providers.md in Ephor's documentation, and an HTTP client."""
from __future__ import annotations

import abc
import http.client
import ipaddress
import json
import os
import re
import ssl
import sys
import urllib.parse
from collections.abc import Callable
from typing import Any, NamedTuple, NoReturn

REQUEST_SECONDS = 8
BODY_MAX = 4 << 20
EXIT_ELSEWHERE = 7
EXIT_USAGE = 64


class Failure(Exception):
    """A later call may succeed."""
    outcome = "retry"

    def __init__(self, text: str, after: int = 0, operation: str = "", code: str = "") -> None:
        super().__init__(text)
        self.after = after
        self.operation = operation
        self.code = code  # This is the API's name for the error.


class InProgress(Failure):
    """The API has accepted the change. The next call receives `operation`."""
    outcome = "in-progress"


class Permanent(Failure):
    """An operator has to fix this, and it affects all nodes."""
    outcome = "permanent"


class NotThisNode(Failure):
    """Another node may succeed."""
    outcome = "not-this-node"


def variable(name: str) -> str:
    return os.environ.get("EPHOR_" + re.sub("[^0-9A-Za-z]", "_", name), "")


def param(name: str, default: str | None = None) -> str:
    value = variable(f"PARAM_{name}") or default
    if value is None:
        raise Permanent(f"params.{name} is missing")
    return value


def number_param(name: str, default: int, most: int) -> int:
    text = param(name, str(default))
    if not text.isdecimal() or int(text) > most:
        raise Permanent(f"params.{name}: '{text}' is not a number from 0 to {most}")
    return int(text)


def node_value(name: str, which: str = "") -> str:
    """A label of the node, which params.NAME_NODE overrides for one VIP; "" if there is neither."""
    return variable(f"PARAM_{name}_{variable(f'{which}NODE')}") or variable(f"{which}LABEL_{name}")


def vip_address() -> ipaddress.IPv4Address | ipaddress.IPv6Address:
    try:
        return ipaddress.ip_address(variable("VIP"))
    except ValueError:
        raise Permanent(f"'{variable('VIP')}' is not an IP address") from None


def read_secret() -> str:
    data = sys.stdin.buffer.read(BODY_MAX)
    return data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", "replace").strip()


def parse_settings(text: str) -> dict[str, str]:
    """Reads NAME=VALUE as in INI files and in scripts that export variables. Names become lower case."""
    settings: dict[str, str] = {}
    for line in text.splitlines():
        found = re.fullmatch(r"""(?:export\s+)?(\w+)\s*=\s*(["']?)(.*?)\2(?:\s+[#;].*)?""", line.strip())
        if found and settings.setdefault(found[1].lower(), found[3]) != found[3]:
            raise Permanent(f"secret_file sets {found[1]} twice; keep one set of credentials")
    return settings


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> Any:
        try:
            return json.loads(self.body)
        except ValueError:
            raise self.failure("the answer is not JSON") from None

    def failure(self, text: str, kind: type[Failure] | None = None, code: str = "") -> Failure:
        """Without a kind, the status decides."""
        if kind is None:
            kind = Permanent if self.status in (400, 401, 403, 404, 405, 422) else Failure
        after = self.headers.get("Retry-After", "")
        return kind(f"{text} (HTTP {self.status})", int(after) if after.isdecimal() else 0, code=code)


def connect(url: urllib.parse.SplitResult, ca_file: str) -> http.client.HTTPConnection:
    if url.scheme not in ("http", "https") or not url.hostname:
        raise Permanent(f"'{url.geturl()}' is not an http or https URL")
    if url.scheme == "http":
        return http.client.HTTPConnection(url.netloc, timeout=REQUEST_SECONDS)
    source = "params.ca_file" if param("ca_file", "") else "secret_file"
    try:
        context = ssl.create_default_context(cafile=param("ca_file", ca_file) or None)
    except OSError as error:
        raise Permanent(f"{source}: cannot use the CA file '{param('ca_file', ca_file)}': {error}") from None
    return http.client.HTTPSConnection(url.netloc, timeout=REQUEST_SECONDS, context=context)


def request(method: str, url: str, headers: dict[str, str], body: bytes | dict[str, Any] | None = None,
            ca_file: str = "") -> Response:
    """Follows no redirects, which would carry the credentials to another server."""
    parts = urllib.parse.urlsplit(url)
    if isinstance(body, dict):
        body, headers = json.dumps(body).encode(), {**headers, "Content-Type": "application/json"}
    if not all(value.isascii() and value.isprintable() for value in headers.values()):
        raise Permanent("the credentials contain a line break or another invalid character")
    try:
        connection = connect(parts, ca_file)
        connection.request(method, (parts.path or "/") + (parts.query and f"?{parts.query}"), body,
                           {"User-Agent": "ephor", **headers})
        answer = connection.getresponse()
        response = Response(answer.status, answer.msg, answer.read(BODY_MAX))
    except ssl.SSLCertVerificationError as error:
        raise Permanent(f"{parts.netloc}: {error.verify_message}; check params.ca_file") from None
    except (OSError, http.client.HTTPException) as error:
        raise Failure(f"{parts.netloc}: {error}") from None
    connection.close()
    return response


class Provider(abc.ABC):
    """One call for one address and one node. Methods raise a Failure unless they succeed."""

    def pace_ms(self) -> int:
        """By how much this call delays the next periodic one. The default bounds the processor time."""
        return 500

    @abc.abstractmethod
    def leads_to_node(self) -> bool:
        """Is the address routed to the node?"""

    @abc.abstractmethod
    def acquire(self) -> None:
        """Routes the address to the node."""

    @abc.abstractmethod
    def release(self) -> None:
        """Removes the route if it leads to the node."""

    @abc.abstractmethod
    def validate(self) -> None:
        """Tests whether acquire would succeed, and changes nothing."""


def report(failure: Failure) -> NoReturn:
    print(f"ephor-outcome: {failure.outcome}")
    if failure.after:
        print(f"ephor-after: {failure.after}s")
    if failure.operation:
        print(f"ephor-operation: {failure.operation}")
    sys.exit(" ".join(str(failure).split()))


def main(make: Callable[[], Provider]) -> NoReturn:
    verb = sys.argv[-1]
    if verb not in ("acquire", "release", "status", "validate") or not variable("VIP"):
        print(f"{sys.argv[0]} is run by ephord; see ephor-providers(7)", file=sys.stderr)
        sys.exit(EXIT_USAGE)
    print("ephor-contract: 2", flush=True)  # Ephor needs this line even if the API never answers.
    provider = None
    is_periodic = verb in ("status", "validate")
    try:
        provider = make()
        if verb == "status":
            sys.exit(0 if provider.leads_to_node() else EXIT_ELSEWHERE)
        getattr(provider, verb)()
        sys.exit(0)
    except Failure as failure:
        is_periodic |= isinstance(failure, (Permanent, NotThisNode))
        report(failure)
    except (LookupError, TypeError, AttributeError, ValueError) as error:
        report(Failure(f"unexpected answer of the API: {error!r}"))
    finally:
        if provider and is_periodic:
            print(f"ephor-pace: {provider.pace_ms()}ms")
