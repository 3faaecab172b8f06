"""Models of the tables, so that Django empties them between tests. Add rows with `enqueue` and `claim`."""

from django.db import models
from django.utils import timezone


class OutboxEvent(models.Model):
    """An event that Relay has not accepted yet."""

    id = models.BigAutoField(primary_key=True)
    type = models.TextField()
    payload = models.BinaryField()
    tenant = models.TextField(null=True)
    idempotency_key = models.TextField()
    ordering_key = models.TextField(null=True)
    subject = models.TextField(null=True)
    created_at = models.DateTimeField(default=timezone.now)
    rejected_at = models.DateTimeField(null=True)
    error = models.TextField(null=True)

    class Meta:  # noqa: D106 - Django's convention
        db_table = "relay_outbox"


class InboxClaim(models.Model):
    """A delivery that the application has handled."""

    id = models.TextField(primary_key=True)
    created_at = models.DateTimeField(default=timezone.now)

    class Meta:  # noqa: D106 - Django's convention
        db_table = "relay_inbox"
