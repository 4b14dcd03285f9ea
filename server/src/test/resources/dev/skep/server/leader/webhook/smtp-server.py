"""Runs aiosmtpd on the loopback address until standard input closes, and prints its port.

Usage: smtp-server.py STARTTLS|IMPLICIT|NONE

Reads server.pem in the working directory. Writes each message to N.json, and creates the file "login" when it receives
a password.
"""
import asyncio
import base64
import email.policy
import json
import pathlib
import ssl
import sys

from aiosmtpd.smtp import SMTP, AuthResult


class Handler:
    count = 0

    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("unknown"):
            return "550 5.1.1 No such user"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        if "spam" in message["Subject"]:
            return "554 5.7.1 Rejected"
        self.count += 1
        fields = dict(message.items(), text=message.get_content(), recipients=envelope.rcpt_tos)
        pathlib.Path(f"{self.count}.json").write_text(json.dumps(fields))
        return "250 OK"


def authenticate(server, session, envelope, mechanism, login):
    pathlib.Path("login").touch()
    if login == (b"skep", b"hunter2"):
        return AuthResult(success=True)
    echo = (login.password + b" " + base64.b64encode(login.password)).decode()
    return AuthResult(success=False, handled=False, message="535 5.7.8 Wrong password " + echo)


async def serve(mode):
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain("server.pem")
    handler = Handler()
    loop = asyncio.get_running_loop()
    server = await loop.create_server(
        lambda: SMTP(handler, hostname="mail.test", tls_context=tls if mode == "STARTTLS" else None,
                     authenticator=authenticate, auth_required=True, auth_require_tls=mode == "STARTTLS"),
        "127.0.0.1", 0, ssl=tls if mode == "IMPLICIT" else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await loop.run_in_executor(None, sys.stdin.read)


asyncio.run(serve(sys.argv[1]))
