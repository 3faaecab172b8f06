"""A page tells a name that Relay generated from one that a user chose."""

import pytest

from relay.wording.endpoints import is_generated_name
from tests.gateway.api.conftest import harness, resources, sandboxes

__all__ = ["harness", "resources", "sandboxes"]


@pytest.mark.parametrize(
    "fields",
    [
        {"url": "https://example.com/in"},
        {"url": "https://bücher.example.com/in"},
        {"url": f"https://{'a' * 60}.{'b' * 60}.example.com/"},
        {"url": "https://[2606:4700::1111]/in"},
        {"url": "telegram://-100123", "secret": "123456:" + "A" * 35},
        {"url": "amqps://example.com/?exchange=orders", "login": {"username": "relay", "password": "secret"}},
        {"transport": "pull"},
    ],
)
async def test_relay_recognizes_the_names_that_it_generates(harness, fields):
    created = await harness.send("POST", "/v1/endpoints", fields)
    endpoint = created.json()
    assert created.status == 201, endpoint
    assert is_generated_name(endpoint["name"], endpoint["url"])
    for chosen in ("orders-202401", "payments-facade"):
        assert not is_generated_name(chosen, endpoint["url"])


def test_name_stays_generated_after_its_url_is_corrected():
    assert is_generated_name("exmaple.com-9ca10f", "https://example.com/in")
