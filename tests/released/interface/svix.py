"""The routes, parameters, fields and errors of the Svix-compatible API.

This module calls every route with every parameter and field. Add new ones before you record a release. The API ignores
unknown names, so each is also sent with an invalid value: only a name that the API still reads causes an error.
"""

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

import httpx

from tests.released.interface.facts import Fact, json_shape
from tests.released.interface.instance import Relay
from tests.released.interface.program import wait_for

_INVALID_FIELD = [[]]
_INVALID_PARAMETER = "?"

_SECRET = "whsec_" + "c2VjcmV0" * 4
_ID_SUFFIX = "1srOrx2ZWZBpBUvZwXKQmoEYga2"
_TYPE = "invoice.paid"
_ENDPOINT = "/app/{app}/endpoint/{endpoint}"
_MESSAGE = "/app/{app}/msg/{msg}"
_APPLICATION = {"name": "Shop", "uid": "shop", "metadata": {"plan": "pro"}, "throttleRate": 100}
_PAGE = {"limit": 50, "order": "descending", "iterator": None}
_HISTORY = _PAGE | {
    "with_content": True,
    "channel": "eu",
    "event_types": _TYPE,
    "after": "2020-01-01T00:00:00Z",
    "before": "2999-01-01T00:00:00Z",
}


class _Recorder:
    """Calls the API as an organization, and keeps the facts about the responses. `path` fills the routes."""

    def __init__(self, relay: Relay) -> None:
        self.relay = relay
        self.key = relay.add_organization("acct_svix")
        self.path = {"app": "shop", "endpoint": "ledger", "msg": "invoice-1", "name": _TYPE}
        self.facts: list[Fact] = []

    def call(self, route: str, body: dict | None = None, query: dict | None = None, case: str = "") -> Any:
        """Record a request that must succeed. A parameter whose value is None is only sent as an invalid one."""
        label = f"{route} {case}".strip()
        valid = {name: value for name, value in (query or {}).items() if value is not None}
        for name in query or {}:
            response = self.send(route, body, valid | {name: _INVALID_PARAMETER})
            self._record_probe(f"{label}: parameter {name}", response)
        for path, invalid in _invalid_bodies(body or {}):
            self._record_probe(f"{label}: request ${path}", self.send(route, invalid, valid))
        if body:
            empty = self.send(route, {}, valid)
            errors = empty.json()["detail"] if empty.status_code == 422 else []
            self.facts.append((f"{route}: required fields", sorted(error["loc"][-1] for error in errors)))
        response = self.send(route, body, valid)
        self.record(label, response)
        assert response.is_success, f"{label} returned {response.status_code}: {response.text}"
        return response.json() if response.content else None

    def send(self, route: str, body: dict | None = None, query: dict | None = None, key: str = "") -> httpx.Response:
        method, path = route.format(**self.path).split()
        headers = {"authorization": f"Bearer {key or self.key}"}
        return self.relay.http.request(method, f"/api/v1{path}", json=body, params=query, headers=headers)

    def record(self, label: str, response: httpx.Response) -> None:
        self.facts.append((f"{label}: status", response.status_code))
        if response.content:
            self.facts += json_shape(f"{label}: response", response.json())
        if response.is_error and "code" in response.json():
            self.facts.append((f"{label}: code", response.json()["code"]))

    def _record_probe(self, label: str, response: httpx.Response) -> None:
        assert response.is_client_error, f"{label} is ignored: an invalid value returned {response.status_code}"
        self.facts.append((f"{label} status if invalid", response.status_code))


def _invalid_bodies(body: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the path of each field, with a copy of the body in which only that field is invalid."""
    for name, value in body.items():
        yield f".{name}", body | {name: _INVALID_FIELD}
        if name in {"application", "transformationsParams"}:  # The caller chooses the keys of other objects.
            yield from ((f".{name}{path}", body | {name: inner}) for path, inner in _invalid_bodies(value))


def collect(relay: Relay) -> Iterator[Fact]:
    api = _Recorder(relay)
    for steps in (
        _event_types,
        _applications,
        _endpoints,
        _messages,
        _tasks,
        _scheduled_and_tagged_messages,
        _canceled_message,
        _scripts,
        _imports,
        _portal,
        _errors,
        _deletions,
    ):
        steps(api)
    api.call("GET /health")
    api.call("GET /health/ping")
    api.facts.append(("GET /openapi.json: status", api.send("GET /openapi.json").status_code))
    return iter(api.facts)


def _event_types(api: _Recorder) -> None:
    fields = {
        "description": "An invoice was paid.",
        "archived": False,
        "deprecated": True,
        "schemas": {"1": {"type": "object", "examples": [{"amount": 1}]}},
        "featureFlag": "beta",
        "featureFlags": ["beta"],
        "groupName": "billing",
    }
    api.call("POST /import/check/event_types", fields | {"name": _TYPE})
    api.call("POST /event-type", fields | {"name": _TYPE})
    api.call("PUT /event-type/{name}", fields)
    api.call("PATCH /event-type/{name}", fields)
    api.call("GET /event-type/{name}")
    api.call("GET /event-type", query=_PAGE | {"include_archived": True, "with_content": True})


def _applications(api: _Recorder) -> None:
    new = _APPLICATION | {"importedId": f"app_{_ID_SUFFIX}"}
    api.call("POST /import/check/applications", new)
    api.call("POST /app", new)
    api.call("POST /app", _APPLICATION, {"get_if_exists": True}, case="that exists")
    api.call("PUT /app/{app}", _APPLICATION)
    api.call("PATCH /app/{app}", _APPLICATION)
    api.call("PATCH /app/{app}", {"rateLimit": 200}, case="with older names")
    api.call("GET /app/{app}")
    api.call("GET /app", query=_PAGE)


def _endpoints(api: _Recorder) -> None:
    common = {
        "url": f"{api.relay.receiver.url}/svix-api",
        "uid": "ledger",
        "description": "The ledger",
        "disabled": False,
        "metadata": {"team": "billing"},
        "throttleRate": 100,
    }
    fields = common | {"eventTypes": [_TYPE], "channels": ["eu"]}
    headers = {"headers": {"X-Team": "billing", "Authorization": "Bearer receiver-token"}}
    credentials = headers | {"secret": _SECRET}
    imported = {"importedId": f"ep_{_ID_SUFFIX}", "paused": False}
    api.call("POST /import/check/endpoints", fields | credentials | imported)
    for path, update, new in (
        ("/app/{app}/endpoint", fields, credentials | imported),
        ("/operational-webhook/endpoint", common | {"filterTypes": ["endpoint.disabled"]}, credentials),
    ):
        endpoint = path + "/{endpoint}"
        api.call(f"POST {path}", update | new)
        api.call(f"PUT {endpoint}", update)
        api.call(f"GET {endpoint}")
        api.call(f"GET {path}", query=_PAGE)
        api.call(f"POST {endpoint}/secret/rotate", {"key": _SECRET + "bmV3", "gracePeriodSeconds": 60})
        api.call(f"GET {endpoint}/secret")
        api.call(f"PUT {endpoint}/headers", headers)
        api.call(f"GET {endpoint}/headers")
    api.call(f"PATCH {_ENDPOINT}", fields)
    api.call(f"PATCH {_ENDPOINT}", {"filterTypes": [_TYPE], "rateLimit": 200}, case="with older names")
    api.call(f"PATCH {_ENDPOINT}/headers", {"headers": {"X-Team": None}, "deleteHeaders": ["Authorization"]})
    api.call(f"POST {_ENDPOINT}/secret/compare", {"key": _SECRET})


def _messages(api: _Recorder) -> None:
    message = {
        "eventType": _TYPE,
        "payload": {"amount": 1},
        "eventId": api.path["msg"],
        "channels": ["eu"],
        "payloadRetentionPeriod": 30,
        "application": _APPLICATION,
    }
    api.call("POST /app/{app}/msg", message, {"with_content": True})
    attempts = wait_for("a Svix attempt", lambda: api.send("GET /app/{app}/attempt/msg/{msg}").json()["data"])
    api.path["attempt"] = attempts[0]["id"]
    successes = _HISTORY | {"status": 0, "status_code_class": 200}
    api.call("GET /app/{app}/msg", query=_HISTORY)
    api.call(f"GET {_MESSAGE}", query={"with_content": True})
    api.call("GET /app/{app}/attempt/msg/{msg}", query=successes | {"endpoint_id": api.path["endpoint"]})
    api.call("GET /app/{app}/attempt/endpoint/{endpoint}", query=successes)
    api.call(f"GET {_MESSAGE}/attempt/{{attempt}}")
    api.call(f"GET {_MESSAGE}/attempt", query=successes)
    api.call(f"GET {_MESSAGE}/endpoint/{{endpoint}}/attempt", query=successes)
    api.call(f"GET {_MESSAGE}/endpoint", query=_PAGE)
    api.call(f"GET {_ENDPOINT}/msg", query=_HISTORY | {"status": 0})
    api.call(f"GET {_ENDPOINT}/stats", query=_last_hour())
    api.call(f"POST {_MESSAGE}/endpoint/{{endpoint}}/resend")
    api.call(f"POST {_ENDPOINT}/send-example", {"eventType": _TYPE, "exampleIndex": 0})
    raw = {"eventType": _TYPE, "data": {}, "transformationsParams": {"rawPayload": '{"raw": true}'}}
    api.call("POST /app/{app}/msg", raw, case="with a raw payload")


def _scheduled_and_tagged_messages(api: _Recorder) -> None:
    message = {"eventType": _TYPE, "payload": {}, "channels": ["eu"]}
    tomorrow = (datetime.now(UTC) + timedelta(days=1)).isoformat()
    scheduled = api.call("POST /app/{app}/msg", message | {"deliverAt": tomorrow}, case="with a time")
    api.record(f"GET {_MESSAGE} with a time", api.send(f"GET /app/{{app}}/msg/{scheduled['id']}"))
    # No value of `tags` or `tag` is invalid, so record their effect.
    tagged = api.send("POST /app/{app}/msg", message | {"tags": ["vip"]})
    api.record("POST /app/{app}/msg with tags", tagged)
    attempts = f"GET /app/{{app}}/attempt/msg/{tagged.json()['id']}"
    wait_for("an attempt of the tagged message", lambda: api.send(attempts).json()["data"])
    api.record("GET /app/{app}/msg with tags", api.send("GET /app/{app}/msg", query={"tag": "vip"}))
    for route in (
        "GET /app/{app}/msg",
        f"GET {_ENDPOINT}/msg",
        "GET /app/{app}/attempt/endpoint/{endpoint}",
        "GET /app/{app}/attempt/msg/{msg}",
    ):
        filled = route.replace("{msg}", tagged.json()["id"])
        counts = [len(api.send(filled, query={"tag": tag}).json()["data"]) for tag in ("vip", "other")]
        api.facts.append((f"{route}: parameter tag selects", counts))


def _canceled_message(api: _Recorder) -> None:
    message = api.send("POST /app/{app}/msg", {"eventType": _TYPE, "payload": {}, "channels": ["eu"]}).json()
    headers = {"authorization": f"Bearer {api.key}", "relay-tenant": api.path["app"]}
    newest = api.relay.call("GET", "/v1/receipts", headers=headers)["data"][0]
    api.relay.call("POST", "/v1/receipts/cancel", json={"receipt_ids": [newest["receipt_id"]]}, headers=headers)
    resend = f"POST {_MESSAGE}/endpoint/{{endpoint}}/resend"
    api.record(f"{resend} of a canceled message", api.send(resend.replace("{msg}", message["id"])))


def _tasks(api: _Recorder) -> None:
    filters = {"eventTypes": [_TYPE], "status": 2, "channel": None, "tag": None, "statusCodeClass": None}
    for action, fields in (("recover", {}), ("replay-missing", {}), ("bulk-replay", filters)):
        api.path["task"] = api.call(f"POST {_ENDPOINT}/{action}", _last_hour() | fields)["id"]
        wait_for("a finished task", lambda: api.send("GET /background-task/{task}").json()["status"] == "finished")
    api.call("GET /background-task/{task}")
    api.call("GET /background-task", query=_PAGE | {"status": "finished"})
    # No value of `task` is invalid, so record its effect.
    selected = api.send("GET /background-task", query={"task": "endpoint.replay"}).json()["data"]
    api.facts.append(("GET /background-task: parameter task selects", [task["task"] for task in selected]))


def _scripts(api: _Recorder) -> None:
    script = {"code": "function handler(webhook) { return webhook }", "variables": {"ROOM": "ops"}}
    api.call(f"PATCH {_ENDPOINT}/transformation", script | {"enabled": True})
    api.call(f"GET {_ENDPOINT}/transformation")
    # Any payload is valid, so this request cannot be probed field by field.
    simulate = f"POST {_ENDPOINT}/transformation/simulate"
    api.record(simulate, api.send(simulate, script | {"eventType": _TYPE, "payload": {"amount": 1}}))


def _imports(api: _Recorder) -> None:
    times = dict.fromkeys(("createdAt", "version"), "2026-01-01T00:00:00Z")
    for items, item in (("/event-type", "{name}"), ("/app", "{app}"), ("/app/{app}/endpoint", "{endpoint}")):
        api.call(
            f"PUT /import{items}/{item}", times | {"source": "cloud", "gaps": ["a"], "leftover": False}, {"own": True}
        )
        api.call(
            f"PATCH /import{items}/{item}",
            query={"own": True},
            body={"name": "Shop"} if items == "/app" else {"description": "Imported"},
        )
        api.call(f"GET /import{items}")
    api.call(f"PATCH /import{_ENDPOINT}/headers", {"headers": {"X-Team": "billing"}})
    api.call(f"PATCH /import{_ENDPOINT}/transformation", {"enabled": False})
    api.call(f"POST /import{_ENDPOINT}/secret/rotate", {"key": _SECRET})
    api.call(f"POST /import{_ENDPOINT}/stop", {"disable": False, "reopen": False})


def _portal(api: _Recorder) -> None:
    access = {
        "application": _APPLICATION,
        "featureFlags": ["beta"],
        "expiry": 3600,
        "readOnly": False,
        "capabilities": ["ManageEndpoint"],
    }
    token = api.call("POST /auth/app-portal-access/{app}", access)["token"]
    for route in (f"GET {_ENDPOINT}", "GET /app", "POST /auth/logout"):
        api.record(f"{route} with a portal token", api.send(route, key=token))
    api.call("POST /auth/dashboard-access/{app}")
    api.call("POST /auth/app/{app}/expire-all", {"expiry": 0})


def _errors(api: _Recorder) -> None:
    api.record("invalid parameter", api.send("GET /app", query={"limit": _INVALID_PARAMETER}))
    api.record("unknown key", api.send("GET /app", key="unknown"))
    api.record("unknown application", api.send("GET /app/unknown"))
    api.record("wrong method", api.send("DELETE /app"))
    api.record("duplicate uid", api.send("POST /app", _APPLICATION))
    api.record("missing field", api.send("POST /app", {}))
    api.record("logout with an API key", api.send("POST /auth/logout"))


def _deletions(api: _Recorder) -> None:
    api.call(f"DELETE {_MESSAGE}/attempt/{{attempt}}/content")
    api.call(f"DELETE {_MESSAGE}/content")
    api.call(f"GET {_MESSAGE}", case="without content")
    api.call("POST /app/{app}/msg/bulk-expunge", {"ids": [api.path["msg"]]})
    api.call(f"DELETE {_ENDPOINT}")
    api.call("DELETE /operational-webhook/endpoint/{endpoint}")
    api.call("DELETE /event-type/{name}", query={"expunge": True})
    api.call("DELETE /app/{app}")


def _last_hour() -> dict[str, str]:
    now = datetime.now(UTC)
    return {"since": (now - timedelta(hours=1)).isoformat(), "until": now.isoformat()}
