#!/usr/bin/python3
"""A mail server of the system test: mail_server.py ADDRESS [CERTIFICATE KEY USER PASSWORD]

With all arguments it requires STARTTLS and a login on port 587; otherwise it is a relay on port 25.
Prints each mail as a line of JSON. It is run by the system's python3, for which aiosmtpd is packaged.
"""
import email
import email.policy
import json
import ssl
import sys

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

address, *credentials = sys.argv[1:]


class Mailbox:
    async def handle_DATA(self, _server, _session, envelope):
        mail = email.message_from_bytes(envelope.original_content, policy=email.policy.default)
        print(json.dumps({"title": mail["Subject"], "text": mail.get_content()}), flush=True)
        return "250 accepted"


def authenticate(_server, _session, _envelope, _mechanism, login):
    return AuthResult(success=(login.login, login.password) == (user.encode(), password.encode()), handled=False)


options = {"port": 25}
if credentials:
    certificate, key, user, password = credentials
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(certificate, key)
    options = dict(port=587, tls_context=context, require_starttls=True, auth_required=True, authenticator=authenticate)
Controller(Mailbox(), hostname=address, server_hostname="mail.example.org", ready_timeout=60, **options).start()
print(json.dumps({"title": "", "text": ""}), flush=True)
sys.stdin.read()
