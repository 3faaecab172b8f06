"""Receive the webhooks that vendors send to `/in/<token>`. `relay.domain.vendors` verifies and reads them."""
