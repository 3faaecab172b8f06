"""Format the names, commands and links in a notice for the recipient who reads it."""

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from itertools import accumulate
from urllib.parse import urlencode

from relay.domain.auth.references import DEFAULT_TENANT
from relay.domain.notices.notice import Email, Kind, Notice
from relay.domain.notices.subjects import MAX_COUNTED
from relay.domain.plurals import count_of

_MAX_NAME_LENGTH = 80
_MAX_NAMES = 5

# The characters that make a chat or mail program see a mention, link, emoji or command in plain text, as in `@all`,
# `https://`, `:smile:`, `example.com` (also with a CJK full stop) and `/start`. They are put in brackets.
_ACTIVE = re.compile(r"@|:(?=/|\S+:)|[.\u3002\uff0e\uff61](?=\w)|(?<!\S)/(?=\w)")
# The characters that a chat may treat as markup. An underscore is harmless between letters or digits.
_MARKUP = re.compile(r"[*~|`\\&#]|(?<![^\W_])_|_(?![^\W_])")
_DELIMITERS = str.maketrans('<>[]"', "()()'")


@dataclass(frozen=True, slots=True)
class Reader:
    """A recipient of a tenant's notices. `base_url` is the gateway's address, and is None until one has started."""

    tenant: str
    tenant_name: str
    organization_name: str
    base_url: str | None = None
    is_customer: bool = False
    is_email: bool = False
    home_url: str | None = None  # The organization's `portal.home_url`.

    @property
    def sender(self) -> str:
        return "Relay" if self.organization_name == "default" else one_line(self.organization_name)

    @property
    def dead_letter(self) -> str:
        """The reader's word for a dead letter."""
        return "failed event" if self.is_customer else "dead letter"

    def name(self, text: str, *, by_customer: bool) -> str:
        """Return a name that fits on a line.

        `by_customer` means that a customer chose the text. Such text is quoted, and its mentions and links are
        disabled, except in an email to that customer.
        """
        text = one_line(text if len(text) <= _MAX_NAME_LENGTH else f"{text[:_MAX_NAME_LENGTH]}...").strip()
        if by_customer and not (self.is_customer and self.is_email):
            inert = _ACTIVE.sub(lambda found: f"[{found[0]}]", text.translate(_DELIMITERS))
            return f'"{inert}"'
        return text

    def names(self, texts: Sequence[str], *, by_customer: bool, max_length: int = 0) -> str:
        """List the first few names, or as many as fit in `max_length`."""
        names = [self.name(text, by_customer=by_customer) for text in texts]
        fitting = sum(length <= max_length for length in accumulate(len(f"{name}, ") for name in names))
        shown = names[: max(fitting, _MAX_NAMES)]
        listed = ", ".join(shown)
        return f"{listed} and {len(names) - len(shown)} more" if len(names) > len(shown) else listed

    def link(self, path: str, tenant: str | None = None, **query: str) -> str | None:
        """Return the URL of a console page in a tenant, by default the reader's. A customer has only the portal."""
        if self.is_customer or self.base_url is None:
            return None
        if (tenant := tenant or self.tenant) != DEFAULT_TENANT:
            query["tenant"] = tenant
        return f"{self.base_url}/console/{path}{'?' if query else ''}{urlencode(query)}"

    def command(self, arguments: str, tenant: str | None = None) -> str:
        """Return a command line that acts in a tenant, by default the reader's."""
        tenant = tenant or self.tenant
        return f"  relay {arguments}" + ("" if tenant == DEFAULT_TENANT else f" --tenant {tenant}")

    def uid_for_commands(self, uid: str | None) -> str | None:
        """Return the uid if chats and mail programs show it unchanged. An escaped one would select no customer."""
        if uid is None or self.is_customer or _MARKUP.search(uid) or len(shlex.quote(uid)) > _MAX_NAME_LENGTH:
            return None
        # `name` always quotes a customer's text. Any other difference is an escape.
        needs_no_escapes = self.name(uid, by_customer=True) == f'"{uid}"'
        return uid if needs_no_escapes else None

    def notice(self, kind: Kind, headline: str, *paragraphs: str, url: str | None) -> Notice:
        if self.is_customer:
            headline += f" for {self.name(self.tenant_name, by_customer=True)}"
        first_line = f"[{self.sender}] {headline}"
        return Notice(kind, "\n\n".join((first_line, *filter(None, paragraphs))), url)

    def email(self, notice: Notice) -> Email:
        customer_footer = f"{self.sender} sent you this email about the webhooks of {one_line(self.tenant_name)}."
        if self.home_url:
            customer_footer = f"Open your webhook settings: {self.home_url}\n\n{customer_footer}"
        footer = customer_footer if self.is_customer else notice.url
        subject = notice.text.partition("\n")[0]
        body = "\n\n".join(filter(None, (notice.text, footer)))
        return Email(self.sender, subject, f"{body}\n")


def one_line(name: str) -> str:
    """Replace control characters, and break up `=?`, which starts an encoded word that could hide them (RFC 2047)."""
    return "".join(character if character.isprintable() else " " for character in name).replace("=?", "= ?")


def minute(time: datetime) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M} UTC"


def since_option(time: datetime) -> str:
    return f"--since {time.astimezone(UTC):%Y-%m-%dT%H:%M}:00Z"


def count(number: int, noun: str) -> str:
    """Format a count, such as "3 events". Counting stops at `MAX_COUNTED`, so that number gets "at least"."""
    text = count_of(number, noun)
    return f"at least {text}" if number >= MAX_COUNTED else text
