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


class Inbox:
    """The messages and passwords that a server received. `refusals` maps an address to the response that it gets."""

    def __init__(self):
        self.port = free_port()
        self.messages, self.passwords, self.refusals = [], [], {}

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

    def _log_in(self, _server, _session, _envelope, _mechanism, login):
        self.passwords.append(password := login.password.decode())
        if password == PASSWORD:
            return AuthResult(success=True)
        return AuthResult(success=False, handled=False, message=f"535 {password} is wrong")

    async def handle_RCPT(self, _server, _session, envelope, address, _options):  # noqa: N802 - aiosmtpd's name
        envelope.rcpt_tos.append(address)
        return self.refusals.get(address, "250 OK")

    async def handle_DATA(self, _server, _session, envelope):  # noqa: N802 - aiosmtpd's name
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        assert envelope.rcpt_tos == [message["To"]]
        self.messages.append(message)
        return "250 OK"
