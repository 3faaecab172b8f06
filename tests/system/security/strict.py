"""The settings of a Relay that may not reach private addresses."""

from tests.support.installation import UNRESOLVABLE_HOST

DEADLINE = 60.0
STRICT = {
    "RELAY_ALLOW_PRIVATE_ENDPOINTS": "false",
    "RELAY_REQUIRE_HTTPS": "false",
    "RELAY_ALLOWED_PORTS": "*",
}
PLACEHOLDER_URL = f"http://{UNRESOLVABLE_HOST}/hook"


def endpoint_uuid(endpoint: str) -> str:
    return endpoint.removeprefix("ep_")
