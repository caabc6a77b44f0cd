"""The servers outside the installation to which Ephor talks: mail, a pager, and a power strip."""
import collections
import http.server
import json
import os
import socketserver
import subprocess
import tempfile
import time

from clients import in_background
from lab import claim
from machines import FOLDER, GATEWAY, NETWORK, call

HERE = os.path.dirname(os.path.abspath(__file__))
MAIL_USER = "alerts@example.org"
SECRETS = {"mail": "tN4-kq7Zw2xLp9vB", "pager": "pg_8fK2mQ7vXw4ZrT9bLc3N", "pdu": "s3Vx-9Lq2-Wm7k-Zp4d"}
CERTIFICATE, KEY = f"{FOLDER}/site.crt", f"{FOLDER}/site.key"

Message = collections.namedtuple("Message", "at receiver title text items")


def make_old_certificate(addresses):
    """It has five days left. That is no reason for a warning if it is new, and only "openssl ca" can backdate."""
    with tempfile.TemporaryDirectory() as work:
        with open(f"{work}/ca.cnf", "w", encoding="utf-8") as file, open(f"{work}/index", "w", encoding="utf-8"):
            file.write(f"[ca]\ndefault_ca=c\n[c]\ndatabase={work}/index\nnew_certs_dir={work}\nrand_serial=yes\n"
                       f"serial={work}/serial\ndefault_md=sha256\npolicy=p\nx509_extensions=x\n[p]\n"
                       f"commonName=supplied\n[x]\nbasicConstraints=critical,CA:TRUE\nsubjectAltName={addresses}\n")
        call("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
             "-subj", f"/CN={NETWORK}.0", "-out", f"{work}/request", "-keyout", KEY)
        call("openssl", "ca", "-batch", "-notext", "-config", f"{work}/ca.cnf", "-selfsign", "-keyfile", KEY,
             "-in", f"{work}/request", "-startdate", "200101000000Z", "-days", "5", "-out", CERTIFICATE)


class Outside:
    def __init__(self, machines, timeline):
        self.machines = {machine.name: machine for machine in machines}
        self.timeline = timeline
        self.messages = []
        self.switched_off = []  # pairs of time and machine
        addresses = ",".join(f"IP:{address}" for address in (GATEWAY, *(m.address for m in machines)))
        make_old_certificate(addresses)
        self.mail_server = subprocess.Popen(
            ["/usr/bin/python3", f"{HERE}/mail_server.py", GATEWAY, CERTIFICATE, KEY, MAIL_USER, SECRETS["mail"]],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        claim(self.mail_server.stdout.readline(), "the mail server did not start")
        in_background(self.read_mail)
        server = socketserver.ThreadingTCPServer((GATEWAY, 8000), Handler)
        server.outside = self
        in_background(server.serve_forever)

    def receive(self, receiver, title, text, items=()):
        self.messages.append(Message(time.monotonic(), receiver, title, text, items))
        self.timeline.add(f"{receiver}: {title}")

    def read_mail(self):
        for line in self.mail_server.stdout:
            self.receive("mail", **json.loads(line))

    def received(self, receiver, since):
        return [message for message in self.messages if message.receiver == receiver and message.at >= since]

    def operate_plug(self, name, action):
        machine = self.machines[name]
        if action == "off" and machine.is_on():
            self.timeline.add(f"the power strip switches {name} off")
            self.switched_off.append((time.monotonic(), machine))
            machine.power_off()
        return "on" if machine.is_on() else "off"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        server, *words = self.path.split("/")[1:]
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status, answer = 200, ""
        if self.headers["Authorization"] != f"Bearer {SECRETS[server]}":
            status = 401
        elif server == "pdu":
            answer = self.server.outside.operate_plug(*words)
        else:
            message = json.loads(body)
            self.server.outside.receive("pager", message["title"], body.decode(), message["items"])
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer.encode())

    def log_message(self, *args):
        pass
