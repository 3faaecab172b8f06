"""Run moto on loopback. It simulates SQS, SNS, EventBridge, Kinesis, S3 and STS, and verifies every signature.

Unlike AWS, moto accepts 11 attributes, invalid group IDs, U+FFFF and an omitted external ID, and it rejects events for
a missing bus. Test those against ElasticMQ or a stub.
"""

import json
import os
import subprocess
import sys
import time
import uuid
from collections.abc import Callable
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from typing import NamedTuple

import httpx
import pytest

from tests.support.installation import LOOPBACK, WaitTimeout, free_port

REGION = "eu-west-1"
ACCOUNT = "123456789012"
PRINCIPAL = f"arn:aws:iam::{ACCOUNT}:user/relay"
READY_SECONDS = 120
ALLOW_ALL = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})

ISOLATED_ENVIRONMENT = {
    "AWS_EC2_METADATA_DISABLED": "true",
    "AWS_CONFIG_FILE": os.devnull,
    "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
}
"""Keeps botocore away from this machine's own AWS identity."""


class Stored(NamedTuple):
    """A message as boto3 read it. Attribute names are lowercase. EventBridge and Kinesis have no attributes."""

    body: bytes
    attributes: dict[str, str]
    raw: dict


@dataclass
class AwsResource:
    """A resource's Relay URL, and a function that returns all of its messages so far, oldest first."""

    name: str
    url: str
    read: Callable[[], list[Stored]]


class AwsAccount:
    """Creates resources and reads their messages with boto3, on any server that has AWS's API."""

    def __init__(self, url, access_key_id="dummy", secret_access_key="dummy"):
        import boto3  # noqa: PLC0415 - most test runs do not need it
        import botocore.session  # noqa: PLC0415 - most test runs do not need it

        self.url = url
        self.credentials = {"access_key_id": access_key_id, "secret_access_key": secret_access_key, "endpoint_url": url}
        files = dict.fromkeys(("config_file", "credentials_file"), (None, None, os.devnull, None))
        core = botocore.session.Session({**files, "profile": (None, None, None, None)})
        self._session = boto3.Session(access_key_id, secret_access_key, region_name=REGION, botocore_session=core)
        self._clients = {}

    def client(self, service):
        from botocore.config import Config  # noqa: PLC0415 - most test runs do not need it

        if service not in self._clients:
            config = Config(proxies={}, retries={"total_max_attempts": 1})
            self._clients[service] = self._session.client(service, endpoint_url=self.url, config=config)
        return self._clients[service]

    def close(self):
        for client in self._clients.values():
            client.close()

    def create(self, scheme, *, fifo=False):
        """Create a resource for one of the schemes sqs, sns, eventbridge, kinesis and s3."""
        name = f"test-{uuid.uuid4().hex[:12]}{'.fifo' if fifo else ''}"
        url = f"s3://{name}/events?region={REGION}" if scheme == "s3" else f"{scheme}://{REGION}/{ACCOUNT}/{name}"
        return AwsResource(name, url, getattr(self, f"_create_{scheme}")(name))

    def _create_sqs(self, name):
        sqs, stored = self.client("sqs"), []
        attributes = {"FifoQueue": "true"} if name.endswith(".fifo") else {}
        url = sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"]
        everything = {"MessageAttributeNames": ["All"], "MessageSystemAttributeNames": ["All"]}

        def read():
            while batch := sqs.receive_message(QueueUrl=url, MaxNumberOfMessages=10, **everything).get("Messages"):
                for each in batch:
                    values = {k.lower(): v["StringValue"] for k, v in each.get("MessageAttributes", {}).items()}
                    stored.append(Stored(each["Body"].encode(), values, each))
                    sqs.delete_message(QueueUrl=url, ReceiptHandle=each["ReceiptHandle"])
            return list(stored)

        return read

    def _create_sns(self, name):
        sns, read = self.client("sns"), self._create_sqs(name)
        topic = sns.create_topic(Name=name, Attributes={"FifoTopic": "true"} if name.endswith(".fifo") else {})
        raw = {"RawMessageDelivery": "true"}
        sns.subscribe(TopicArn=topic["TopicArn"], Protocol="sqs", Endpoint=_queue_arn(name), Attributes=raw)
        return read

    def _create_eventbridge(self, name):
        events, read_queue = self.client("events"), self._create_sqs(name)
        events.create_event_bus(Name=name)
        events.put_rule(Name=name, EventBusName=name, EventPattern='{"source": ["relay"]}')
        events.put_targets(Rule=name, EventBusName=name, Targets=[{"Id": "queue", "Arn": _queue_arn(name)}])

        def read():
            received = [json.loads(each.body) for each in read_queue()]
            return [Stored(json.dumps(event["detail"]).encode(), {}, event) for event in received]

        return read

    def _create_kinesis(self, name):
        kinesis = self.client("kinesis")
        kinesis.create_stream(StreamName=name, ShardCount=1)

        def read():
            start = kinesis.get_shard_iterator(
                StreamName=name, ShardId="shardId-000000000000", ShardIteratorType="TRIM_HORIZON"
            )
            records = kinesis.get_records(ShardIterator=start["ShardIterator"])["Records"]
            return [Stored(record["Data"], {}, record) for record in records]

        return read

    def _create_s3(self, name):
        s3 = self.client("s3")
        s3.create_bucket(Bucket=name, CreateBucketConfiguration={"LocationConstraint": REGION})

        def get(key):
            found = s3.get_object(Bucket=name, Key=key)
            attributes = {k.lower(): v for k, v in found["Metadata"].items()} | {"content-type": found["ContentType"]}
            return Stored(found["Body"].read(), attributes, found | {"Key": key})

        return lambda: [get(each["Key"]) for each in s3.list_objects_v2(Bucket=name).get("Contents", [])]


def role_credentials(token):
    """Return the body of an `AssumeRole` response, for a stub."""
    return (
        "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ASIAROLE</AccessKeyId>"
        f"<SecretAccessKey>role-secret</SecretAccessKey><SessionToken>{token}</SessionToken>"
        "</Credentials></AssumeRoleResult></AssumeRoleResponse>"
    ).encode()


def _queue_arn(name):
    return f"arn:aws:sqs:{REGION}:{ACCOUNT}:{name}"


@contextmanager
def run_moto(directory):
    """Start moto, and yield an `AwsAccount` whose key has every permission. moto rejects any other key."""
    port, log = free_port(), directory / "moto.log"
    url = f"http://{LOOPBACK}:{port}"
    with ExitStack() as stack:
        process = subprocess.Popen(
            [sys.executable, "-m", "moto.server", "-H", LOOPBACK, "-p", str(port)],
            stdin=subprocess.DEVNULL,
            stdout=stack.enter_context(log.open("ab")),
            stderr=subprocess.STDOUT,
            env={"PATH": os.defpath, "TMPDIR": str(directory), **ISOLATED_ENVIRONMENT},
        )
        stack.enter_context(process)
        stack.callback(process.kill)
        deadline = time.monotonic() + READY_SECONDS
        while "Running on" not in log.read_text():
            if process.poll() is not None or time.monotonic() > deadline:
                raise WaitTimeout(f"moto did not start: {log.read_text()}")
            time.sleep(0.05)
        key = _create_key(url)
        # The body is the number of further requests that need no valid signature.
        httpx.post(f"{url}/moto-api/reset-auth", content="0", timeout=READY_SECONDS, trust_env=False).raise_for_status()
        yield stack.enter_context(closing(AwsAccount(url, key["AccessKeyId"], key["SecretAccessKey"])))


def _create_key(url):
    with closing(AwsAccount(url)) as root:
        iam = root.client("iam")
        iam.create_user(UserName="relay")
        iam.put_user_policy(UserName="relay", PolicyName="all", PolicyDocument=ALLOW_ALL)
        return iam.create_access_key(UserName="relay")["AccessKey"]


@pytest.fixture(scope="session")
def moto(tmp_path_factory):
    with run_moto(tmp_path_factory.mktemp("moto")) as account:
        yield account
