"""Generate the table of vendor providers."""

from relay.domain.vendors.providers import PROVIDERS, Provider


def reference() -> str:
    """Return each provider's type, ID, retries and source of facts as a Markdown table, and any advice below."""
    header = ["| Provider | Type from | ID from | Retries | Checked against |", "|---|---|---|---|---|"]
    advice = [f"- `{each.name}`: {each.reply_help}" for each in PROVIDERS.values() if each.reply_help]
    return "\n".join([*header, *map(_row, PROVIDERS.values()), "", *advice]) + "\n"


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
    return f"| `{provider.name}` | {event_type} | {event_id} | {facts} |"
