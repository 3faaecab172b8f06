"""Tell Relay's responses from those of a proxy, a login page or another server.

- A success has the `Relay-Version` header, and an error is a problem document with a `code`.
- A publish needs only its results, so that a proxy that removes the header cannot turn an accepted event into an error.
- A mocked transport cannot be a proxy, so it needs no header.
"""

import httpx

from relay_client._errors import APIError, api_error

_RESOURCE_STATUSES = (404, 409, 410)
"""Applications read these as "already deleted" or "already exists"."""


def is_relays_success(method: str, path: str, response: httpx.Response, body: object) -> bool:
    """Return whether this is a 2xx response from Relay."""
    if not response.is_success:
        return False
    if _is_mocked(response):
        return method != "POST" or not isinstance(body, bytes)
    route = path.strip("/")
    if route == "v1/events":
        return _is_receipt(body)
    if route == "v1/events/batch":
        results = body.get("data") if isinstance(body, dict) else None
        return isinstance(results, list) and all(map(_is_result, results))
    if not route.startswith("v1/"):  # A public route, such as `/healthz`, does not name the version.
        return "html" not in response.headers.get("Content-Type", "")
    return "Relay-Version" in response.headers


def _is_receipt(body: object) -> bool:
    return isinstance(body, dict) and isinstance(body.get("receipt_id"), str)


def _is_result(item: object) -> bool:
    return _is_receipt(item) or (isinstance(item, dict) and _has_code(item.get("error")))


def to_error(response: httpx.Response, body: object, retry_after: float | None) -> APIError:
    """Return the error for a response that is not a success of Relay's."""
    status = response.status_code
    if status >= 400:
        is_relays = _is_mocked(response) or _is_problem(response, body)
        if is_relays or status not in _RESOURCE_STATUSES:
            return api_error(status, body if isinstance(body, dict) else _describe(response), retry_after)
    error = APIError(502 if status in _RESOURCE_STATUSES else status, _describe(response))
    error.retryable = False
    return error


def _is_problem(response: httpx.Response, body: object) -> bool:
    if response.request.method == "HEAD":
        return bool(response.headers.get("Content-Type") == "application/problem+json")
    return _has_code(body)


def _has_code(body: object) -> bool:
    return isinstance(body, dict) and isinstance(code := body.get("code"), str) and code.islower()


def _describe(response: httpx.Response) -> dict[str, str]:
    location = response.url if response.history else response.headers.get("Location")
    content = f"a redirect to {location}" if location else repr(response.text[:200])
    advice = "Check that the URL is Relay's"
    if response.is_success:
        advice += ", and that no proxy removes the Relay-Version header"
    return {"detail": f"Unexpected response: {response.status_code} with {content}. {advice}."}


def _is_mocked(response: httpx.Response) -> bool:
    extensions: object = response.extensions  # The response itself may be a mock.
    return not (isinstance(extensions, dict) and "network_stream" in extensions)
