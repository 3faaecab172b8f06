"""The egress policy for the servers of protocols other than HTTP."""

import pytest

from relay.domain.egress.policy import EgressPolicy, check_server


@pytest.mark.parametrize(
    ("server", "tls", "reason"),
    [
        ("mq.example.com:5671", False, "scheme"),
        ("mq.example.com:25", True, "port"),
        ("mq.example.com/x:5671", True, "host"),
        ("user@mq.example.com:5671", True, "host"),
        ("10.0.0.1:5671", True, "private"),
        ("localhost:5671", True, "loopback"),
    ],
)
def test_server_is_rejected(server, tls, reason):
    assert check_server(EgressPolicy(), server, tls=tls, standard_ports=[5671]).reason == reason


@pytest.mark.parametrize(("allowed", "port"), [(frozenset({443}), 443), (frozenset({443}), 5671), (None, 25)])
def test_standard_ports_add_to_the_allowed_ones(allowed, port):
    server = check_server(
        EgressPolicy(allowed_ports=allowed), f"MQ.example.com:{port}", tls=True, standard_ports=[5671]
    )
    assert (server.host, server.port) == ("mq.example.com", port)
