"""BIND or Knot as the primary of example.test, which accepts updates below svc.example.test with one key."""
import os
import subprocess

SECRET = "c2VjcmV0LW9mLXRoZS10ZXN0LTAxMjM0NTY3ODlhYmM="
KEY = f'key "ephor" {{\n\talgorithm hmac-sha256;\n\tsecret "{SECRET}";\n}};\n'
DNSPYTHON = "/usr/lib/python3/dist-packages/dns"
ZONE = """$TTL 5
@ SOA ns hostmaster 1 3600 600 86400 5
@ NS ns
ns A 127.0.0.1
alias.svc CNAME ns
"""
CONFIGURATIONS = {"named": """{key}
controls {{ }};
options {{ directory "{dir}"; pid-file none; session-keyfile none; listen-on port {port} {{ {host}; }};
    listen-on-v6 {{ none; }}; recursion no; dnssec-validation no; notify no; }};
zone "example.test" {{ type primary; file "zone";
    update-policy {{ grant ephor subdomain svc.example.test. A AAAA TXT; }}; }};
""", "knotd": """server:
  rundir: {dir}
  listen: {host}@{port}
database:
  storage: {dir}
key:
  - id: ephor
    algorithm: hmac-sha256
    secret: {secret}
acl:
  - id: ephor
    key: ephor
    action: update
    update-owner: name
    update-owner-name: svc.example.test.
zone:
  - domain: example.test
    file: {dir}/zone
    acl: ephor
"""}


class NameServer:
    def __init__(self, program, directory, host, port, prefix=()):
        self.dig = [*prefix, "dig", "+short", "+tcp", "+time=1", "+tries=1", "-p", str(port), f"@{host}"]
        conf = CONFIGURATIONS[program].format(key=KEY, secret=SECRET, dir=directory, host=host, port=port)
        os.makedirs(directory, exist_ok=True)
        for name, text in (("zone", ZONE), ("conf", conf)):
            with open(os.path.join(directory, name), "w", encoding="ascii") as file:
                file.write(text)
        with open(os.path.join(directory, "log"), "wb") as log:
            self.process = subprocess.Popen([*prefix, program, *(["-g"] if program == "named" else []), "-c",
                                             os.path.join(directory, "conf")], stdout=log, stderr=log)

    def lookup(self, name, kind="A"):
        done = subprocess.run([*self.dig, name, kind], capture_output=True, text=True, check=False)
        return done.stdout.split() if done.returncode == 0 else []

    def is_up(self):
        return self.lookup("ns.example.test") == ["127.0.0.1"]

    def kill(self):
        self.process.kill()
        self.process.wait()
