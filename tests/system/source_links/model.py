"""Which endpoint gets which event, as the guide describes it. Nothing here uses Relay's code."""

from dataclasses import dataclass, field
from fnmatch import fnmatchcase

PROVIDERS = {"live": "stripe", "sandbox": "stripe", "shop": "shopify"}
KINDS = ("invoice.paid", "invoice.sent", "charge.failed")


@dataclass
class Source:
    name: str
    secret: str
    prefix: str
    id: str = ""
    url: str = ""
    first_event: int = 0
    has_had_handler: bool = False


@dataclass(frozen=True)
class Event:
    """An event from a source or, if `source` is None, from an API key."""

    number: int
    source: str | None
    type: str


@dataclass
class Endpoint:
    name: str
    url: str
    source: str | None
    sign_as_vendor: bool
    event_types: list[str] = field(default_factory=lambda: ["*"])
    filter: dict | None = None
    channels: list[str] = field(default_factory=list)
    id: str = ""

    def wants(self, event):
        if self.source not in (None, event.source) or self.channels:
            return False
        match self.filter:
            case {"type": {"$neq": excluded}} if event.type == excluded:
                return False
            case {"type": str(only)} if event.type != only:
                return False
            case {"metadata": {"source": {"$in": names}}} if event.source not in names:
                return False
        needs_prefix = event.source is not None and self.source is None
        patterns = [each for each in self.event_types if not (needs_prefix and each.startswith("*"))]
        return any(fnmatchcase(event.type, each) for each in patterns)

    def receives(self, source):
        return any(self.wants(Event(0, source.name, f"{source.prefix}.{kind}")) for kind in KINDS)


@dataclass
class Model:
    sources: dict[str, Source] = field(default_factory=dict)
    endpoints: dict[str, Endpoint] = field(default_factory=dict)
    events: list[Event] = field(default_factory=list)

    def change_prefix(self, source, prefix):
        """Keep the events of the source's own endpoints."""
        old, source.prefix = f"{source.prefix}.", prefix
        for endpoint in self.endpoints.values():
            if endpoint.source == source.name:
                endpoint.event_types = [
                    "*" if each == f"{old}*" else each.replace(old, f"{prefix}.") for each in endpoint.event_types
                ]

    def can_resend(self, endpoint, event):
        """A source that was created again has another secret, which never signs the earlier events."""
        is_earlier = endpoint.sign_as_vendor and event.number < self.sources[endpoint.source].first_event
        return endpoint.wants(event) and not is_earlier

    def note_handlers(self):
        """Return each source's earlier events with its first handler, if the last edit gave it one."""
        earlier = set()
        for endpoint in self.endpoints.values():
            source = self.sources.get(endpoint.source)
            if source and not source.has_had_handler:
                source.has_had_handler = True
                own = [each for each in self.events[source.first_event :] if each.source == source.name]
                earlier |= {(endpoint.name, each) for each in own if endpoint.wants(each)}
        return earlier

    def disconnected(self):
        """Return the handlers that get none of their source's events, and the sources that nothing receives."""
        endpoints, sources = self.endpoints.values(), self.sources.values()
        return {
            *(("endpoints", each.name) for each in endpoints if each.source and not any(map(each.receives, sources))),
            *(("sources", one.name) for one in sources if not any(each.receives(one) for each in endpoints)),
        }
