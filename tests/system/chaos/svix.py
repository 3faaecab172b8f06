"""Convert between Relay's IDs and those of the Svix-compatible API."""

from uuid import UUID

from relay.domain.svix import ids

_PREFIXES = {"rcp": ids.MESSAGE, "ep": ids.ENDPOINT}


def svix_id(native_id):
    kind, _, digits = native_id.partition("_")
    return ids.encode(_PREFIXES[kind], UUID(digits))


def native_id(kind, text):
    return f"{kind}_{ids.decode(_PREFIXES[kind], text).hex}"
