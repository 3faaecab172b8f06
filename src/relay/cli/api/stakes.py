"""Ask before a command loses something. The server says what is at stake.

A terminal always asks before a deletion, and before an edit only if a stake is a warning. A script is not asked. It
needs --yes for a deletion, and for a shorter retention that erases stored data.
"""

from collections.abc import Mapping, Sequence
from http import HTTPStatus
from typing import TYPE_CHECKING, NamedTuple

from relay.api_client import ApiClient, ApiError
from relay.cli.api.command import remove
from relay.cli.input.stdin import ask_to_cover_later, confirm_unless, is_interactive
from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.command_errors import WRONG_USAGE, CommandFailed
from relay.domain.stakes import Consent
from relay.wording.kept_requests import NONE_KEPT

if TYPE_CHECKING:
    from relay.api_responses import StakeShown, StakesShown


class Shown(NamedTuple):
    """The texts of the stakes in a deletion's question, and the version of the kept requests that they counted."""

    texts: Sequence[str] = ()
    kept_version: str | None = None


def fetch_stakes(
    relay: ApiClient, operation: str, target: str, body: Mapping[str, object] | None = None
) -> StakesShown:
    """Return the stakes of the API operation with this ID, on the resource with the ID `target`."""
    shown: StakesShown = relay.call(
        "POST", "/v1/stakes", body={"operation": operation, "id": target, "body": body or {}}
    )
    return shown


def required_consent(*, yes: bool) -> Consent | None:
    if yes:
        return None
    return "warns" if is_interactive() else "erases"


def as_prompt(stakes: Sequence[StakeShown], question: str) -> str:
    return "\n".join([*(printable(stake["text"]) for stake in stakes), question])


def confirm_stakes(stakes: Sequence[StakeShown], question: str) -> None:
    confirm_unless(False, as_prompt(stakes, question), "Canceled. Nothing was changed.")


def confirm_edit(stakes: Sequence[StakeShown], question: str) -> None:
    """Ask if a stake is a warning. Without a terminal, raise `CommandFailed` instead."""
    warnings = [stake["text"] for stake in stakes if stake["is_warning"]]
    if warnings and not is_interactive():
        raise CommandFailed(f"Nothing was changed. {' '.join(warnings)} To continue, add --yes.", WRONG_USAGE)
    if warnings:
        confirm_stakes(stakes, question)


def confirm_deletion(relay: ApiClient, operation: str, target: str, question: str, *, yes: bool) -> Shown:
    """Ask unless --yes was given. Return the stakes that the question showed."""
    if yes:
        return Shown()
    stakes = fetch_stakes(relay, operation, target)["stakes"]
    confirm_stakes(stakes, question)
    return _shown(stakes)


def remove_with_kept(
    relay: ApiClient, streams: Streams, operation: str, target: str, question: str, *, path: str, done: str, yes: bool
) -> None:
    """Confirm and send a deletion. If its kept requests change, ask again, and offer to cover later ones."""
    texts, kept_version = confirm_deletion(relay, operation, target, question, yes=yes)
    while True:
        query = "" if kept_version is None else f"?kept_version={kept_version}"
        try:
            return remove(relay, streams, path + query, done, texts, id=target)
        except ApiError as error:
            if error.status != HTTPStatus.PRECONDITION_FAILED or kept_version is None:
                raise
        stakes = fetch_stakes(relay, operation, target)["stakes"]
        texts, kept_version = _shown(stakes)
        if ask_to_cover_later(as_prompt(stakes, "Nothing was deleted, because the rejected requests have changed.")):
            kept_version = None


def _shown(stakes: Sequence[StakeShown]) -> Shown:
    kept_version = next((stake["version"] for stake in stakes if stake["code"] == "destroyed"), NONE_KEPT)
    return Shown([stake["text"] for stake in stakes], kept_version)
