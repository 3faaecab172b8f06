"""The endpoints' scripts. Each version has a different output, and only a strict one can fail."""

import json
from dataclasses import dataclass

THROWS, CANCELS = "throws", "cancels"

_CODE = """
function handler(w) {
  if (%s && w.payload.script === 'throws') throw new Error(w.payload.private);
  if (w.payload.script === 'cancels') w.cancel = true;
  w.payload = {...w.payload, version: %d, eventType: w.eventType, random: Math.random()};
  return w;
}
"""


@dataclass(frozen=True)
class Script:
    version: int
    is_strict: bool

    @property
    def fields(self):
        return {"code": _CODE % (json.dumps(self.is_strict), self.version), "enabled": True}

    def outcome(self, event):
        """Return how the script ends the event's delivery, or None if the event is sent."""
        return {THROWS: "transformation_failed" if self.is_strict else None, CANCELS: "canceled"}.get(event.script)


def produces(script, event, body):
    """Return whether a script, or the lack of one, turns the event into this body."""
    if script is None:
        return body == event.body
    output = json.loads(body)
    added = {"version": script.version, "eventType": event.type, "random": output.get("random")}
    return script.outcome(event) is None and output == json.loads(event.body) | added
