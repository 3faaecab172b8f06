"""Replace the names that Relay generated for endpoints with the labels that pages show.

The services' sentences use an endpoint's name, because commands take it. A generated one means nothing on a page.
"""

from collections.abc import Iterable

from relay.services.context import Client
from relay.services.endpoints.references import find_named
from relay.wording.endpoints import find_generated_names, with_labels

MAX_NAMES = 100


async def label_names(client: Client, texts: Iterable[str], tenant: str | None = None) -> list[str]:
    """Return the texts with a label for each generated name. `tenant` has the endpoints, unless the caller does."""
    texts = list(texts)
    names = list(dict.fromkeys(name for text in texts for name in find_generated_names(text)))
    endpoints = await find_named(client, names[:MAX_NAMES], tenant) if names else []
    return [with_labels(text, endpoints) for text in texts]
