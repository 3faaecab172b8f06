"""Name a customer by its uid in text and in suggested commands.

A uid is unique only within its organization, and only that organization's keys can select a customer by it. Stored text
and JSON therefore have IDs, which are replaced when the reader is known.
"""

import re
import shlex
from collections.abc import Callable

from relay.domain.auth.references import ID_PREFIX

# Matches `tenant acct_acme` and `--tenant acct_acme`. The groups are the dashes, if any, and the ID.
_MENTION = re.compile(rf"(?<![\w-])(--)?tenant ({ID_PREFIX}[\w-]+)")


def uid_or(fallback: str, uid: str | None) -> str:
    """Return the uid, unless there is none or it would be taken for an ID."""
    return fallback if uid is None or uid.startswith(ID_PREFIX) else uid


def tenant_option(reference: str) -> str:
    """Return `--tenant` with an ID or a uid, quoted for a shell."""
    # A separate word would look like an option if it started with `-`, and zsh would expand it if it started with `=`.
    separator = "=" if reference.startswith(("-", "=")) else " "
    return f"--tenant{separator}{shlex.quote(reference)}"


def with_uids(text: str, reference_of: Callable[[str], str]) -> str:
    """Rewrite each `tenant ID` and `--tenant ID`. `reference_of` returns a uid that suits the reader, or the ID."""

    def rewrite(mention: re.Match[str]) -> str:
        is_option, tenant = mention.groups()
        reference = reference_of(tenant)
        if reference == tenant:
            return mention[0]
        if not is_option:
            return f"customer {reference}"
        # Commands are quoted in backticks, so a uid that contains one would end the command early. Keep the ID then.
        return mention[0] if "`" in reference else tenant_option(reference)

    return _MENTION.sub(rewrite, text)


def with_uid(text: str, tenant: str, uid: str | None) -> str:
    """Like `with_uids`, for one tenant. Pass no uid unless the reader's key can select the customer by it."""
    return with_uids(text, lambda mentioned: uid_or(tenant, uid) if mentioned == tenant else mentioned)
