"""A mail server for tests: keeps what it is sent as JSON lines, and answers what it is told to.

Usage: smtp-server.py DIRECTORY [--tls | --implicit] [--user NAME --password PASSWORD | --user NAME --token TOKEN] [--answer "CODE TEXT"]...
Prints its port. With --tls it offers STARTTLS by DIRECTORY/server.pem, with --implicit connections begin with TLS. Each answer is given to one mail; later ones are taken.
"""
import argparse
import asyncio
import base64
import json
import logging
import os
import ssl
import warnings

from aiosmtpd.smtp import SMTP, AuthResult, LoginPassword

parser = argparse.ArgumentParser()
parser.add_argument("directory")
parser.add_argument("--tls", action="store_true")
parser.add_argument("--implicit", action="store_true")
parser.add_argument("--user")
parser.add_argument("--password")
parser.add_argument("--token")
parser.add_argument("--answer", action="append", default=[])
options = parser.parse_args()

# Tests sign in without TLS on purpose, and aiosmtpd warns of its own use of a deprecated field.
warnings.filterwarnings("ignore", "Requiring AUTH while not requiring TLS")
logging.getLogger("mail.log").setLevel(logging.ERROR)


def keep(what, **facts):
    with open(os.path.join(options.directory, "mail.jsonl"), "a", encoding="utf-8") as file:
        file.write(json.dumps({"what": what, **facts}) + "\n")


def is_encrypted(server, session):
    return session.ssl is not None or server.transport.get_extra_info("sslcontext") is not None


class Handler:
    async def handle_DATA(self, server, session, envelope):
        answer = options.answer.pop(0) if options.answer else "250 taken"
        keep("mail", answer=answer, tls=is_encrypted(server, session), signed_in=bool(session.authenticated), sender=envelope.mail_from, to=envelope.rcpt_tos,
             content=envelope.content.decode("utf-8", "replace"))
        return answer

    # Some clients write the mechanism in small letters.
    async def auth_login(self, server, args):
        return await server.auth_LOGIN(server, args)


class TokenHandler(Handler):
    async def auth_XOAUTH2(self, server, args):
        user, sent = base64.b64decode(args[1]).decode().rstrip("\x01").split("\x01auth=Bearer ")
        right = (user, sent) == (f"user={options.user}", options.token)
        keep("sign-in", right=right, tls=is_encrypted(server, server.session))
        # As some servers do, the answer repeats what was sent.
        return AuthResult(success=right, handled=False, auth_data=options.user, message=None if right else f"535 5.7.8 wrong sign-in {args[1]}, not Bearer {sent}")


def authenticate(server, session, envelope, mechanism, data):
    right = isinstance(data, LoginPassword) and (data.login, data.password) == (options.user.encode(), options.password.encode())
    keep("sign-in", right=right, tls=is_encrypted(server, session))
    # Not handled: the server itself answers that it was wrong.
    return AuthResult(success=right, handled=False)


def certified():
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(os.path.join(options.directory, "server.pem"))
    return context


def make():
    return SMTP(TokenHandler() if options.token else Handler(), tls_context=certified() if options.tls else None, require_starttls=options.tls, authenticator=authenticate if options.user else None,
                auth_required=bool(options.user), auth_require_tls=options.tls, hostname="localhost")


async def main():
    server = await asyncio.get_running_loop().create_server(make, "127.0.0.1", 0, ssl=certified() if options.implicit else None)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
