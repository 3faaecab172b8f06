"""Decide who can write an endpoint's script, and validate it. The functions here raise `ProblemError`.

A customer can write scripts only if its organization has turned on `portal.transformations`, and the server can confine
them in an operating system sandbox. A customer can always remove its own script, and can never use or change the
organization's. A script belongs to the tenant that last changed its code or variables.

`ctx.customer_access` is set if the caller is a customer, rather than its organization.
Messages to a customer call its organization "your provider".
"""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from relay.domain.auth.portal import PortalQuota
from relay.domain.egress.masking import MASK
from relay.domain.endpoints import portal
from relay.domain.endpoints.config import Endpoint, EndpointConfig, Transformation
from relay.domain.transformations.mistakes import ignored_changes
from relay.domain.transformations.script import Script
from relay.sandbox.workers import WorkerUnavailable
from relay.services.context import Context
from relay.services.endpoints.transformations.models import MAX_VARIABLE_CHARACTERS, TransformationGiven
from relay.services.parsing import invalid_field
from relay.web.errors import ErrorCode, FieldError, ProblemError, invalid, pointer, reject


async def may_write_scripts(ctx: Context) -> bool:
    """Return whether the caller may write scripts. Pages call this, so it must not depend on a sandbox worker."""
    if ctx.customer_access is None:
        return True
    organization = await ctx.tenants.get(ctx.caller.organization or ctx.tenant)
    settings = organization.config.portal if organization else None
    return settings is not None and settings.transformations


async def require_script_access(ctx: Context, config: EndpointConfig | None) -> None:
    if config is not None:
        require_owner(ctx, config)
    if not await may_write_scripts(ctx):
        raise _forbidden(
            "Your provider does not let customers write scripts. Ask it to turn on portal.transformations."
        )


async def require_confinement(ctx: Context) -> None:
    with worker_errors():
        if ctx.customer_access is not None and not await ctx.deps.scripts.is_confined():
            raise _forbidden("This server cannot confine your scripts. Ask your provider to add the script for you.")


def require_owner(ctx: Context, config: EndpointConfig) -> None:
    if portal.hides_script(ctx.customer_access, config):
        raise _forbidden("Your provider manages this endpoint's transformation. Ask it for any change.")


async def check_given(ctx: Context, current: EndpointConfig | None, given: TransformationGiven | None) -> None:
    """Check that the caller can write the script, and that new code has a `handler` and no ignored change."""
    if given is None:
        return
    await require_script_access(ctx, current)
    await require_confinement(ctx)
    stored = current.transformation if current else None
    by_customer = ctx.customer_access is not None
    changes_customers_script = stored is not None and stored.script.by_customer and not by_customer
    if changes_customers_script and given.variables is not None and given.code is None:
        raise _invalid("The customer wrote this script, and it can read the variables. Send `code` too.", "code")
    is_same_code = stored is not None and stored.script.code == given.code
    # `relay apply` has already checked the code while it planned its changes.
    if given.code is None or is_same_code or ctx.client.is_apply_step:
        return
    if by_customer:
        await ctx.use_quota(PortalQuota.SCRIPT_TESTS)
    if mistake := await find_mistake(ctx, given.code, by_customer=by_customer):
        raise _invalid(mistake, "code")


async def find_mistake(ctx: Context, code: str, *, by_customer: bool) -> str | None:
    """Return the reason why this code cannot be saved, if there is one."""
    with worker_errors():
        failure = await ctx.deps.scripts.check(ctx.tenant, code, by_customer=by_customer)
    return failure.description if failure else next(iter(ignored_changes(code)), None)


async def check_takeover(ctx: Context, endpoint: Endpoint, given: TransformationGiven | None) -> None:
    """Stop an organization from taking over a restricted customer's code by changing only its variables.

    The change would make it the organization's script, which may have access to private networks. A customer is
    restricted if it wrote the code in the portal, or if its organization has `restrict_customer_keys`.
    """
    stored = endpoint.config.transformation
    if given is None or stored is None or not stored.script.by_customer or ctx.customer_access is not None:
        return
    merged = merge(stored, given).script
    changes_only_variables = not merged.by_customer and merged.code == stored.script.code
    if not changes_only_variables:
        return
    may_reach_private = ctx.deps.egress.allow_cidrs and not endpoint.config.public_only
    if may_reach_private and await ctx.deps.destinations.has_restricted_author(endpoint.id, stored.revision):
        detail = (
            "The customer wrote this code, and new variables would give it your access to private networks. "
            "Review the code, then edit it too, for example by adding a comment."
        )
        raise _invalid(detail, "code")


def merge(stored: Transformation | None, given: TransformationGiven) -> Transformation:
    """Apply a request to the stored transformation. A changed script is returned as the organization's.

    If a customer made the request, the calling code must then mark the script as the customer's.
    """
    if stored is None:
        if given.code is None:
            raise _invalid("The endpoint has no script yet. Set `code`.", "code")
        stored = Transformation(Script(given.code))
    script = stored.script
    code, variables = given.code or script.code, script.variables
    if given.variables is not None:
        variables = {}
        for name, value in given.variables.items():
            # A masked value keeps the stored one. If there is none, `check_variables` rejects the mask.
            variables[name] = script.variables.get(name, MASK) if value == MASK else value
    if (code, variables) != (script.code, script.variables):
        script = Script(code, variables)
        check_variables(script)
    return replace(stored, script=script, enabled=stored.enabled if given.enabled is None else given.enabled)


def check_variables(script: Script) -> None:
    for name, value in script.variables.items():
        if value == MASK:
            raise _invalid(f"There is no readable value for {MASK}. Send the real value.", "variables", name)
    if sum(len(name) + len(value) for name, value in script.variables.items()) > MAX_VARIABLE_CHARACTERS:
        raise _invalid(f"Use at most {MAX_VARIABLE_CHARACTERS} characters in total.", "variables")


def check_exposure(ctx: Context, old: EndpointConfig, new: EndpointConfig) -> None:
    """Reject a change after which a script could pass the organization's secrets to a customer."""
    if portal.exposes_secrets(ctx.customer_access, old, new):
        detail = "Your provider's transformation has private values for this host. Ask your provider to change the URL."
        raise invalid_field("url", detail)
    if portal.exposes_url(new):
        detail = "A customer's script could read the provider's credential in this URL. Use another URL, or no script."
        raise invalid_field("transformation" if new.url == old.url else "url", detail)


def check_token_change(ctx: Context, config: EndpointConfig) -> None:
    """Stop a customer from changing a chat token while the script has private values.

    A new token could send them to another chat.
    """
    if portal.hides_secrets(ctx.customer_access, config):
        detail = "Your provider's transformation has private values for this chat. Ask it to change the token."
        raise invalid_field("secret", detail)


@contextmanager
def worker_errors() -> Iterator[None]:
    try:
        yield
    except WorkerUnavailable:
        raise reject(ErrorCode.OVERLOADED, "Scripts cannot run right now. Try again shortly.") from None


def _invalid(detail: str, *path: str) -> ProblemError:
    return invalid([FieldError(pointer("transformation", *path), detail)])


def _forbidden(detail: str) -> ProblemError:
    return reject(ErrorCode.TRANSFORMATION_FORBIDDEN, detail)
