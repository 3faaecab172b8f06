"""Generate the table of vendor providers."""

from relay.domain.vendors.providers import PROVIDERS, Provider
from relay.domain.vendors.signatures.schemes import ED25519, Hmac
from relay.domain.vendors.signatures.special_schemes import Ecdsa


def reference() -> str:
    """Return each provider's secret, type, ID, retries, source of facts and handler as a Markdown table."""
    header = [
        "| Provider | Secret | Type from | ID from | Retries | Checked against | Handler |",
        "|---|---|---|---|---|---|---|",
    ]
    return "\n".join([*header, *map(_row, PROVIDERS.values())]) + "\n"


def _row(provider: Provider) -> str:
    event_type = " and ".join(f"`{part}`" for part in provider.types[0].split()) if provider.types else "none"
    fallback = "the body's hash" if provider.has_unique_bodies else "none"
    event_id = " or ".join(f"`{each}`" for each in provider.ids) or fallback
    if provider.version_field:
        event_id += f" and `body:{provider.version_field}`"
    facts = (
        f"{provider.retries or 'Unknown'} | {provider.checked_against}"
        if provider.checked_against
        else "Depends on the vendor | Not a vendor"
    )
    secret = provider.secret_name or "the URL"
    handler = ". ".join(filter(None, (_handler(provider), provider.reply_help)))
    return f"| `{provider.name}` | {secret} | {event_type} | {event_id} | {facts} | {handler} |"


def _handler(provider: Provider) -> str:
    if any(
        isinstance(each, Ecdsa) or (isinstance(each, Hmac) and each.algorithm == ED25519) for each in provider.schemes
    ):
        return "Unchanged, but a retry has the [original timestamp](handlers.md#public-keys)"
    if any(each.signs_url for each in provider.schemes):
        return "Unchanged, at the endpoint's URL"
    return "Unchanged"
