"""Every exception to the release guards."""

from unittest.mock import ANY

from tests.released.versions import parse_version

BREAKS = {}
"""The deliberate breaks of the latest release's interface.

A key is the text that names the break on this version's upgrade page. Without that text, the break fails the test.
Its value lists the facts that may change or go, as `SURFACE: FACT`. A `*` stands for any text.
"""

ACTIONS_ON_KEPT_DUPLICATES = {"an ID conflict", "retry a duplicate too early"}
"""Since 0.12.0, a kept duplicate is no problem, and its retry needs no other `id_from`."""

HANDLERS_OF_0_4_0 = {
    f"forward-{name}" for name in ("retyped", "narrowed", "plain", "stripe", "github", "unlinked", "rotated")
}


def corrected_chat_path(release, path):
    """Add the API version to a Discord path that was stored without one."""
    return path.replace("/api/webhooks/", "/api/v10/webhooks/") if release == "0.1.0" else path


def corrected_body(recorded):
    """Return a pending delivery's body. Before 0.12.0, a retry kept the script of its first attempt."""
    by_current_script = {'{"revision":1}': '{"revision":2}', '{"by":"key"}': '{"by":"organization"}'}
    return by_current_script.get(recorded, recorded).encode("latin-1")


def _without_erasure_wait(action):
    """Since 0.12.0, an erasure discards a pending delivery only with `now`."""
    if action["name"] != "erase an old subject":
        return action
    return action | {"request": action["request"] | {"body": '{"subject": "grace", "now": true}'}}


def _without_own_retry(action):
    """Since 0.13.0, the new secret in the step before retries the kept duplicate. Check that it became an event."""
    if action["name"] != "retry a duplicate":
        return action
    request = action["request"] | {"method": "GET", "path": "/v1/receipts?limit=1"}
    return action | {"request": request, "response": {"status": 200, "json": {"data": [{"event_id": "2"}]}}}


def _without_unconverted_skips(release, action):
    """An event that 0.12.0 skipped counts only once a dispatcher has given it a dead letter."""
    if release != "0.12.0" or not action["name"].startswith("missing events of "):
        return action
    return action | {"response": action["response"] | {"json": {"skipped": 0}}}


def corrected_actions(release, actions):
    """Give the source `redelivered` a handler first. Since 0.12.0, a source without one is a problem."""
    actions = [_without_erasure_wait(each) for each in actions if each["name"] not in ACTIONS_ON_KEPT_DUPLICATES]
    actions = [_without_unconverted_skips(release, _without_own_retry(each)) for each in actions]
    replacement = next((each for each in actions if each["name"] == "replace a handler"), None)
    if replacement is None or parse_version(release) >= parse_version("0.12.0"):
        return actions
    request = replacement["request"] | {"body": replacement["request"]["body"].replace("unhandled", "redelivered")}
    return [replacement | {"request": request}, *actions]


def corrected_notices(notices):
    """Return the kinds of notices by path. Since 0.12.0, a report of `id_conflicts` is forgotten without a notice."""
    return {path: kinds for path, kinds in notices.items() if kinds != ["id_conflicts_cleared"]}


def corrected_responses(release, recorded):
    """Return a release's recorded API calls, or a part of them, as the current code must respond."""
    if isinstance(recorded, list):
        return [corrected_responses(release, each) for each in recorded]
    if not isinstance(recorded, dict):
        return recorded
    fields = {name: corrected_responses(release, value) for name, value in recorded.items()}
    is_unordered_endpoint = "warnings" in fields and fields.get("ordering") == "none"
    lacks_order_warning = parse_version(release) < parse_version("0.4.0")
    if is_unordered_endpoint and lacks_order_warning and fields["transport"] in ("kafka", "kinesis", "rabbitmq"):
        fields["warnings"].append(ANY)
    if release == "0.4.0" and "retry_on" in fields and fields.get("name") in HANDLERS_OF_0_4_0:
        # The migration stores the options that this release applied to vendors' events without showing them.
        timeout = max(30.0, fields["timeout_seconds"] or 60.0)
        retry = {"max_attempts": 120, "base_seconds": 0.1, "max_seconds": 3600.0, "window_seconds": 263520.0}
        fields |= {"retry": retry, "retry_on": "all", "breaker_holds": "retries", "timeout_seconds": timeout}
        fields["updated_at"] = ANY
    return fields
