"""Send email through the operator's SMTP server.

TLS always verifies the certificate, and a failed handshake never falls back to clear text. Credentials go without TLS
only to this machine.
"""

import asyncio
import re
import ssl
from base64 import b64encode
from contextlib import closing, suppress
from dataclasses import dataclass
from email.mime.text import MIMEText
from email.utils import formataddr, formatdate, make_msgid, parseaddr
from ipaddress import ip_address
from urllib.parse import unquote, urlsplit

import aiosmtplib

from relay.domain.auth.secret import Secret
from relay.domain.egress.masking import MASK
from relay.domain.notices.notice import Email, EmailFailed, EmailRejected, MailServerUnavailable
from relay.net import ca_bundle

TIMEOUT_SECONDS = 30.0

_PORTS = {"smtp": 25, "smtps": 465}
_CERTIFICATE_REMEDY = (
    "Use the certificate's hostname in RELAY_SMTP_URL, and add any private certificate authority to RELAY_CA_FILE. "
    "For a local relay with a self-signed certificate, use smtp://HOST?starttls=off."
)
_MAX_ERROR_LENGTH = 500
# A word that is long enough to be a part of the password, in clear text or in base64.
_LONG_WORD = re.compile(r"[\w+/=]{8,}")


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
        self.timeout = timeout
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._tls.load_verify_locations(ca_bundle.find(None), cadata=private_cas or None)

    async def send(self, recipient: str, email: Email) -> None:
        """Send an email, or raise `EmailFailed`."""
        failure: type[EmailFailed] = MailServerUnavailable  # The error to raise depends on how far sending gets.
        with closing(aiosmtplib.SMTP(local_hostname=self._domain, tls_context=self._tls)) as client:
            try:
                async with asyncio.timeout(self.timeout):
                    await self._connect(client)
                    failure = EmailFailed
                    await client.sendmail(self._address, [recipient], self._encode(recipient, email))
            except (aiosmtplib.SMTPException, OSError) as error:
                cause = error.recipients[0] if isinstance(error, aiosmtplib.SMTPRecipientsRefused) else error
                if isinstance(cause, aiosmtplib.SMTPRecipientRefused | aiosmtplib.SMTPDataError) and cause.code >= 500:
                    failure = EmailRejected
                raise failure(self._describe(cause)) from None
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
        await self._log_in(client)

    async def _log_in(self, client: aiosmtplib.SMTP) -> None:
        """Try each login method that the server offers.

        If the server rejects a login and then hangs up, `SMTP.login` would report only the lost connection.
        """
        if client.is_ehlo_or_helo_needed:
            await client.ehlo()
        methods = {"cram-md5": client.auth_crammd5, "plain": client.auth_plain, "login": client.auth_login}
        refusals: list[str] = []
        for log_in in (method for name, method in methods.items() if name in client.server_auth_methods):
            try:
                await log_in(self._server.user, self._server.password.expose())
            except aiosmtplib.SMTPAuthenticationError as error:
                refusals.append(self._describe(error))
            except aiosmtplib.SMTPException, ConnectionError:
                if not refusals:
                    raise
                break
            else:
                return
        if not refusals:
            raise MailServerUnavailable(
                "The server accepts no password, and Relay does not support OAuth for email. Remove the user and "
                "password from RELAY_SMTP_URL, or use another server."
            )
        raise MailServerUnavailable(f"The login failed: {'; '.join(dict.fromkeys(refusals))}")

    def _describe(self, error: Exception) -> str:
        if isinstance(error, TimeoutError):
            return "The server did not respond in time."
        if isinstance(error, aiosmtplib.SMTPResponseException):
            text = f"{error.code} {self._mask_password(error.message)}"
        else:
            text = self._mask_password(str(error)) or type(error).__name__
        text = "".join(char if char.isprintable() else " " for char in text[:_MAX_ERROR_LENGTH])
        is_unverified = any(isinstance(each, ssl.SSLCertVerificationError) for each in (error, error.__cause__))
        return f"{text}. {_CERTIFICATE_REMEDY}" if is_unverified else text

    def _mask_password(self, text: str) -> str:
        """Mask the password in a response, which may quote all or part of it, as typed or as it was sent."""
        user, password = self._server.user, self._server.password.expose()
        if not password:
            return text
        auth_plain = b64encode(f"\0{user}\0{password}".encode()).decode()
        auth_login = b64encode(password.encode()).decode()
        forms = [auth_plain, auth_login, password]
        for form in forms:
            text = text.replace(form, MASK)
        return _LONG_WORD.sub(lambda word: MASK if any(word[0] in form for form in forms) else word[0], text)

    def _encode(self, recipient: str, email: Email) -> bytes:
        message = MIMEText(email.text)
        message["From"] = formataddr((self._name or email.sender_name, self._address))
        message["To"] = recipient
        message["Subject"] = email.subject
        message["Date"] = formatdate(usegmt=True)
        message["Message-ID"] = make_msgid(domain=self._domain)
        message["Auto-Submitted"] = "auto-generated"
        return message.as_bytes()


def _is_loopback(host: str) -> bool:
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
