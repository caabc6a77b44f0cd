#!/usr/bin/python3
"""Messages to real receivers: a mail server with STARTTLS and logins, web servers, Alertmanager, scripts.
Each way: it arrives, it is refused, the other side hangs, it says nonsense. Run by the python3 of the
system, for which aiosmtpd is packaged."""
import email
import email.policy
import http.server
import json
import os
import shutil
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import xml.etree.ElementTree
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
import needs  # noqa: E402
from harness import HANG_S, claim, free_port, run_cases, wait_for  # noqa: E402

needs.require("aiosmtpd", "openssl")
from aiosmtpd.controller import Controller  # noqa: E402
from aiosmtpd.smtp import SMTP, AuthResult  # noqa: E402

TOP = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
DELIVER = os.path.abspath("deliver")
PROBLEM, REMINDER, RECOVERY, CUT_OFF, TEST = map(str, range(5))
PLACE = tempfile.mkdtemp(prefix="ephor-delivery-")
CERT = os.path.join(PLACE, "cert.pem")
KEY = os.path.join(PLACE, "key.pem")


def write(name, text, mode=0o600):
    path = os.path.join(PLACE, name)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, mode)
    return path


def run(*args):
    done = subprocess.run([DELIVER, *args], capture_output=True, text=True, timeout=HANG_S, check=False)
    claim(done.returncode == 0 and done.stderr == "", f"exit {done.returncode}: {done.stderr}")
    return done.stdout.splitlines()


def deliver(**settings):
    """(error, may help, text) of one message."""
    args = [f"{name}={one}" for name, value in settings.items()
            for one in (value if isinstance(value, list) else [value])]
    lines = run(*args)
    claim(len(lines) == 1, f"{len(lines)} answers: {lines}")
    _, err, may_help, text = (lines[0] + " ").split(" ", 3)
    return int(err), may_help == "1", text.strip()


def arrives(**settings):
    err, _, text = deliver(**settings)
    claim(err == 0, f"{settings} fails: {text}")
    return text


def fails(words, may_help, **settings):
    err, helps, text = deliver(**settings)
    claim(err != 0, f"{settings} arrives: {text}")
    claim(words in text, f"'{text}' does not say '{words}'")
    claim(helps == may_help, f"'{text}': may_help is {helps}")
    claim("%" not in text and len(text) < 900, text)


# ---------------------------------------------------------------- the other sides

def tls_context():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(CERT, KEY)
    return context


class Mailbox:
    def __init__(self):
        self.refuses = 1  # greylisted addresses, so often
        self.mails = []
        self.logins = []
        self.ends = []

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("gone"):
            return "550 5.1.1 no such user here"
        if address.startswith("later"):
            return "451 4.7.1 greylisted, come back"
        if address.startswith("grey") and self.refuses > 0:
            self.refuses -= 1
            return "450 4.2.0 greylisted"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        self.mails.append((session.ssl is not None, envelope))
        return "250 2.0.0 taken as 4711"

    async def handle_QUIT(self, server, session, envelope):
        self.ends.append(True)
        return "221 Bye"

    def login(self, server, session, envelope, mechanism, data):
        is_right = (data.login, data.password) == (b"ephor", b"s\xc3\xa9cret")
        self.logins.append((mechanism, is_right))
        return AuthResult(success=is_right, handled=False)


class MailServer(Controller):
    """On a free port. is_tls: smtps; starts_tls: offers STARTTLS."""

    def __init__(self, box, is_tls=False, starts_tls=False, **settings):
        self.settings = dict(settings, authenticator=box.login, timeout=HANG_S)
        if starts_tls:
            self.settings.update(tls_context=tls_context())
        super().__init__(box, hostname="127.0.0.1", port=free_port(), ready_timeout=HANG_S,
                         ssl_context=tls_context() if is_tls else None)
        self.start()

    def factory(self):
        return SMTP(self.handler, hostname="mail.test", **self.settings)


class Web(http.server.BaseHTTPRequestHandler):
    """What is asked for is what it answers: /200, /404 ..."""
    protocol_version = "HTTP/1.1"
    seen = []

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        Web.seen.append((self.path, dict(self.headers), body))
        answer = b"no <b>way</b> \x07here\nsecond line"
        self.send_response(int(self.path.strip("/").split("/")[0] or "200"))
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_POST

    def log_message(self, *args):
        pass


class Says(socketserver.BaseRequestHandler):
    """Says what it is told and then nothing, for what real servers do only in trouble."""

    def handle(self):
        self.request.sendall(self.server.words)
        if self.server.hangs:
            self.request.settimeout(HANG_S)
            try:
                while self.request.recv(4096):
                    pass
            except OSError:
                pass


class Threads(socketserver.ThreadingMixIn, socketserver.TCPServer):
    daemon_threads = True
    allow_reuse_address = True


def say(words, hangs=False):
    server = Threads(("127.0.0.1", 0), Says)
    server.words, server.hangs = words, hangs
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
    return server.server_address[1]


def serve_web(is_tls=False, family=socket.AF_INET):
    class Server(http.server.ThreadingHTTPServer):
        address_family = family
    server = Server(("::1" if family == socket.AF_INET6 else "127.0.0.1", 0), Web)
    if is_tls:
        server.socket = tls_context().wrap_socket(server.socket, server_side=True)
        server.handle_error = lambda *args: None
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
    return server.server_address[1]


# ---------------------------------------------------------------- e-mail

def mail_of(envelope):
    raw = envelope.original_content
    claim(max(map(len, raw.split(b"\r\n"))) <= 78, "a line is too long")
    claim(b"\n" not in raw.replace(b"\r\n", b""), "a line does not end in CRLF")
    return email.message_from_bytes(raw, policy=email.policy.default)


def test_mail_arrives_and_its_thread_holds():
    box = Mailbox()
    server = MailServer(box)
    url = f"smtp://127.0.0.1:{server.port}"
    to = ["a@example.org", "b@example.org"]
    text = arrives(type="email", url=url, to=to, **{"from": "ephor@example.org"})
    claim("4711" in text, text)
    arrives(type="email", url=url, to=to, kind=RECOVERY, key="key-2", **{"from": "ephor@example.org"})
    arrives(type="email", url=url, to=to, items="50", total="300",
            text="Größe = 'ü'\r\nBcc: x@example.org\r\n\r\n.\r\nMAIL", **{"from": "ephor@example.org"})
    arrives(type="email", url=url, to=to)
    wait_for("it says goodbye", lambda: len(box.ends) == 4)
    server.stop()
    claim(len(box.mails) == 4, f"{len(box.mails)} mails")
    first, over, odd, nobodys = (mail_of(envelope) for _, envelope in box.mails)
    claim(box.mails[0][1].rcpt_tos == to, box.mails[0][1].rcpt_tos)
    claim(first["Subject"] == "[CRITICAL] web1 on n1: refused: nothing listens on the port (prod)",
          first["Subject"])
    claim(over["Subject"].startswith("[OK] web1 on n1 is ok again"), over["Subject"])
    claim(first["References"] == over["References"] and first["Message-ID"] != over["Message-ID"],
          "they are no thread")
    claim(first["Message-ID"] == odd["Message-ID"] == "<key-1.ephor@example.org>", first["Message-ID"])
    claim(nobodys["Message-ID"] == first["Message-ID"], "it has the name of this machine in it")
    claim(first["Auto-Submitted"] == "auto-generated" and first["Date"].datetime is not None, "headers")
    lines = first.get_content().splitlines()
    claim(lines[0] == "web1 on n1: refused: nothing listens on the port", lines[0])
    claim(lines[1] == "What to do: on n1: systemctl status web", lines[1])
    claim(lines[-1] == "http://c1.example.org:7480/", lines[-1])
    claim(odd["Bcc"] is None and "Größe = 'ü'" in odd["Subject"], odd["Subject"])
    content = odd.get_content()
    claim(content.count("Größe") == 51 and "and 250 more" in content and "and 299 more" in content,
          "not all of it is there")


def test_mail_is_encrypted_and_logs_in():
    box = Mailbox()
    plain = MailServer(box, auth_require_tls=False)
    starts = MailServer(box, starts_tls=True, auth_require_tls=True)
    secure = MailServer(box, is_tls=True, auth_require_tls=False)
    right = write("mail", f"# of the relay\nuser = ephor\npassword=sécret\nca={CERT}\n")
    wrong = write("wrong", f"user=ephor\npassword=other\nca={CERT}\n")
    local = write("local", "user=ephor\npassword=sécret\n")
    mail = {"type": "email", "to": "a@example.org", "from": "ephor@example.org"}
    arrives(url=f"smtp://127.0.0.1:{starts.port}", secret=right, **mail)
    arrives(url=f"smtps://127.0.0.1:{secure.port}", secret=right, **mail)
    arrives(url=f"smtp://127.0.0.1:{plain.port}", secret=local, **mail)
    arrives(url=f"smtp://127.0.0.1:{starts.port}", **mail)  # encrypted, whoever it is
    claim([is_secure for is_secure, _ in box.mails] == [True, False, False, True] or
          [is_secure for is_secure, _ in box.mails] == [True, True, False, True], str(box.mails))
    claim(box.logins == [("PLAIN", True)] * 3, str(box.logins))
    fails("login is refused: 535", False, url=f"smtp://127.0.0.1:{starts.port}", secret=wrong, **mail)
    fails("the server does not support STARTTLS", False, url=f"smtp://127.0.0.1:{plain.port}", secret=right, **mail)
    fails("certificate", True, url=f"smtps://127.0.0.1:{secure.port}", **mail)
    for server in (plain, starts, secure):
        server.stop()


def test_mail_that_does_not_arrive():
    box = Mailbox()
    server = MailServer(box)
    url = f"smtp://127.0.0.1:{server.port}"
    mail = {"type": "email", "to": "a@example.org", "from": "ephor@example.org"}
    text = arrives(**dict(mail, url=url, to=["gone@example.org", "a@example.org"]))
    claim("gone@example.org is refused: 550 5.1.1 no such user here" in text, text)
    fails("gone@example.org is refused: 550", False, **dict(mail, url=url, to="gone@example.org"))
    fails("451 4.7.1 greylisted", True, **dict(mail, url=url, to="later@example.org"))
    server.stop()
    fails("refused", True, url=f"smtp://127.0.0.1:{free_port()}", **mail)
    fails("its greeting was not received within 400ms", True,
          url=f"smtp://127.0.0.1:{say(b'', hangs=True)}", timeout="400", **mail)
    fails("an answer to EHLO was not received", True,
          url=f"smtp://127.0.0.1:{say(b'220 hello' + bytes([13, 10]), hangs=True)}", timeout="2000", **mail)
    fails("this is not a mail server", True, url=f"smtp://127.0.0.1:{say(b'SSH-2.0-x' + bytes([10]))}", **mail)
    fails("is not an e-mail address", False, **dict(mail, url=url, to="a@b>\r\nRCPT TO:<c@d"))
    fails("is not a mail server", False, url="mail.example.org", **mail)


def test_refused_recipients_are_tried_again():
    box = Mailbox()
    server = MailServer(box)
    text = arrives(type="email", url=f"smtp://127.0.0.1:{server.port}", stay="1",
                   to=["a@example.org", "grey@example.org"], **{"from": "ephor@example.org"})
    box.refuses = 1
    arrives(type="email", url=f"smtp://127.0.0.1:{server.port}", stay="1", keeps="a@example.org",
            to=["b@example.org", "grey@example.org"], **{"from": "ephor@example.org"})
    server.stop()
    last = box.mails.pop()[1].rcpt_tos
    claim(last == ["b@example.org"], f"who left the configuration gets mail: {last}")
    claim("grey@example.org is refused: 450" in text, text)
    claim([envelope.rcpt_tos for _, envelope in box.mails] == [["a@example.org"], ["grey@example.org"]],
          str(box.mails))


class OldServer(socketserver.StreamRequestHandler):
    """Answers as RFC 5321 and RFC 3207 allow: no EHLO (Sendmail 8 with a filter in between, Exchange), or
    no TLS for now (Postfix without a certificate: 454 4.7.0 TLS not available due to local problem)."""

    def handle(self):
        self.wfile.write(b"220 old\r\n")
        for line in self.rfile:
            word = line.split()[0].upper()
            self.server.said.append(word)
            answer = self.server.answers.get(word, b"250 ok")
            self.wfile.write(answer + b"\r\n")
            if word == b"DATA":
                while self.rfile.readline() != b".\r\n":
                    pass
                self.wfile.write(b"250 taken\r\n")


def test_mail_to_servers_without_ehlo_or_tls():
    for answers, wanted in (({b"EHLO": b"502 5.5.2 Error: command not recognized"}, b"HELO"),
                            ({b"EHLO": b"250-old\r\n250 STARTTLS", b"STARTTLS": b"454 4.7.0 not now"}, b"STARTTLS")):
        server = Threads(("127.0.0.1", 0), OldServer)
        server.handle_error = lambda *args: None  # it is left as soon as the mail is taken
        server.answers, server.said = {b"DATA": b"354 go", **answers}, []
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
        text = arrives(type="email", url=f"smtp://127.0.0.1:{server.server_address[1]}", to="a@example.org")
        claim("taken" in text and wanted in server.said, f"{text}: {server.said}")


# ---------------------------------------------------------------- webhooks

def last_json():
    return json.loads(Web.seen[-1][2])


def test_webhook_arrives():
    port = serve_web()
    secret = write("hook", "token=t0\ntopic=alarms\nheader=Authorization: Bearer t1\nheader = X-A: b\n")
    text = arrives(url=f"http://127.0.0.1:{port}/200", secret=secret, items="2", text='"\\\x01é\n{{title}}')
    claim(text == "no <b>way</b>  here", text)
    headers, said = Web.seen[-1][1], last_json()
    claim(headers["Authorization"] == "Bearer t1" and headers["X-A"] == "b", str(headers))
    claim(headers["Content-Type"] == "application/json", str(headers))
    claim(said["items"][1]["service"] == "web2" and said["items"][1]["node"] == "n1", str(said))
    claim(said["items"][0]["text"] == '"\\ é\n{{title}}' and said["kind"] == "problem", str(said))
    arrives(url=f"http://[::1]:{serve_web(family=socket.AF_INET6)}/204")
    tls = serve_web(is_tls=True)
    arrives(url=f"https://127.0.0.1:{tls}/200", secret=write("ca", f"ca={CERT}\n"))
    fails("certificate", True, url=f"https://127.0.0.1:{tls}/200")
    arrives(secret=write("url", f"url=http://127.0.0.1:{port}/200/token\n"))
    claim(Web.seen[-1][0] == "/200/token", Web.seen[-1][0])


def test_webhook_is_refused():
    url = f"http://127.0.0.1:{serve_web()}"
    fails("it answers 404: no <b>way</b>", False, url=f"{url}/404")
    fails("it answers 301", False, url=f"{url}/301")
    fails("it answers 429", True, url=f"{url}/429")
    fails("it answers 503", True, url=f"{url}/503")
    fails("", True, url=f"http://127.0.0.1:{free_port()}/")
    fails("", True, url=f"http://127.0.0.1:{say(b'', hangs=True)}/", timeout="300")
    fails("", True, url=f"http://127.0.0.1:{say(b'SSH-2.0-x' + bytes([13, 10]))}/")
    fails("cannot be read on this controller", True, url=f"{url}/200", secret="/nowhere/secret")
    fails("'url='", False, url="")


def test_shipped_templates_are_what_their_readers_want():
    url = f"http://127.0.0.1:{serve_web()}/200"
    secret = write("tokens", "token=0123456789abcdef\ntopic=alarms\n")

    def render(template, **settings):
        arrives(url=url, secret=secret, template=template, **settings)
        return last_json()

    many = {"items": "50", "total": "80", "text": "<!channel> & " + "x" * 240}
    slack = render("slack", **many)
    claim("<!channel>" not in json.dumps(slack) and "&lt;!channel&gt; &amp;" in slack["text"], str(slack))
    claim(len(slack["attachments"][0]["text"]) <= 3000, "too long for Slack")
    claim(slack["attachments"][0]["color"] == "danger", str(slack))
    claim(render("slack", kind=RECOVERY)["attachments"][0]["color"] == "good", "recovery is not good")
    claim(render("mattermost")["attachments"][0]["fallback"].startswith("[CRITICAL]"), "fallback")

    trigger, resolve = render("pagerduty", **many), render("pagerduty", kind=RECOVERY, key="k2")
    claim(trigger["event_action"] == "trigger" and resolve["event_action"] == "resolve", "event_action")
    claim(trigger["dedup_key"] == resolve["dedup_key"] == "incident-1", "dedup_key")
    claim(trigger["routing_key"] == "0123456789abcdef", "routing_key")
    claim(trigger["payload"]["severity"] in ("critical", "error", "warning", "info"), "severity")
    claim(0 < len(trigger["payload"]["summary"]) <= 1024 and trigger["payload"]["source"], "payload")

    teams = render("teams", **many)
    card = teams["attachments"][0]
    claim(teams["type"] == "message" and card["contentType"] == "application/vnd.microsoft.card.adaptive",
          str(teams))
    claim(card["content"]["type"] == "AdaptiveCard" and len(card["content"]["body"]) == 51, "card")
    claim(len(Web.seen[-1][2]) < 28 * 1024, f"{len(Web.seen[-1][2])} bytes are too long for Teams")
    claim(len(render("teams", kind=TEST, items="0")["attachments"][0]["content"]["body"]) == 1, "test")

    ntfy = render("ntfy", **many)
    claim(ntfy["topic"] == "alarms" and ntfy["priority"] == 5, str(ntfy))
    claim(len(ntfy["message"].encode()) < 4096, "ntfy would make a file of it")
    fails("no line 'topic=...'", False, url=url, template="ntfy")


def test_telegram_and_discord_get_what_their_references_allow():
    """The limits are those of Telegram's sendMessage, and of Discord's Execute Webhook and its embeds."""
    secret = write("bot", f"url=http://127.0.0.1:{serve_web()}/200/bot1:AB/sendMessage\nchat_id=-1001234567890\n")
    text = "@everyone <b> & [x](y) a_b ü" * 8
    for settings in ({"kind": TEST, "items": "0"}, {"kind": RECOVERY}, {"items": "50", "total": "80", "text": text}):
        arrives(url="", secret=secret, template="telegram", **settings)
        telegram = last_json()
        markup = xml.etree.ElementTree.fromstring(f"<text>{telegram['text']}</text>")
        shown = "".join(markup.itertext())
        claim([tag.tag for tag in markup] == ["b"] and 0 < len(shown) <= 4096, str(telegram))
        claim(telegram["chat_id"] == "-1001234567890" and telegram["parse_mode"] == "HTML", str(telegram))
        arrives(url="", secret=secret, template="discord", **settings)
        (embed,) = last_json()["embeds"]
        claim(0 < len(embed["title"]) <= 256 and 0 < len(embed["description"]) <= 4096, str(embed))
        claim(0 <= embed["color"] <= 0xffffff and last_json()["allowed_mentions"] == {"parse": []}, str(embed))
    claim(text in shown and r"\<b> & \[x](y) a\_b" in embed["description"], str(embed))


def test_telegram_topics_and_links_in_discord():
    lines = f"url=http://127.0.0.1:{serve_web()}/200\nchat_id=-100\n"
    for more, topic in (("", None), ("message_thread_id=17\n", "17")):
        arrives(url="", secret=write("bot", lines + more), template="telegram")
        claim(last_json().get("message_thread_id") == topic, last_json())
    # Discord rejects a message whose embed links to a host without a domain.
    arrives(url="", secret=write("bot", lines), template="discord")
    (embed,) = last_json()["embeds"]
    claim("url" not in embed and "://" in embed["description"], embed)


def test_every_template_has_description_and_runbook():
    secret = write("all", f"url=http://127.0.0.1:{serve_web()}/200\nchat_id=12345\ntoken=0123456789\ntopic=alarms\n")
    notes = {"description": "Takes the orders", "runbook": "https://wiki.example.org/web_down"}
    for template in ("generic", "slack", "mattermost", "teams", "pagerduty", "ntfy", "telegram", "discord"):
        arrives(url="", secret=secret, template=template, items="3", **notes)
        body = json.dumps(last_json())
        claim(notes["runbook"] in body and body.count(notes["description"]) == (3 if template == "generic" else 1), body)


def test_templates_of_ones_own():
    url = f"http://127.0.0.1:{serve_web()}/200"
    text = write("plain.txt", "{{#items}}{{object|7}}{{,}}{{/items}}{{^url}}no{{/url}}"
                 "{{#critical}}!{{/critical}}{{#recovery}}?{{/recovery}}\n{{ count }}")
    arrives(url=url, template=text, items="2")
    claim(Web.seen[-1][2] == b"web1...,web2...!\n2", str(Web.seen[-1]))
    claim(Web.seen[-1][1]["Content-Type"].startswith("text/plain"), str(Web.seen[-1]))
    for content, words in ((('{"a":\n"{{sumary}}"}'), "line 2: there is no 'sumary'; is 'summary' meant?"),
                           ('{"a": {{title}}}', "the result is not valid JSON"),
                           ('{"a":\n\n "{{#items}}"}', "line 3: '{{/items}}' is missing"),
                           ('{{#recovery}}{{nix}}{{/recovery}}{}', "there is no 'nix'"),
                           ('{{qqqqqqqq}}', "there is no 'qqqqqqqq'; see notifications.md in Ephor's documentation"),
                           ('{{/items}}', "has no matching start"),
                           ('{{title', "'{{' without '}}'"),
                           ('"{{title|short}}"', "neither '|escape' nor a number"),
                           ('{{,}}', "outside of 'items'"),
                           ('{{#items}}{{#items}}{{/items}}{{/items}}', "'items' is inside 'items'"),
                           ('{{#ok}}' * 9, "more than 8 nested sections")):
        bad = write("bad.json", content)
        said = run("--check-template", bad)[0]
        claim(words in said and bad in said, f"'{said}' does not say '{words}'")
    fails("there is no 'sumary'", False, url=url,
          template=write("bad.json", "{{sumary}}"))
    fails("No such file", True, url=url, template="/nowhere/x.json")
    claim("there is no template 'slak'" in run("--check-template", "slak")[0], "slak")


# ---------------------------------------------------------------- commands

def test_command_gets_what_nagios_scripts_want():
    out = os.path.join(PLACE, "out")
    script = write("notify", f"""#!/bin/sh
{{ printf '%s|' "$@"; echo; env; echo; cat; }} >{out}.tmp
mv {out}.tmp {out}; echo sent; echo more
""", 0o755)
    said = arrives(type="command", to=["a@example.org", "b@example.org"], items="2", text="a $HOME `id` 'x'",
                   command=[script, "$NOTIFICATIONTYPE$", "$HOSTNAME$/$SERVICEDESC$ is $SERVICESTATE$",
                            "$SERVICEOUTPUT$", "$$5", "$CONTACTEMAIL$", "",
                            "$HOSTADDRESS$ $NOTIFICATIONNUMBER$ $SERVICESTATETYPE$ $SERVICEATTEMPT$ $LASTSERVICESTATE$ "
                            "$SERVICEPERFDATA$ $SERVICEDURATION$"])
    claim(said == "sent", said)
    with open(out, encoding="utf-8") as file:
        words, rest = file.read().split("\n", 1)
    env, text = rest.split("\n\n{", 1)
    claim(words == "PROBLEM|n1/web1 is CRITICAL|web1 on n1: a $HOME `id` 'x' (and 1 more)|$5|"
          "a@example.org,b@example.org||192.0.2.7 3 HARD 4 WARNING time=0.3s;1;2 0d 0h 4m 0s|", words)
    claim("NAGIOS_HOSTNAME=n1\n" in env and "EPHOR_KIND=problem\n" in env, env)
    claim(json.loads("{" + text)["items"][1]["object"] == "web2 on n1", text)
    arrives(type="command", command=["/bin/true"], items="50", text="\\" * 250)  # reads none of it


def test_command_fails():
    fails("status 3: why", True, type="command", command=["/bin/sh", "-c", "echo why >&2; exit 3"])
    fails("took longer than 300ms", True, type="command", timeout="300",
          command=["/bin/sh", "-c", "sleep 600 & sleep 600"])  # Either one would outlast the deadline of run().
    fails("", True, type="command", command=["/nowhere/notify"])
    claim("there is no $HOSTNAM$ for messages; see notifications.md in Ephor's documentation" in
          run("--check-command", "/bin/true", "$HOSTNAM$")[0], "macro")
    claim("the first word must be an absolute path" in run("--check-command", "notify", "$HOSTNAME$")[0], "path")
    claim(run("--check-command", "/bin/true", "$HOSTNAME$")[0].startswith("0"), "a good one")


# ---------------------------------------------------------------- Alertmanager

def alerts(port):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/api/v2/alerts", timeout=HANG_S) as answer:
        return sorted((a["labels"].get("service", "-"), a["labels"]["severity"]) for a in json.load(answer))


def test_alertmanager_knows_what_is_wrong_now():
    if not needs.have("prometheus-alertmanager"):
        return
    port = free_port()
    config = write("am.yml", "route: {receiver: none}\nreceivers: [{name: none}]\n")
    url = f"http://127.0.0.1:{port}/"
    server = subprocess.Popen(
        ["prometheus-alertmanager", f"--config.file={config}", f"--storage.path={PLACE}/am",
         f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address="],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        wait_for("Alertmanager starts", lambda: deliver(type="alertmanager", url=url, items="2")[0] == 0)
        claim(alerts(port) == [("web1", "critical"), ("web2", "warning")], str(alerts(port)))
        arrives(type="alertmanager", url=url, items="1", kind=RECOVERY)
        claim(alerts(port) == [("web2", "warning")], str(alerts(port)))
        arrives(type="alertmanager", url=url, items="2", kind=RECOVERY)
        claim(not alerts(port), str(alerts(port)))
        arrives(type="alertmanager", url=url, items="1")
        arrives(type="alertmanager", url=url, items="1", kind=RECOVERY, ahead="120")
        claim(not alerts(port), f"a clock that is ahead keeps alerts alive: {alerts(port)}")
        arrives(type="alertmanager", url=url, items="0", kind=TEST)
        claim(alerts(port) == [("-", "warning")], str(alerts(port)))
    finally:
        server.kill()
        server.wait()
    fails("", True, type="alertmanager", url=url)


# ---------------------------------------------------------------- many at once

def test_one_that_hangs_delays_no_other():
    with socket.create_server(("127.0.0.1", 0)) as hanging:
        process = subprocess.Popen(
            [DELIVER, "name=slow", f"url=http://127.0.0.1:{hanging.getsockname()[1]}/", "times=12", "timeout=120000", "--",
             "name=quick", f"url=http://127.0.0.1:{serve_web()}/200", "times=4"], stdout=subprocess.PIPE, text=True)
        lines = [process.stdout.readline().strip() for _ in range(8)]
    lines += process.stdout.readlines()
    claim(process.wait() == 0, f"exit {process.returncode}")
    claim(lines[:4] == ["9 too much", "10 too much", "11 too much", "12 too much"], str(lines))
    claim(sorted(line.split()[0] for line in lines[4:8]) == ["13", "14", "15", "16"], str(lines))
    claim(len(lines) == 16, str(lines))


def main():
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                    "-nodes", "-keyout", KEY, "-out", CERT, "-days", "2", "-subj", "/CN=test",
                    "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)
    try:
        run_cases(globals())
    finally:
        shutil.rmtree(PLACE)


if __name__ == "__main__":
    main()
