"""Read console and portal pages without a browser."""

import re
from collections.abc import Mapping

from benchmarks.deployment import Deployment


async def sign_in(relay: Deployment, key: str) -> dict[str, str]:
    """Sign in to the console, and return the header that identifies the session."""
    (csrf,) = re.findall(r'name="csrf" value="(\w+)"', await get_page(relay, "/console/sign-in", {}))
    response = await relay.http.post(f"{relay.url}/console/sign-in", data={"csrf": csrf, "key": key})
    if not response.is_redirect:
        raise RuntimeError(f"signing in to the console failed with {response.status_code}")
    relay.http.cookies.clear()
    return {"Cookie": "; ".join(f"{name}={value}" for name, value in response.cookies.items())}


async def get_page(relay: Deployment, path: str, session: Mapping[str, str]) -> str:
    return (await relay.http.get(relay.url + path, headers=session)).raise_for_status().text
