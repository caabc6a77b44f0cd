"""What shows the effect of each setting of checks. A new type needs a line in MINIMAL, and a new setting an Effect.

In values, @PORT@ is the port of the check's server, @NAME@ its name and @DIR@ the folder of the test. Keys that begin
with an underscore are for the test: _certificate, _delay, _document and _reticent describe the server. A _resting
check never runs, an _unlisted one is not listed by its node, an _unanswered one may hang, and _page reads its page."""
from dataclasses import dataclass, field, replace

from servers import DATAGRAMS, STREAMS

URL, OID = "http://127.0.0.1:@PORT@", "1.3.6.1.4.1.32473"
MARK, PASSWORD = "~" * 12, "<" * 12  # HTTP/2 does not compress these texts.
MORE_RUNS = "more runs"  # In place of a pattern. Any check may get a few extra runs, so they are compared.
NEVER = "@~:"  # No value is acceptable.
SERVED = " ".join([*DATAGRAMS, *STREAMS])
FIGURES, SQL = "load memory disk process file", "mysql postgres"


def shell(text):
    return ["/bin/sh", "-c", text]


# The least that makes a check of each type OK.
MINIMAL = {
    **{kind: {"port": "@PORT@"} for kind in SERVED.split()},
    **{kind: {} for kind in "agent passive icmp load memory disk".split()},
    "plugin": {"command": ["/bin/echo", "fine"]},
    "http": {"url": URL},
    "dns": {"port": "@PORT@", "query": "example.org"},
    "prometheus": {"port": "@PORT@", "query": "up"},
    "snmp": {"port": "@PORT@", "oid": f"{OID}.2.1"},
    "module": {"port": "@PORT@", "module": "echo"},
    "holder": {"scope": "vip"},
    "compare": {"of": "source"},
    "process": {"process": "ephord"},
    "file": {"file": "/dev/null"},
    "host": {"exclude": ["*"]},
}


@dataclass
class Effect:
    """What is observed of a check matches the pattern with this value of the setting, and does not without it."""
    setting: str
    value: object
    pattern: str
    types: str = ""  # All that the schema allows, these, or with "not" all others.
    needs: dict = field(default_factory=dict)  # Without these settings, config check has to report it.
    given: dict = field(default_factory=dict)  # These only make the effect visible.


def in_policy(setting, value, pattern, types=""):
    """For effects that need a cluster, a history, other users or a slow node. The code behind these fields is the
    same for all types, and has tests of its own."""
    return Effect(setting, value, rf"policy .*\b{pattern}\b", types, given={"_resting": True})


def ranges(types, prefix="", **more):
    return [Effect(prefix + state, NEVER, f"^{state} ", types, **more) for state in ("warning", "critical")]


def tls(types, needs, given):
    private = {**given, "_certificate": "private"}
    expiring = types.replace("prometheus", "")
    return [
        Effect("tls_verify", False, "^ok ", types, needs, private),
        Effect("tls_ca", "@DIR@/private.pem", "^ok ", types, needs, private),
        Effect("tls_name", "other.example", "^(critical|unknown) ", types, needs, given),
        Effect("tls_warning_days", 200, "^warning .*expires", expiring, needs, given),
        Effect("tls_critical_days", 200, "^critical .*expires", expiring, needs, {**given, "tls_warning_days": 0}),
        Effect("tls_cert", "@DIR@/private.pem", r"\[TLS .*'private'", types,
               {**needs, "tls_cert": "@DIR@/public.pem", "tls_key": "@DIR@/public.key"}, given),
        Effect("tls_key", "@DIR@/public.key", r"\[TLS .*'public'", types,
               {**needs, "tls_cert": "@DIR@/public.pem", "tls_key": "@DIR@/wrong.key"}, given),
    ]


def failing(types, given):
    return [Effect("fall", 8, "attempt=[1-7] ", types, given=given),
            Effect("retry", "50ms", MORE_RUNS, types, given={**given, "fall": 8})]


STARTING_WITH_TLS = " ".join(kind for kind in STREAMS if kind not in ("http", "tls", "module", "mysql", "postgres"))
USER, SECRET = {"user": "alice"}, {"secret_file": "@DIR@/secret"}
HTTPS, STEP = {"url": "https://127.0.0.1:@PORT@"}, {"steps[].url": f"{URL}/moved"}
LOGOUT = {**STEP, "logout[].url": URL}
REMOTE, OFTEN = {"via": "ssh"}, {"interval": "1s"}
HANGING = {"command": ["/bin/sleep", "60"], "timeout": "60ms", **OFTEN}  # A busy node may miss a run.
TABLE = {"oid": f"{OID}.2", "names_oid": f"{OID}.1"}
SIGNED = {"user": "secure", "auth": "sha256", **SECRET}
MEMORY = {"exclude": ["[!m]*", "md*"], "items[].match": "memory", "items[].warning": "~:", "items[].critical": "~:"}

EFFECTS = [
    # All types
    Effect("use", ["resting"], "rests=True"),
    Effect("hours", ["@LATER@"], "rests=True"),
    Effect("description", "Its purpose", "Its purpose", given={"_resting": True, "_page": True}),
    Effect("runbook", "https://example.org/help", "example.org/help", given={"_resting": True, "_page": True}),
    Effect("apply", ["wants=@NAME@"], "id=(vip/)?labelled", given={"_resting": True}),
    Effect("scope", "node", "id=node/", "not agent holder compare", given={"_resting": True}),
    Effect("nodes", ["here"], "id=node/here/", "not agent holder compare", {"scope": "node"},
           {"_resting": True, "_unlisted": True}),
    Effect("interval", "1s", MORE_RUNS, "not passive compare"),
    Effect("interval", "1s", MORE_RUNS, "compare", given={"interval": "1d"}),
    Effect("interval", "1s", r"\(stale\)", "passive", given={"fresh": "1ms"}),
    Effect("timeout", "50ms", "within 50ms", SERVED.replace("tcp", ""), given={"_delay": 3600, "timeout": "60ms"}),
    Effect("timeout", "50ms", "50ms", "tcp", given={"expect": "more", "timeout": "60ms"}),
    Effect("timeout", "50ms", "50ms", "icmp", given={"host": "192.0.2.250", "timeout": "60ms"}),
    *(Effect("timeout", "50ms", "50ms", "plugin", given={**HANGING, **where}) for where in ({}, REMOTE)),
    Effect("slow", "1ms", r"\(slow\)", SERVED.replace("tcp", "icmp agent"), given={"_delay": 0.01}),
    Effect("slow", "1ms", r"\(slow\)", "tcp", given={"_delay": 0.01, "expect": "hello"}),
    Effect("slow", "1ms", r"\(slow\)", "plugin", given={"command": shell("sleep 0.01; echo fine")}),
    *failing(SERVED.replace("http", ""), {"port": 1}),
    *failing("http", {"url": "http://127.0.0.1:1"}),
    *failing("plugin", {"command": ["/bin/false"]}),
    *failing(f"{FIGURES} icmp", {"warning": NEVER}),
    in_policy("timeout", "7s", "timeout_ms=7000", f"{FIGURES} host agent holder"),
    in_policy("slow", "7ms", "slow_ms=7", f"{FIGURES} host holder"),
    in_policy("fall", 7, "fall=7", "host agent holder compare"),
    in_policy("retry", "7s", "retry_ms=7000", "host agent holder"),
    in_policy("rise", 7, "rise=7", "not passive"),
    in_policy("trend", "7s", "trend_s=7"),
    in_policy("agree", 2, "agree_count=2"),
    in_policy("vantage", 2, "vantage_count=2", "not compare"),
    in_policy("observers", 2, "observers=2", f"{SERVED} plugin icmp holder"),
    in_policy("confirm", False, "confirm=0", "not passive compare"),
    in_policy("stagger", False, "stagger=0"),
    in_policy("failover", True, "failover=1"),

    # Plugins and passive checks
    Effect("command", ["/bin/echo", MARK], MARK),
    Effect("args", [MARK], MARK, "plugin", {"command": ["/bin/echo", "$ARG1$"], "args": ["first"]}),
    Effect("via", "ssh", "^ok ..: (?!ephor)", given={"command": shell("cat /proc/$$PPID/comm")}),
    in_policy("new_privileges", True, "new_privileges=1"),
    in_policy("raw_sockets", "no", "raw_sockets=no"),
    Effect("resident", True, "stays=.+;", given={"command": ["@DIR@/resident"]}),
    *(effect for where in ({}, REMOTE) for effect in (
        Effect("timeout_state", "unknown", "^unknown .*60ms", given={**HANGING, **where}),
        Effect("exit_status", "script", "^critical ", given={"command": ["/bin/false"], **where}))),
    Effect("fresh", "1ms", r"\(stale\)", given=OFTEN),
    Effect("stale_state", "warning", "^warning ", given={"fresh": "1ms", **OFTEN}),
    Effect("alias", "nickname", "sent to the nickname"),
    in_policy("volatile", True, "volatile=1"),

    # Connections and logins
    Effect("host", "127.0.0.2", "client of 127.0.0.2", "not icmp tcp"),
    Effect("host", "127.0.0.2", "client of 127.0.0.2", "tcp", given={"expect": "hello"}),
    Effect("host", "198.51.100.1", "^(critical|unknown) ", "icmp"),
    Effect("port", 1, "^(critical|unknown) "),
    Effect("tls", "yes", r"\[TLS ", f"{STARTING_WITH_TLS} module"),
    *tls(STARTING_WITH_TLS, {"tls": "yes"}, {}),
    *tls("tls", {}, {}),
    *tls("module", {}, {"tls": "yes"}),  # Only the module knows whether it needs the setting tls.
    *tls("http", HTTPS, {}),
    *(effect for login in ({}, USER) for effect in (
        Effect("tls", "start", r"\[TLS ", SQL, given=login), *tls(SQL, {"tls": "start"}, login))),
    Effect("tls_name", MARK, MARK, "etcd prometheus grpc"),
    Effect("user", "alice", "alice|Basic YWxpY2U6", "not redis"),
    Effect("user", "alice", "alice", "redis", SECRET),
    Effect("secret_file", "@DIR@/secret", PASSWORD, "http prometheus grpc ldap module mqtt redis snmp"),
    Effect("secret_file", "@DIR@/secret", PASSWORD, "ftp imap kafka pop3 postgres", USER),
    Effect("secret_file", "@DIR@/secret", r"alice\x00\x14", "mysql", USER),

    # Questions and answers
    Effect("send", MARK, MARK),
    Effect("expect", "hello", "answered 'hello'", "tcp tls"),
    Effect("expect", "6", "^critical ", "dns snmp ssh"),
    Effect("expect", "6", "^critical ", "http", {"json": "count"}),
    Effect("expect", "6", "^critical ", SQL, {**USER, "query": "SELECT 5"}),
    Effect("query", MARK, MARK, "dns prometheus"),
    Effect("query", MARK, MARK, SQL, USER),
    Effect("database", MARK, MARK, SQL, USER),
    Effect("database", MARK, MARK, "postgres"),
    Effect("role", "primary", "^critical ", f"not {SQL}"),
    Effect("role", "primary", "^critical ", SQL, USER),
    *ranges(f"not http redis {SQL}"),
    *ranges("http", needs={"json": "count"}),
    *ranges("redis", needs={"role": "any"}),
    *ranges(SQL, needs={**USER, "role": "any"}),
    *ranges(SQL, needs={**USER, "query": "SELECT 5"}),
    *(effect for prefix in ("swap_", "brokers_", "followers_") for effect in ranges("", prefix)),
    *ranges("", "inodes_", given={"disks": ["/run"]}),
    *(Effect(prefix + state, "9", f"^warning .*{state} has no effect", types, given={"_reticent": True})
      for prefix, types in (("", "etcd memcached"), ("followers_", "")) for state in ("warning", "critical")),
    Effect("no_data", "warning", "^warning ", "prometheus", given={"_document": {"data": {"resultType": "vector"}}}),
    Effect("no_data", "warning", "^warning ", "snmp", given={"oid": f"{OID}.9"}),
    Effect("record", "MX", r"org\x00\x00\x0f"),
    Effect("packets", 2, "2 of 2"),
    *(Effect(setting, MARK, MARK) for setting in ("base", "service", "replica_set", "process")),
    Effect("arguments", MARK, MARK),
    Effect("path", "/prefix", "GET /prefix/api"),
    Effect("topics", ["absent"], "no topic matches"),
    Effect("module", "absent", "absent.so"),
    Effect("params", {"name": MARK}, MARK),

    # HTTP
    *(effect for prefix, given in (("", {}), ("steps[].", STEP)) for effect in (
        Effect(prefix + "url", f"{URL}/page", "GET /page", given=given),
        Effect(prefix + "method", "PUT", "PUT /", given=given),
        Effect(prefix + "headers", [f"x-mark: {MARK}"], MARK, given=given),
        Effect(prefix + "status", "204", "^critical .status", given=given),
        Effect(prefix + "body", "Welcome", "^critical .body", given=given),
        Effect(prefix + "redirects", 1, "GET /target", given={prefix + "url": f"{URL}/moved"}))),
    Effect("steps", [{"url": f"{URL}/first"}], "GET /first"),
    Effect("steps[].send", MARK, MARK, given=STEP),
    Effect("steps[].store", ["it=json:count"], "GET /5 ",
           given={**STEP, "url": URL + "/{{it}}", "steps[].store": ["it=header:Content-Length"]}),
    Effect("logout", [{"url": f"{URL}/bye"}], "GET /bye", needs=STEP),
    Effect("logout[].url", f"{URL}/bye", "GET /bye", given=LOGOUT),
    Effect("logout[].method", "DELETE", "DELETE /", given=LOGOUT),
    Effect("logout[].headers", [f"x-mark: {MARK}"], MARK, given=LOGOUT),
    Effect("logout[].send", MARK, MARK, given=LOGOUT),
    Effect("logout[].status", "204", "wanted 204", given=LOGOUT),
    Effect("proxy", True, "^unknown .*proxy", given={"url": "http://192.0.2.1:1"}),
    Effect("user", "bob", "GET /bob", "http", given={**USER, "steps[].url": URL + "/{{user}}"}),
    Effect("args", [MARK], MARK, "http", {"url": f"{URL}/$ARG1$", "args": ["first"]}),
    Effect("vhost", "shop.example", "Host: shop.example"),
    Effect("json", "count", "count is 5"),
    Effect("http2", True, r"\[TLS h2", needs=HTTPS),
    Effect("keepalive", True, r"\r\n\r\nGET", given=OFTEN),

    # SNMP
    Effect("oid", f"{OID}.1.1", "uplink"),
    Effect("names_oid", f"{OID}.1", "uplink", given={"oid": f"{OID}.2"}),
    Effect("rows", ["absent"], "absent", needs=TABLE),
    Effect("select", "5", "uplink.?=5", needs={**TABLE, "select_oid": f"{OID}.2", "select": "6"}),
    Effect("select_oid", f"{OID}.2", "uplink.?=5", needs={**TABLE, "select_oid": f"{OID}.1", "select": "5"}),
    Effect("version", "1", r"\x02\x01\x00\x04.{1,3}public"),
    Effect("total_oid", f"{OID}.2.1", "=100%"),
    Effect("rate", "1m", r"\x2b\x06\x01\x02\x01\x01\x03\x00"),
    Effect("scale", "8", "=40;"),
    Effect("auth", "sha256", "^ok ", needs={**SIGNED, "user": "signed", "auth": "md5"}),
    Effect("privacy", "aes128", "^ok ", needs=SIGNED),
    Effect("privacy_secret_file", "@DIR@/second", "^ok ", needs={**SIGNED, "user": "two", "privacy": "aes128"},
           given={"_unanswered": True}),
    Effect("context", "backstage", "backstage", needs=USER),

    # Nodes and comparisons
    Effect("disks", ["/run"], "/run is"),
    Effect("file", "/absent", "there is no /absent"),
    Effect("missing", "warning", "^warning ", given={"file": "/absent"}),
    Effect("exclude", MEMORY["exclude"], "memory is"),
    Effect("items", [{"match": "memory", "warning": "77"}], "%;77;", given={"exclude": MEMORY["exclude"]}),
    Effect("items[].match", "load", "%;90;97", given=MEMORY),
    *ranges("", "items[].", given=MEMORY),
    Effect("items[].state", "critical", "^critical ", given={**MEMORY, "items[].warning": NEVER}),
    Effect("of", "second", "another"),
    Effect("value", "count", "^ok .*'5'"),
    Effect("lag_max", 7, "lag=0;;7", given={"value": "count"}),
]

# An override has the effect of the setting that it replaces.
OVERRIDDEN = [replace(effect, setting=f"overrides[].{effect.setting}",
                      given={**effect.given, "overrides[].select": ["*"],
                             **({"exclude": []} if effect.setting == "exclude" else {})})
              for effect in EFFECTS if not effect.needs and effect.setting in (
                  "warning", "critical", "swap_warning", "swap_critical", "inodes_warning", "inodes_critical", "slow",
                  "exclude", "items")]

# Other settings cancel the effect of the first one: types, settings, and a word of the remedy.
CANCELLED = [
    ("http", {"expect": "Welcome", "json": ""}, "body"),
    ("http", {"send": "text", "method": "HEAD"}, "POST"),
    ("http", {"steps[].send": "text", "steps[].method": "HEAD", **STEP}, "method"),
    ("http", {"headers": ["Accept: */*", "Cookie a=1"]}, "Name: value"),
    ("http", {**USER, **STEP}, "{{user}}"),
    ("http", {"tls_verify": False, "url": "$ARG1$://127.0.0.1", "args": ["http"], **STEP}, "https://"),
    ("http", {"tls_ca": "@DIR@/private.pem", "tls_verify": False, **HTTPS}, "tls_verify"),
    ("tls", {"tls_ca": "@DIR@/private.pem", "tls_verify": False}, "tls_verify"),
    ("tls", {"tls_warning_days": 3}, "tls_critical_days"),
    ("prometheus", {"tls_warning_days": 30, "tls": "yes"}, '"http"'),
    ("plugin", {"new_privileges": True, **REMOTE}, "remove"),
    ("plugin http smtp", {"slow": "2s", "timeout": "2s"}, "timeout"),
    (SQL, {"expect": "1", "role": "any", **USER}, "query"),
    (SQL, {"critical": "1", "role": "master", "failover": False, **USER}, '"any"'),
    ("redis", {"warning": "1", "role": "primary", "failover": False}, '"any"'),
    ("snmp", {"expect": "0", "rate": "1m"}, "critical"),
    ("snmp", {"expect": "20", "scale": "0.1"}, "critical"),
    ("http", {"body": "Welcome", "method": "HEAD"}, "GET"),
    ("icmp", {"warning": "20", "packets": 1}, "packets"),
    ("host", {"items[].warning": "1", "items[].match": "clock"}, "state"),
    ("host", {"items[].critical": "1", "items[].match": "/srv mount"}, "state"),
    ("host", {"items[].match": "/srv"}, "state"),
    ("passive", {"stale_state": "critical", "fresh": "0s"}, "fresh"),
    ("compare", {"interval": "100ms"}, "there"),
]
