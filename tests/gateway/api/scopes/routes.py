"""The scopes that each route allows, and a way to try them."""

import re
from pathlib import Path

_LINES = (line.split() for line in Path(__file__).with_name("routes.txt").read_text().splitlines())
ALLOWED = {f"{words[0]} {words[1]}": set(words[2:]) for words in _LINES if words and words[0] != "#"}
PROTECTED = [route for route, who in ALLOWED.items() if "public" not in who]


def valid_fields(site, route):
    """Return the fields that a route needs in order to succeed."""
    needed = {
        r"PUT /api/v1/app/\{app\}": {"name": "Renamed", "uid": "ada"},
        r"POST /v1/stakes": {"operation": "change_tenant", "id": "ada", "body": {"name": "Renamed"}},
        r"POST .*/portal-sessions": {"read_only": True},
        r"POST .*/app-portal-access/.*": {"readOnly": True},
        r"POST .*/(replays|recoveries|recover|replay-missing|bulk-replay)|GET .*/export": {"since": site.since},
        r"GET .*/wait": {"timeout": 0},
        r"POST .*/replays": {"mode": "all"},
        r"POST .*/send-example": {"eventType": "invoice.paid"},
        r"POST /console/.*/send-now": {"delivery_id": str(site.ids["deliveries"])},
        r"POST /console/dead-letters/redrive": {"as_of": site.since},
    }
    return {name: each[name] for pattern, each in needed.items() if re.fullmatch(pattern, route) for name in each}


def outcome(reply):
    if reply.status in (401, 403) or re.search(r"sign-in\?(next|said=session_over)", reply.headers.get("location", "")):
        return "refused"
    return "served" if reply.status < 400 else reply.status
