"""Serve Relay's MCP tools with the official SDK. Tool names must not change: users grant permissions by name."""

import inspect
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Annotated, Any

from mcp.server import MCPServer
from mcp.server.mcpserver.exceptions import ToolError
from mcp.types import ToolAnnotations
from pydantic import Field

from relay import __version__
from relay.api_client import ApiError, connect
from relay.command_errors import CommandFailed
from relay.domain.auth.references import ALL_TENANTS, is_reference
from relay.extras.mcp.arguments import InvalidArgument, normalize_arguments
from relay.extras.mcp.events import explain_event, get_attempts, get_payload, search_events
from relay.extras.mcp.overview import list_endpoints, list_problems, list_sources
from relay.extras.mcp.reader import TENANT_ERRORS, Reader
from relay.extras.mcp.redaction import DIAGNOSIS_LENGTH, OutputRedactor
from relay.extras.mcp.responses import MAX_ROWS, NOTICE, Json, completeness, render
from relay.settings import Settings

if TYPE_CHECKING:
    from relay.api_responses import TenantPage

Tool = Callable[..., Json]

_TOOLS: tuple[Tool, ...] = (list_problems, search_events, explain_event, get_attempts, list_endpoints, list_sources)

_INSTRUCTIONS = (
    "Relay sends and receives webhooks. To learn why an event did not arrive, call search_events, then explain_event. "
    "The tools change nothing. Show any `commands` to the user, who decides whether to run them. "
    f"If a response is `incomplete`, do not conclude that something does not exist. {NOTICE}"
)
_CUSTOMER = inspect.Parameter(
    "customer",
    inspect.Parameter.KEYWORD_ONLY,
    default="",
    annotation=Annotated[str, Field(description="A customer's uid, or a tenant's ID (acct_...). A name lists them.")],
)


class _StrictServer(MCPServer[Any]):
    """A server that rejects unknown arguments. The SDK ignores them, so a misspelled filter would match everything."""

    async def call_tool(self, name: str, arguments: Json, *rest: Any, **options: Any) -> Any:  # noqa: ANN401 - the SDK's
        for tool in await self.list_tools():
            if tool.name == name:
                try:
                    arguments = normalize_arguments(arguments, tool.input_schema["properties"])
                except InvalidArgument as error:
                    raise ToolError(str(error)) from None
        return await super().call_tool(name, arguments, *rest, **options)


def serve(settings: Settings, *, payloads: bool) -> None:
    """Serve requests until stdin closes. With `payloads`, the tools may reveal events' payloads."""
    server = _StrictServer("relay", instructions=_INSTRUCTIONS, version=__version__, log_level="WARNING")
    tools = (*_TOOLS, get_payload) if payloads else _TOOLS
    for tool in tools:
        server.add_tool(
            _bind(tool, settings, payloads=payloads),
            name=tool.__name__,
            description=tool.__doc__,
            annotations=ToolAnnotations(read_only_hint=True, destructive_hint=False),
            structured_output=False,  # The SDK would send every response twice.
        )
    server.run()


def _bind(tool: Tool, settings: Settings, *, payloads: bool) -> Callable[..., str]:
    """Wrap a tool for the SDK. The wrapper takes a `customer` in place of the tool's first parameter, `reader`.

    Calls run concurrently, so each gets its own API client.
    """

    def call(customer: str, **arguments: object) -> str:
        selected = customer or settings.tenant
        tenant = None if selected == ALL_TENANTS else selected
        redactor = OutputRedactor(settings.api_key.expose() if settings.api_key else None, payloads=payloads)
        try:
            return render(_run_tool(partial(tool, **arguments), settings, tenant, redactor))
        except CommandFailed as error:
            raise ToolError(redactor.text(str(error), DIAGNOSIS_LENGTH)) from None

    _, *parameters = inspect.signature(tool, eval_str=True).parameters.values()
    call.__signature__ = inspect.Signature([*parameters, _CUSTOMER])  # type: ignore[attr-defined] # inspect reads it
    return call


def _run_tool(tool: Callable[[Reader], Json], settings: Settings, tenant: str | None, redactor: OutputRedactor) -> Json:
    """Connect to Relay's API and run the tool in the tenant. For an unknown tenant, suggest matching customers."""
    if tenant is not None and not is_reference(tenant):  # It is neither an ID nor a uid, so it may be a name.
        _suggest_customers(settings, tenant, redactor)
        raise ToolError("No customer has this name. Pass its uid or its ID.")
    with connect(settings, tenant_header=False) as relay:
        reader = Reader(relay, tenant, redactor)
        if tenant is not None:
            try:
                reader.enter()  # This makes the first request in the tenant.
            except ApiError as error:
                if error.status in TENANT_ERRORS:
                    _suggest_customers(settings, tenant, redactor)
                raise
        return tool(reader)


def _suggest_customers(settings: Settings, text: str, redactor: OutputRedactor) -> None:
    """Search for customers that match the text, and raise `ToolError` with the list. Return if there are none.

    Even a single match is only suggested, because names are not unique.
    """
    with connect(settings, tenant_header=False) as relay:
        reader = Reader(relay, None, redactor)
        page: TenantPage | None = reader.get_if_allowed("tenants", search=text, limit=MAX_ROWS)
    if not page or not page["data"]:
        return
    customers = []
    for tenant in page["data"]:
        untrusted = {"name": redactor.text(tenant["name"]), "uid": redactor.text(tenant.get("uid"))}
        customers.append({"customer": tenant["id"], "untrusted": untrusted})
    advice = {"error": "Unknown customer. Repeat the call with one of these.", "customers": customers}
    raise ToolError(render(advice | completeness("More customers match." if page["next_cursor"] else None)))
