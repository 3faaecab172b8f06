"""RabbitMQ URLs are normalized, and anything unknown in them is rejected."""

import pytest

from relay.domain.egress.masking import mask_tokens
from relay.domain.egress.policy import EgressPolicy
from relay.transports.rabbitmq.url import check_exchange, parse_exchange


@pytest.mark.parametrize(
    ("url", "normalized"),
    [
        ("AMQPS://MQ.example.com:5671/%2f?exchange=a+b", "amqps://mq.example.com/?exchange=a%2Bb"),
        ("amqps://mq.example.com?routing_key=orders", "amqps://mq.example.com/?routing_key=orders"),
        ("amqps://mq.test:443/a%2Fé?routing_key=&exchange=e", "amqps://mq.test:443/a%2F%C3%A9?exchange=e&routing_key="),
    ],
)
def test_url_is_normalized(url, normalized):
    exchange = check_exchange(url, EgressPolicy())
    assert (mask_tokens(exchange.url), parse_exchange(normalized)) == (normalized, exchange)


@pytest.mark.parametrize(
    ("url", "reason"),
    [
        ("amqps://user:hunter2@mq.test/?exchange=e", "userinfo"),
        ("amqps://user:hunter2/#@mq.test/?exchange=e", "userinfo"),
        ("amqps://mq.test/?exchange=e&password=hunter2", "malformed"),
        ("amqps://mq.test/?exchange=e&no_verify_ssl=1", "malformed"),
        ("amqps://mq.test/?exchange=e&exchange=f", "malformed"),
        ("amqps://mq.test/?exchange=*", "malformed"),
        ("amqps://mq.test/%ff?exchange=e", "malformed"),
        ("amqps://mq.test/?routing_key=" + "é" * 128, "malformed"),
        ("amqps://mq.test:0/?exchange=e", "malformed"),
        ("amqps://mq.test/a/b?exchange=e", "malformed"),
        ("amqps://mq.test/", "malformed"),
        ("amqp://mq.test/?exchange=e", "scheme"),
        ("amqps://mq.test:25/?exchange=e", "port"),
        ("amqps://[::1]/?exchange=e", "loopback"),
    ],
)
def test_url_is_rejected(url, reason):
    rejection = check_exchange(url, EgressPolicy())
    assert (rejection.reason, "hunter2" in rejection.detail) == (reason, False)
