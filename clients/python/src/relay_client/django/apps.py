"""The Django app's configuration."""

from django.apps import AppConfig


class RelayConfig(AppConfig):
    """The app, whose default label would be `django`."""

    name = "relay_client.django"
    label = "relay_client"
    verbose_name = "Relay"
