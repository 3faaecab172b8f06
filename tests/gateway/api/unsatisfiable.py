"""Headers with values that no request can satisfy."""

UNSATISFIABLE = {
    "relay-deliver-at": "tomorrow",
    "relay-channels": "not a channel",
    "relay-tenant": "*",
    "relay-event-type": "not a type",
    "relay-schema": "other.type/v9",
    "relay-content-digest": f"sha-256=:{'A' * 43}=:",
    "relay-hops": "99",
    "relay-subject": "x" * 2000,
    "relay-ordering-key": "x" * 2000,
}
