"""Events about a person."""

from dataclasses import replace

from relay.domain.events.subject import subject_digest
from tests.store.harness import event

ADA = subject_digest("ada")


def about(digest, **fields):
    new_event = event(payload=b'"secret"', **fields)
    return replace(new_event, envelope=new_event.envelope._replace(subject_digest=digest, forwarded=(("ce-a", "b"),)))
