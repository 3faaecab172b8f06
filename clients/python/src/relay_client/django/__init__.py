"""A Django app that owns the outbox and inbox tables. Add `relay_client.django` to `INSTALLED_APPS`."""
