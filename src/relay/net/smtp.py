"""Send email through the operator's SMTP server.

TLS always verifies the certificate, and a failed handshake never falls back to clear text. Credentials go without TLS
only to this machine.
"""

from __future__ import annotations

import asyncio
import ssl
from contextlib import closing, suppress
from dataclasses import dataclass
from email.mime.text import MIMEText
from email.utils import formataddr, formatdate, make_msgid, parseaddr
from ipaddress import ip_address
from urllib.parse import unquote, urlsplit

import aiosmtplib

from relay.domain.auth.secret import Secret
from relay.domain.email.message import Email
from relay.net import ca_bundle

TIMEOUT_SECONDS = 30.0

_PORTS = {"smtp": 25, "smtps": 465}
_MAX_ERROR_LENGTH = 300


class EmailFailed(Exception):
    """The server did not accept an email. The message contains no password."""


class EmailRejected(EmailFailed):
    """The server rejected the recipient or the message with a permanent error."""


class MailServerUnavailable(EmailFailed):
    """Connecting or logging in failed, so other emails would fail too."""


@dataclass(frozen=True, slots=True)
class SmtpServer:
    """An SMTP server. `user` is empty if it needs no login."""

    host: str
    port: int
    is_local: bool
    has_implicit_tls: bool
    tries_starttls: bool
    user: str
    password: Secret

    @classmethod
    def from_url(cls, url: Secret) -> SmtpServer:
        """Parse a valid RELAY_SMTP_URL."""
        parts = urlsplit(url.expose())
        assert parts.hostname is not None
        return cls(
            host=parts.hostname,
            port=parts.port or _PORTS[parts.scheme],
            is_local=_is_loopback(parts.hostname),
            has_implicit_tls=parts.scheme == "smtps",
            tries_starttls=parts.scheme == "smtp" and parts.query != "starttls=off",
            user=unquote(parts.username or ""),
            password=Secret(unquote(parts.password or "")),
        )


class Mailer:
    """A sender that opens a connection for each email. `private_cas` holds additional PEM certificates to trust."""

    def __init__(self, server: SmtpServer, sender: str, private_cas: str, timeout: float = TIMEOUT_SECONDS) -> None:
        self._server = server
        self._name, self._address = parseaddr(sender)
        self._domain = self._address.partition("@")[2]
        self._timeout = timeout
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._tls.load_verify_locations(ca_bundle.find(None), cadata=private_cas or None)

    async def send(self, recipient: str, email: Email) -> None:
        """Send an email, or raise `EmailFailed`."""
        failure: type[EmailFailed] = MailServerUnavailable
        with closing(aiosmtplib.SMTP(local_hostname=self._domain, tls_context=self._tls)) as client:
            try:
                async with asyncio.timeout(self._timeout):
                    await self._connect(client)
                    failure = EmailFailed
                    await client.sendmail(self._address, [recipient], self._encode(recipient, email))
            except (aiosmtplib.SMTPException, OSError) as error:
                cause = error.recipients[0] if isinstance(error, aiosmtplib.SMTPRecipientsRefused) else error
                if isinstance(cause, aiosmtplib.SMTPRecipientRefused | aiosmtplib.SMTPDataError) and cause.code >= 500:
                    failure = EmailRejected
                raise failure(_describe(cause)[:_MAX_ERROR_LENGTH]) from None
            with suppress(aiosmtplib.SMTPException, OSError):  # The server has already accepted the email.
                await client.quit(timeout=1.0)

    async def _connect(self, client: aiosmtplib.SMTP) -> None:
        server = self._server
        await client.connect(
            hostname=server.host,
            port=server.port,
            use_tls=server.has_implicit_tls,
            start_tls=None if server.tries_starttls else False,  # None upgrades if the server offers it.
        )
        if not server.user:
            return
        if not server.is_local and client.get_transport_info("ssl_object") is None:
            raise MailServerUnavailable("Relay does not log in without TLS. Turn on STARTTLS, or use smtps://.")
        try:
            await client.login(server.user, server.password.expose())
        except aiosmtplib.SMTPResponseException as error:
            # The response's text could quote the credentials.
            raise MailServerUnavailable(f"The login failed with {error.code}. Check the user and password.") from None

    def _encode(self, recipient: str, email: Email) -> bytes:
        message = MIMEText(email.text)
        message["From"] = formataddr((self._name or email.sender_name, self._address))
        message["To"] = recipient
        message["Subject"] = email.subject
        message["Date"] = formatdate(usegmt=True)
        message["Message-ID"] = make_msgid(domain=self._domain)
        message["Auto-Submitted"] = "auto-generated"
        return message.as_bytes()


def _describe(error: Exception) -> str:
    if isinstance(error, TimeoutError):
        return "The server did not respond in time."
    text = f"{error.code} {error.message}" if isinstance(error, aiosmtplib.SMTPResponseException) else str(error)
    return "".join(each if each.isprintable() else " " for each in text or type(error).__name__)


def _is_loopback(host: str) -> bool:
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
