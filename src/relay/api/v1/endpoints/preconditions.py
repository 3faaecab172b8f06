"""Changes that are meant for what their caller has seen: `ETag` and `If-Match` (RFC 9110, 8.8.3 and 13.1.1).

Owns the way between a revision and its tag. Comparing is the store's, under its lock. Invariant: an `If-Match` that
cannot be read matches nothing, so it never lets a change through.
"""

from __future__ import annotations

import re
from typing import Annotated

from fastapi import Depends, Header, Request, Response

from relay.web.problems import ErrorCode, Refused, refuse

TAGGED = {
    "headers": {
        "ETag": {
            "description": "For `If-Match`: another one after each change of configuration, state or secret.",
            "schema": {"type": "string"},
        }
    }
}
"""What the description says of an answer that has a tag."""

_IF_MATCH = "An `ETag` of the endpoint, with its quotes: nothing is done if it was changed since."

_TAG = re.compile(r'"([1-9][0-9]{0,18})"')


def tag(response: Response, revision: int) -> None:
    """Let an answer say of which revision it is."""
    response.headers["etag"] = f'"{revision}"'


def changed_meanwhile() -> Refused:
    """The answer for a change that was meant for another revision."""
    return refuse(
        ErrorCode.PRECONDITION_FAILED,
        "If-Match does not name the ETag that the endpoint has now; read it again, and send its ETag with the quotes",
    )


def _revisions(
    request: Request,
    _: Annotated[
        str | None, Header(alias="If-Match", description=_IF_MATCH, json_schema_extra={"examples": ['"1"']})
    ] = None,
) -> frozenset[int] | None:
    # the parameter is for the description: it has only the first of several lines
    named = [each.strip() for line in request.headers.getlist("if-match") for each in line.split(",")]
    if named in ([], ["*"]):
        return None
    return frozenset(int(found[1]) for found in map(_TAG.fullmatch, named) if found)


IfMatch = Annotated[frozenset[int] | None, Depends(_revisions)]
"""The revisions that a change is meant for; None for whichever there is."""
