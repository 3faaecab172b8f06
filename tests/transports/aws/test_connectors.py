"""The behavior that moto does not have. An in-memory network returns scripted responses."""

import asyncio
import json
import os
from dataclasses import replace
from hashlib import sha256
from urllib.parse import parse_qs

import pytest

from relay.domain.delivery.request import ErrorClass, SendResult
from relay.transports.aws.connector.services import CONNECTORS
from relay.transports.aws.credentials import AwsCredentials
from relay.transports.connector import SendFailed
from relay.transports.interface import Platforms
from tests.support.installation import eventually
from tests.support.servers.aws import ISOLATED_ENVIRONMENT, PRINCIPAL, role_credentials
from tests.transports.aws.samples import KEY, MESSAGE, resource, route

URL = "http://127.0.0.1"


def reply(status=200, **fields):
    return SendResult(status, snippet=json.dumps(fields).encode())


def error(code, text="", status=400):
    return reply(status, __type=f"com.amazonaws#{code}", message=text)


SENT, BUS, PUT = reply(MessageId="m1"), reply(Arn="arn"), reply(Entries=[{"EventId": "e1"}])
STORED = SendResult(200, headers=(("etag", '"9b2cf535"'),))


class Scripted:
    """A connector, and a network that gives it these responses in order."""

    def __init__(self, scheme, *responses, name="orders", region="eu-west-1", **changes):
        self.responses, self.requests, self.now = list(responses), [], 0.0
        changes = {"platforms": Platforms(aws_url=URL, aws_principal=PRINCIPAL), **changes}
        self.connector = CONNECTORS[scheme](route(resource(scheme, name, region), **changes), self)

    def clock(self):
        return self.now

    async def request(self, request):
        self.requests.append(request)
        response = self.responses.pop(0)
        await asyncio.sleep(0)
        return await response if isinstance(response, asyncio.Future) else response

    async def send(self, **changes):
        try:
            return await self.connector.send(replace(MESSAGE, **changes), deadline=self.now + 60)
        except SendFailed as failure:
            return failure.result

    async def outcome(self, **changes):
        result = await self.send(**changes)
        assert result.status_code is None
        return result.error_class or result.platform_status


@pytest.mark.parametrize(
    ("scheme", "responses", "outcome"),
    [
        ("sqs", [SENT], "confirmed"),
        ("sqs", [reply()], "unconfirmed"),
        ("sqs", [SENT._replace(error_class=ErrorClass.RESET)], "unconfirmed"),
        ("sqs", [SendResult(200, snippet=b"[" * 30_000)], "unconfirmed"),
        ("sqs", [error("ThrottlingException")], "throttled"),
        ("sqs", [error("InvalidParameterValue", "Message must be shorter than 1024 bytes")], "message_rejected"),
        ("sqs", [SendResult(413)], "message_rejected"),
        ("sqs", [SendResult(410)], "misconfigured"),
        ("sqs", [SendResult(502)], "unavailable"),
        ("sqs", [SendResult(error_class=ErrorClass.REFUSED_ADDRESS)], "refused_address"),
        ("sns", [error("InvalidParameter", "Invalid parameter: TopicArn")], "misconfigured"),
        ("sns", [error("InvalidParameter", "Invalid parameter: Message too long")], "message_rejected"),
        ("sqs", [error("InvalidParameterValue", "MessageGroupId is not valid for this queue type")], "misconfigured"),
        ("s3", [error("InvalidArgument", "Invalid Argument.")], "misconfigured"),
        ("s3", [error("InvalidArgument", "The access key is too long")], "misconfigured"),
        ("s3", [error("MetadataTooLarge")], "message_rejected"),
        ("kinesis", [error("ValidationException", "Value at 'data' failed to satisfy constraint")], "message_rejected"),
        ("kinesis", [error("ValidationException", "Value at 'streamARN' failed to satisfy")], "misconfigured"),
        ("eventbridge", [BUS, error("ValidationException", "The entries are over the limit")], "message_rejected"),
        ("eventbridge", [BUS, reply(Entries=[{"ErrorCode": "InvalidArgument"}])], "misconfigured"),
        ("eventbridge", [BUS, reply(Entries=[{"ErrorCode": "MalformedDetail"}])], "message_rejected"),
        ("eventbridge", [BUS, reply(Entries=[{"ErrorCode": "InternalFailure"}])], "unavailable"),
        ("eventbridge", [BUS, reply(Entries=[{"ErrorCode": "ThrottlingException"}])], "throttled"),
        ("eventbridge", [BUS, reply(Entries=[])], "unconfirmed"),
        ("eventbridge", [error("ValidationException")], "misconfigured"),
        ("eventbridge", [error("ThrottlingException")], "throttled"),
        ("s3", [SendResult(200)], "unconfirmed"),
        ("s3", [STORED._replace(snippet=b"<html>Sign in</html>")], "unconfirmed"),
        ("s3", [SendResult(200, snippet=b"<Error><Code>InternalError</Code></Error>")], "unavailable"),
        ("s3", [SendResult(503, snippet=b"<Error><Code>SlowDown</Code></Error>")], "throttled"),
        ("s3", [SendResult(301, snippet=b"<Error><Code>PermanentRedirect</Code></Error>")], "misconfigured"),
    ],
)
async def test_outcome(scheme, responses, outcome):
    assert await Scripted(scheme, *responses).outcome() == outcome


@pytest.mark.parametrize(
    ("scheme", "changes"),
    [
        *(("sqs", {"body": body}) for body in (b"", b"\xff", b"\x00", "\uffff".encode(), b"a" * 2**20)),
        *(("sns", {"body": body}) for body in (b"", b"\xed\xa0\x80")),
        *(("kinesis", {"body": body}) for body in (b"NaN", b'1,"metadata":{}', b"\xef\xbb\xbf{}", b"[" * 100_000)),
        ("eventbridge", {"body": b"[9223372036854775808]"}),
        ("eventbridge", {"event_type": "a" * 129}),
    ],
)
async def test_an_unsupported_message_is_not_sent(scheme, changes):
    assert await Scripted(scheme).outcome(**changes) == "message_unsupported"


@pytest.mark.parametrize("key", ["a b", "a" * 129])
async def test_a_group_id_that_does_not_fit_is_hashed(key):
    aws = Scripted("sqs", SENT, name="a.fifo")
    await aws.send(group_key=key)
    assert json.loads(aws.requests[0].body)["MessageGroupId"] == sha256(key.encode()).hexdigest()


async def test_an_object_is_dated_by_acceptance_in_utc():
    aws = Scripted("s3", STORED, name="abc/x y")
    assert (await aws.send()).snippet == b"Key x y/2026/03/04/d1"
    assert aws.requests[0].url == f"{URL}/abc/x%20y/2026/03/04/d1"


@pytest.mark.parametrize("url", [f"{URL}/", f" {URL} "])
async def test_a_pasted_server_url_gives_a_valid_request_url(url):
    aws = Scripted("sqs", SENT, credentials=replace(KEY, endpoint_url=url))
    await aws.send()
    assert aws.requests[0].url == f"{URL}/"


async def outcomes_at(aws, *times):
    outcomes = []
    for aws.now in times:
        outcomes.append(await aws.outcome())
    assert aws.responses == []
    return outcomes


async def test_a_deleted_bus_is_noticed_at_the_next_check():
    missing = error("ResourceNotFoundException")
    aws = Scripted("eventbridge", BUS, PUT, PUT, missing, error("ThrottlingException"), BUS, PUT)
    assert await outcomes_at(aws, 0, 0.5, 1, 1, 1) == [
        "confirmed",
        "confirmed",
        "misconfigured",
        "throttled",
        "confirmed",
    ]


async def test_no_event_is_put_while_the_bus_cannot_be_checked():
    aws = Scripted("eventbridge", BUS, PUT, error("ThrottlingException"), SendResult(503), BUS, PUT)
    assert await outcomes_at(aws, 0, 2, 3, 4) == ["confirmed", "throttled", "unavailable", "confirmed"]


async def test_concurrent_events_share_a_bus_check():
    aws = Scripted("eventbridge", BUS, *[PUT] * 5)
    assert await asyncio.gather(*(aws.outcome() for _ in range(5))) == ["confirmed"] * 5


async def test_a_compatible_servers_region_is_signed():
    aws = Scripted("s3", STORED, region="fr-par", credentials=replace(KEY, endpoint_url=URL))
    assert await aws.outcome() == "confirmed"
    assert "/fr-par/s3/aws4_request" in dict(aws.requests[0].headers)["Authorization"]


async def requested(aws, count):
    async def has_arrived():
        return len(aws.requests) >= count

    await eventually(has_arrived, 60, f"{count} requests")


async def test_a_record_follows_its_predecessor_unless_the_stream_rejects_that():
    stored = reply(ShardId="s", SequenceNumber="7")
    aws = Scripted("kinesis", stored, stored, error("InvalidArgumentException"), stored)
    assert [await aws.outcome(group_key=key) for key in "aba"] == ["confirmed"] * 3
    assert [json.loads(each.body).get("SequenceNumberForOrdering") for each in aws.requests] == [None, None, "7", None]


ROLE = AwsCredentials(role_arn="arn:aws:iam::123456789012:role/a")


def session(token):
    return SendResult(200, snippet=role_credentials(token))


@pytest.fixture
def identity(monkeypatch):
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    for name, value in {**ISOLATED_ENVIRONMENT, "AWS_ACCESS_KEY_ID": "OWN", "AWS_SECRET_ACCESS_KEY": "dummy"}.items():
        monkeypatch.setenv(name, value)


async def test_a_role_session_is_shared_and_renewed_before_it_expires(identity):
    aws = Scripted("sqs", session("one"), SENT, SENT, session("two"), SENT, credentials=ROLE, public_only=True)
    await asyncio.gather(aws.send(), aws.send())
    aws.now = 3500
    await aws.send()
    assert [dict(each.headers).get("X-Amz-Security-Token") for each in aws.requests] == [
        None,
        "one",
        "one",
        None,
        "two",
    ]
    assert parse_qs(aws.requests[0].body)[b"ExternalId"] == [b"external-a"]
    assert aws.requests[1].public_only


async def test_a_role_session_is_used_to_its_end_while_its_renewal_fails(identity):
    down = SendResult(503)
    aws = Scripted(
        "sqs", session("one"), SENT, down, SENT, SENT, down, SENT, down, session("two"), SENT, credentials=ROLE
    )
    assert await outcomes_at(aws, 0, 3300, 3301, 3500, 3599, 3599) == [*["confirmed"] * 4, "unavailable", "confirmed"]


async def test_a_role_session_is_not_kept_after_sts_denies_its_renewal(identity):
    aws = Scripted("sqs", session("one"), SENT, error("AccessDenied"), SendResult(503), credentials=ROLE)
    assert await outcomes_at(aws, 0, 3300, 3301) == ["confirmed", "misconfigured", "unavailable"]


async def test_a_slow_renewal_holds_up_one_attempt_for_half_of_its_time(identity):
    renewal = asyncio.Future()
    aws = Scripted("sqs", session("one"), SENT, renewal, SENT, SENT, credentials=ROLE)
    await aws.send()
    aws.now = 3300
    first = asyncio.create_task(aws.outcome())
    await requested(aws, 3)
    assert (await aws.outcome(), aws.requests[2].timeout_seconds) == ("confirmed", 30)
    renewal.set_result(SendResult(error_class=ErrorClass.TOTAL_TIMEOUT))
    assert await first == "confirmed"


async def test_a_session_that_aws_calls_expired_is_not_kept(identity):
    down = SendResult(503)
    aws = Scripted("sqs", session("one"), error("ExpiredToken"), down, down, credentials=ROLE)
    assert await outcomes_at(aws, 0, 1) == ["unavailable"] * 2


async def test_an_expired_session_is_replaced_once_and_never_shown(identity):
    expired = error("ExpiredToken", "token/two expired")
    aws = Scripted("sqs", session("token/one"), expired, session("token/two"), expired, credentials=ROLE)
    assert (await aws.send()).detail == "ExpiredToken: *** expired"


async def test_a_role_is_never_assumed_without_an_external_id(identity):
    aws = Scripted("sqs", session("one"), SENT, credentials=ROLE, external_id=None)
    assert (await aws.outcome(), aws.requests) == ("misconfigured", [])


@pytest.mark.parametrize("refusal", [ErrorClass.REFUSED_URL, ErrorClass.REFUSED_ADDRESS])
async def test_a_delivery_is_retried_while_the_egress_policy_blocks_sts(identity, refusal):
    assert await Scripted("sqs", SendResult(error_class=refusal), credentials=ROLE).outcome() == "unavailable"


async def test_a_denied_role_does_not_fall_back_to_relays_identity(identity):
    assert await Scripted("sqs", error("AccessDenied"), credentials=ROLE).outcome() == "misconfigured"


@pytest.mark.parametrize("credentials", [ROLE, AwsCredentials(use_relay_identity=True)])
async def test_the_machines_credentials_are_unused_by_default(identity, credentials):
    assert await Scripted("sqs", credentials=credentials, platforms=Platforms(aws_url=URL)).outcome() == "misconfigured"


async def test_own_credentials_are_loaded_again_after_a_failure(identity, monkeypatch):
    aws = Scripted("sqs", SENT, credentials=AwsCredentials(use_relay_identity=True))
    monkeypatch.delenv("AWS_SECRET_ACCESS_KEY")
    assert await aws.outcome() == "unavailable"
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "dummy")
    assert await aws.outcome() == "confirmed"
