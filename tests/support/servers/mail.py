"""A real SMTP server on loopback."""

import email
import email.policy
from contextlib import contextmanager

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

from tests.support.installation import free_port

PASSWORD = "hunter2@é"
LOGIN = "relay:hunter2%40%C3%A9@"
SENDER = "webhooks@example.com"

AGE_WIDESPREAD_FAILURES = """
    update email_recipients set widespread_since = widespread_since - $1 * interval '1 minute',
                                widespread_until = widespread_until - $1 * interval '1 minute'
"""


class Inbox:
    """The messages and passwords that a server received. `refusals` maps an address to the response that it gets.

    A wrong password gets `login_refusal`, and then a closed connection if `hangs_up`.
    """

    def __init__(self):
        self.port = free_port()
        self.messages, self.passwords, self.refusals = [], [], {}
        self.login_refusal, self.hangs_up = "535 {password} is wrong", False

    def url(self, login="", scheme="smtp"):
        return f"{scheme}://{login}127.0.0.1:{self.port}"

    @contextmanager
    def serving(self, **options):
        server = Controller(
            self,
            "127.0.0.1",
            self.port,
            server_hostname="mail",
            ready_timeout=60,
            authenticator=self._log_in,
            **options,
        )
        server.start()
        try:
            yield self
        finally:
            server.stop()

    def _log_in(self, server, _session, _envelope, _mechanism, login):
        self.passwords.append(password := login.password.decode())
        if password == PASSWORD:
            return AuthResult(success=True)
        refusal = self.login_refusal.format(password=password)
        if self.hangs_up:
            server.transport.write(f"{refusal}\r\n".encode())
            server.transport.close()
        return AuthResult(success=False, handled=self.hangs_up, message=refusal)

    async def handle_RCPT(self, _server, _session, envelope, address, _options):  # noqa: N802 - aiosmtpd's name
        envelope.rcpt_tos.append(address)
        return self.refusals.get(address, "250 OK")

    async def handle_DATA(self, _server, _session, envelope):  # noqa: N802 - aiosmtpd's name
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        assert envelope.rcpt_tos == [message["To"]]
        self.messages.append(message)
        return "250 OK"
