"""Compare signatures, request bodies, hosts and error codes with botocore's code and models. Nothing is sent."""

import json
from datetime import UTC, datetime
from urllib.parse import parse_qs

import pytest
from botocore.auth import S3SigV4Auth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.endpoint_provider import EndpointProvider
from botocore.loaders import Loader
from botocore.model import ServiceModel
from botocore.serialize import create_serializer

from relay.domain.auth.secret import Secret
from relay.domain.delivery.request import SendResult
from relay.transports.aws import calls
from relay.transports.aws.responses import Response
from relay.transports.aws.sigv4 import AccessKey, Signer
from tests.transports.aws.samples import MESSAGE, resource, route

LOADER = Loader()
ROLE = "arn:aws:iam::123456789012:role/a"
BUS = "arn:aws:events:eu-west-1:123456789012:event-bus/orders"
TEXT = MESSAGE.body.decode()
WRAPPED = '{"metadata":{"Content-Type":"application/json","Relay-Ordering-Key":"a  b"},"data":' + TEXT + "}"
FIFO = {
    "MessageGroupId": "order-1",
    "MessageDeduplicationId": "d1-0",
    "MessageAttributes": {k: {"DataType": "String", "StringValue": v} for k, v in MESSAGE.attributes.items()},
}
OPERATIONS = {
    ("sqs", "SendMessage"): (
        calls.send_message(resource("sqs", "a.fifo"), MESSAGE, origin="https://aws.test"),
        {"QueueUrl": "https://aws.test/123456789012/a.fifo", "MessageBody": TEXT, **FIFO},
    ),
    ("sns", "Publish"): (
        calls.publish(resource("sns", "a.fifo"), MESSAGE),
        {"TopicArn": "arn:aws:sns:eu-west-1:123456789012:a.fifo", "Message": TEXT, **FIFO},
    ),
    ("events", "PutEvents"): (
        calls.put_events(resource("eventbridge"), MESSAGE),
        {"Entries": [{"EventBusName": BUS, "Source": "relay", "DetailType": "order.paid", "Detail": WRAPPED}]},
    ),
    ("events", "DescribeEventBus"): (calls.describe_event_bus(resource("eventbridge")), {"Name": BUS}),
    ("kinesis", "PutRecord"): (
        calls.put_record(resource("kinesis"), MESSAGE, after="7"),
        {
            "StreamARN": "arn:aws:kinesis:eu-west-1:123456789012:stream/orders",
            "PartitionKey": "order-1",
            "Data": WRAPPED,
            "SequenceNumberForOrdering": "7",
        },
    ),
    ("sts", "AssumeRole"): (
        calls.assume_role(ROLE, tenant="acct_a", external_id="xy"),
        {"RoleArn": ROLE, "RoleSessionName": "relay-acct_a", "ExternalId": "xy", "DurationSeconds": 3600},
    ),
}


def operation_model(service, name):
    return ServiceModel(LOADER.load_service_model(service, "service-2")).operation_model(name)


@pytest.mark.parametrize(("service", "name"), OPERATIONS)
def test_request(service, name):
    call, parameters = OPERATIONS[service, name]
    model = operation_model(service, name)
    expected = create_serializer(model.metadata["protocol"]).serialize_to_request(parameters, model)
    assert (call.method, call.path, dict(call.headers)) == (
        expected["method"],
        expected["url_path"],
        expected["headers"],
    )
    if isinstance(expected["body"], dict):
        assert parse_qs(call.body.decode()) == {key: [str(value)] for key, value in expected["body"].items()}
    else:
        assert json.loads(call.body) == json.loads(expected["body"])


@pytest.mark.parametrize("token", [None, "session/token="])
@pytest.mark.parametrize(
    ("service", "call"),
    [*((key[0], call) for key, (call, _) in OPERATIONS.items()), ("s3", calls.put_object("/a%20%C3%A9/d1", MESSAGE))],
)
def test_signature_across_midnight(service, call, token, monkeypatch):
    key = AccessKey("AKIA", Secret("secret"), token and Secret(token))
    signer = Signer(key, service=service, region="eu-west-1", host="aws.test:8443")
    theirs = (S3SigV4Auth if service == "s3" else SigV4Auth)(Credentials("AKIA", "secret", token), service, "eu-west-1")
    for now in (datetime(2026, 12, 31, 23, 59, 59, tzinfo=UTC), datetime(2027, 1, 1, tzinfo=UTC)):
        monkeypatch.setattr("botocore.auth.get_current_datetime", lambda now=now: now)
        request = AWSRequest(call.method, f"http://aws.test:8443{call.path}", dict(call.headers), call.body)
        theirs.add_auth(request)
        assert dict(signer.sign(call, int(now.timestamp()))) == dict(request.headers)


@pytest.mark.parametrize(
    ("scheme", "name"), [*((each, "orders") for each in ("sqs", "sns", "eventbridge", "kinesis", "s3")), ("s3", "a.b")]
)
def test_hosts(scheme, name):
    def resolver(service):
        rules = LOADER.load_service_model(service, "endpoint-rule-set-1")
        return EndpointProvider(rules, LOADER.load_data("partitions")).resolve_endpoint

    resolve, resolve_sts = resolver(resource(scheme).service), resolver("sts")
    for region in ("us-east-1", "ap-southeast-7", "cn-north-1", "us-gov-west-1", "eusc-de-east-1"):
        ours = route(resource(scheme, name, region))
        extra = {"s3": {"Bucket": name}, "kinesis": {"StreamARN": ours.resource.arn, "OperationType": "data"}}
        path = ours.bucket_path.rstrip("/") if scheme == "s3" else ""
        assert ours.server.origin + path == resolve(Region=region, **extra.get(scheme, {})).url
        assert ours.sts_server.origin == resolve_sts(Region=region).url


def test_every_declared_error():
    classes = {}
    for operation in (*OPERATIONS, ("s3", "PutObject")):
        for shape in operation_model(*operation).error_shapes:
            result = Response(SendResult(400), {"Code": shape.error_code}).failure()
            classes.setdefault(result.error_class, set()).add(shape.error_code)
    assert {"QueueDoesNotExist", "KmsDisabled", "AuthorizationError"} <= classes.pop("misconfigured")
    assert classes == {
        "message_rejected": {"InvalidMessageContents"},
        "throttled": {
            "RequestThrottled",
            "KmsThrottled",
            "KMSThrottling",
            "KMSThrottlingException",
            "ProvisionedThroughputExceededException",
        },
        "unavailable": {"InternalError", "InternalException", "InternalFailureException"},
    }
