"""Resolve the Endpoint field of a list's filter."""

from relay.domain import ids
from relay.services.context import Client
from relay.services.endpoints.references import NO_MATCH, EndpointMatch, resolve_endpoint
from relay.services.parsing import bad_filter
from relay.web.errors import ErrorCode, ProblemError
from relay.wording.endpoints import is_generated_name

FIELD = "consumer"
MAX_PREDECESSORS = 10


async def filtered_endpoint(client: Client, text: str, tenant: str | None) -> EndpointMatch | None:
    """Return the field's endpoints, or None if it is empty. Raise `ProblemError` if nothing matches."""
    if not text:
        return None
    match = await resolve_endpoint(client, text, tenant, field=FIELD)
    if match is None:
        raise bad_filter(FIELD, NO_MATCH)
    return match


async def field_text(client: Client, text: str, match: EndpointMatch | None, tenant: str | None) -> str:
    """Return the text to show in the field. A link may give a generated name, which its label replaces if it can."""
    if match is None or not is_generated_name(text, match.endpoints[0].url):
        return text
    try:
        by_label = await resolve_endpoint(client, match.label, tenant, field=FIELD)
    except ProblemError as rejection:
        if rejection.problem.code is not ErrorCode.BAD_FILTER:
            raise
        return text  # Other endpoints have the same label.
    return match.label if by_label and by_label.endpoints == match.endpoints else text


def predecessor_ids(match: EndpointMatch | None) -> list[str]:
    """Return the IDs of the newest deleted endpoints that the text also matches. A filter leaves them out."""
    return [ids.write(ids.ENDPOINT, each.id) for each in match.predecessors[:MAX_PREDECESSORS]] if match else []
