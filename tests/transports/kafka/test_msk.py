"""Amazon MSK's tokens equal those of AWS's own library, and go only to the right brokers."""

import sys
from base64 import urlsafe_b64decode
from datetime import UTC, datetime
from urllib.parse import parse_qsl

import pytest
from botocore.credentials import CredentialProvider, Credentials

from relay.domain.auth.secret import Secret
from relay.transports.aws.credentials import AwsCredentials
from relay.transports.aws.resources import Resource
from relay.transports.aws.route import Route
from relay.transports.aws.sigv4 import AccessKey
from relay.transports.interface import Platforms
from relay.transports.kafka.connector.bearer import MskLogin
from relay.transports.kafka.msk import msk_resource, msk_token
from relay.transports.kafka.url import parse_kafka_url
from tests.support.servers.kafka_stub import AUTHENTICATE, StubBroker, producing
from tests.support.tools import downloaded


@pytest.mark.slow
@pytest.mark.parametrize("region", ["eu-west-1", "us-gov-west-1", "cn-north-1"])
@pytest.mark.parametrize("session_token", [None, "IQoJ+b3/J~p_Z-2.l u=="])
def test_token_equals_that_of_the_aws_library(monkeypatch, region, session_token):
    monkeypatch.setattr(sys, "path", [*sys.path, str(downloaded("vendors"))])
    name, reason = "aws_msk_iam_sasl_signer.MSKAuthTokenProvider", "missing tool: run `make .tools/vendors`"
    library, provider = pytest.importorskip(name, reason=reason), CredentialProvider()
    provider.load = lambda: Credentials("AKIDEXAMPLE", "a/secret+key", session_token)
    expected, _ = library.generate_auth_token_from_credentials_provider(region, provider)

    query = dict(parse_qsl(urlsafe_b64decode(expected + "==").decode().partition("?")[2]))
    time = datetime.strptime(query["X-Amz-Date"], "%Y%m%dT%H%M%SZ").replace(tzinfo=UTC)
    key = AccessKey("AKIDEXAMPLE", Secret("a/secret+key"), session_token and Secret(session_token))
    assert msk_token(key, region, int(time.timestamp()), query["User-Agent"]).expose() == expected


@pytest.mark.parametrize(
    ("rest", "region"),
    [
        ("b-1.a.x1.c2.kafka.eu-west-1.amazonaws.com:9098,b-2.a.x1.c2.kafka.eu-west-1.amazonaws.com/t", "eu-west-1"),
        ("b-1-public.a.x1.c2.kafka.us-gov-west-1.amazonaws.com:9198/t", "us-gov-west-1"),
        ("boot-x1.c2.kafka-serverless.ap-southeast-2.amazonaws.com:9098/t", "ap-southeast-2"),
        ("b-1.a.x1.c2.kafka.cn-north-1.amazonaws.com.cn:9098/t", "cn-north-1"),
        ("kafka.example.com:9098/t?region=eu-north-1", "eu-north-1"),
    ],
)
def test_region_comes_from_the_url(rest, region):
    assert msk_resource(parse_kafka_url(f"kafkas://{rest}")).region == region


@pytest.mark.parametrize("identity", [{"use_relay_identity": True}, {"role_arn": "arn:aws:iam::123456789012:role/r"}])
async def test_other_brokers_get_no_token_from_credentials_that_relay_obtained(identity):
    # Without a principal, Relay looks for no credentials even if the check is broken.
    route = Route(Resource("kafka", "eu-west-1", "", "orders"), AwsCredentials(**identity), Platforms(), "t", "id")
    async with StubBroker() as broker, producing(broker.url) as producer:
        producer.request = None
        await producer.replace_producer(MskLogin(producer, route, "relay"))
        result = await producer.send()
    assert (result.error_class, broker.requests[AUTHENTICATE]) == ("misconfigured", [])
    assert f"{broker.host}:{broker.port}" in result.detail
