"""The customer portal: server-rendered pages on which an organization's customers manage their own webhooks."""

from relay.gateway.portal.app import create_portal

__all__ = ["create_portal"]
