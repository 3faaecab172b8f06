"""Keep the current secret where a configuration file has a revoked one. See `relay.domain.auth.revocations`."""

from __future__ import annotations

from copy import deepcopy

from relay.domain.auth.revocations import SECRET, FieldPath
from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import Endpoint, EndpointConfig
from relay.domain.endpoints.secret_fields import find_secrets, sensitive_values, servers
from relay.domain.endpoints.source_link import follows_secret
from relay.extras.config_files.services.models import Fields
from relay.extras.config_files.services.plan import Plan
from relay.services.context import Context
from relay.services.parsing import invalid_field
from relay.transports.registry import CREDENTIALS
from relay.wording.commands import Name, command_line

_OTHER_SERVER = (
    "The entry has a revoked credential, and names another server than the endpoint does now. "
    "Relay does not send the current credential there. Correct the URL or the credential in the file."
)


async def skips_source_secret(ctx: Context, plan: Plan, name: str, secret: Secret | None) -> bool:
    """Return whether the vendor source has revoked the file's secret, and warn if so."""
    if secret is None or secret == plan.vendors[name].secret:
        return False
    source_id = await ctx.sources.find_source_id(ctx.tenant, name)
    if source_id is None or not (await ctx.sources.revoked_secrets(ctx.tenant, source_id)).has(SECRET, secret):
        return False
    _warn(ctx, plan, "sources", "update", name, SECRET)
    return True


async def skips_endpoint_secret(
    ctx: Context, plan: Plan, endpoint: Endpoint | None, new: EndpointConfig, secret: Secret | None
) -> bool:
    """Return whether the endpoint, or the source whose secret it copies, has revoked the file's secret. Warn if so."""
    if secret is None:
        return False
    vendor = plan.vendors.get(new.source or "")
    if vendor is not None and follows_secret(new, vendor):
        if secret == vendor.secret:
            return False
        if await skips_source_secret(ctx, plan, vendor.name, secret):
            return True
    if endpoint is None or not (await ctx.endpoints.revoked_secrets(ctx.tenant, endpoint.id)).has(SECRET, secret):
        return False
    _warn(ctx, plan, "endpoints", "rotate-secret", new.name, SECRET)
    return True


async def without_revoked_credentials(
    ctx: Context, plan: Plan, endpoint: Endpoint, new: EndpointConfig, entry: Fields
) -> Fields:
    """Return the entry with the current value in place of each revoked credential. `new` is the entry's result."""
    old = endpoint.config
    current, given = sensitive_values(old), sensitive_values(new)
    if current == given:
        return entry
    revoked = await ctx.endpoints.revoked_secrets(ctx.tenant, endpoint.id)
    entry = deepcopy(entry)
    for path, secrets in find_secrets(new).items():
        replaces_value = path in current and current[path] != given[path]
        if replaces_value and any(revoked.has(path, secret) for secret in secrets):
            _warn(ctx, plan, "endpoints", "update", old.name, path)
            if servers(new) - servers(old):
                raise invalid_field(None, _OTHER_SERVER)
            _keep_current(entry, old, path, current[path])
    return entry


def _keep_current(entry: Fields, old: EndpointConfig, path: FieldPath, value: str) -> None:
    """Write a secret's current value into the entry, together with the identity that it proves."""
    *parents, name = path
    fields = entry
    for parent in parents:
        fields = fields[parent]
    if path[0] == "headers":
        name = next(spelling for spelling in fields if spelling.lower() == name)
    fields[name] = value
    if old.tls and path == ("tls", "client_key"):
        fields["client_certificate"] = old.tls.client_certificate
    elif old.oauth2 and path == ("oauth2", "client_secret"):
        fields["client_id"] = old.oauth2.client_id
    elif path[0] in CREDENTIALS:
        for field in CREDENTIALS[path[0]].fields:
            if field.is_identity:
                fields[field.name] = old.credentials[path[0]].plain.get(field.name)


def _warn(ctx: Context, plan: Plan, section: str, verb: str, name: str, path: FieldPath) -> None:
    tenant = ("--tenant", ctx.tenant) if ctx.selected_tenant else ()
    command = command_line(section, verb, Name(name), *_options(path), *tenant)
    warning = (
        f"The file's `{'.'.join(path)}` was revoked, so Relay keeps the current one. Update the file. "
        f"To use the revoked one again, run `{command}`."
    )
    plan.kept_secrets[section, name] = warning
    plan.add_warnings([f"{name}: {warning}"])


def _options(path: FieldPath) -> tuple[str, ...]:
    """Return the command-line options that set a field."""
    flag = "--" + "-".join(path).replace("_", "-")
    match path:
        case ("url",) | ("oauth2", "token_url"):
            return flag, "URL"
        case ("headers", name):
            return "--header-file", f"{name}=FILE"
        case ("oauth2", "params", name):
            return "--oauth2-param", f"{name}=VALUE"
        case ("transformation", *_):
            return "--variables-file", "FILE"
        case ("tls", _):
            return flag, "FILE", "--tls-client-certificate", "FILE"
        case _:
            return f"{flag}-file", "FILE"
