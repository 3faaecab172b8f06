"""Run a Pub/Sub stub, or Google's emulator, on loopback.

The emulator checks neither tokens nor limits. The stub checks both, and verifies tokens with Google's own library.
"""

import json
import shutil
import uuid
from base64 import b64decode
from contextlib import suppress
from functools import cache
from pathlib import Path
from urllib.parse import unquote

import httpx
import pytest
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, free_port
from tests.support.servers.http_process import run_http_server
from tests.support.servers.scripted_server import ScriptedServer

PROJECT = "shop-123456"
EMAIL = f"relay@{PROJECT}.iam.gserviceaccount.com"
KEY_ID = "0123456789abcdef"
MAX_DATA_BYTES = 10_000_000
MAX_REQUEST_BYTES = 10 * 1024 * 1024


@cache
def private_key(_key_id):
    return rsa.generate_private_key(65537, 2048)


def pem(key):
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()


def key_file(key_id=KEY_ID, **changes):
    """Return a key file, formatted like a downloaded one."""
    fields = {
        "type": "service_account",
        "project_id": PROJECT,
        "private_key_id": key_id,
        "private_key": pem(private_key(key_id)),
        "client_email": EMAIL,
        "token_uri": f"http://{LOOPBACK}/unused",
        "universe_domain": "googleapis.com",
    }
    return json.dumps(fields | changes, indent=2) + "\n"


def key_fragment():
    """Return a line of the default private key, to search outputs for."""
    return pem(private_key(KEY_ID)).splitlines()[10]


class PubSubStub:
    """The publish call. It accepts only the key named by `key_id`."""

    def __init__(self):
        self.port, self.key_id, self._topics = None, KEY_ID, {}

    def create_topic(self, name):
        """Create a topic, and return a function that lists its messages."""
        return self._topics.setdefault(f"/v1/projects/{PROJECT}/topics/{name}:publish", []).copy

    def serve(self, peer):
        with suppress(ConnectionError):  # Tests cut connections.
            while request := peer.read_request():
                status, body = self.publish(request.line.split()[1], dict(request.headers), request.body)
                peer.respond(status, json.dumps(body).encode())

    def publish(self, path, headers, body):
        if not self._is_authorized(headers.get("Authorization", "")):
            return error(401, "UNAUTHENTICATED")
        if (stored := self._topics.get(unquote(path))) is None:
            return error(404, "NOT_FOUND")
        (message,) = json.loads(body)["messages"]
        if len(body) > MAX_REQUEST_BYTES or not _is_within_limits(message):
            return error(400, "INVALID_ARGUMENT")
        stored.append(message)
        return 200, {"messageIds": [str(len(stored))]}

    def _is_authorized(self, header):
        from google.auth import jwt  # noqa: PLC0415 - every test run loads this module

        scheme, _, token = header.partition(" ")
        public = private_key(self.key_id).public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
        try:
            claims = jwt.decode(token, public, audience="https://pubsub.googleapis.com/", clock_skew_in_seconds=10)
        except ValueError:
            return False
        found = scheme, jwt.decode_header(token)["kid"], claims["iss"], claims["sub"], claims["exp"] - claims["iat"]
        return found == ("Bearer", self.key_id, EMAIL, EMAIL, 3600)


def error(status, code, text="The call failed."):
    return status, {"error": {"code": status, "status": code, "message": text}}


def _is_within_limits(message):
    data, attributes = b64decode(message["data"], validate=True), message["attributes"]
    return (
        bool(data or attributes)
        and len(data) <= MAX_DATA_BYTES
        and len(attributes) <= 100
        and all(0 < len(name.encode()) <= 256 and not name.lower().startswith("goog") for name in attributes)
        and all(len(value.encode()) <= 1024 for value in (*attributes.values(), message.get("orderingKey", "")))
    )


class Emulator:
    """A client of Google's emulator."""

    def __init__(self, port, client):
        self.port, self._client = port, client

    def create_topic(self, name):
        """Create a topic with an ordered subscription, and return a function that lists its messages."""
        topic, subscription = (f"projects/{PROJECT}/{kind}/{name}" for kind in ("topics", "subscriptions"))
        self._call("PUT", topic)
        self._call("PUT", subscription, topic=topic, enableMessageOrdering=True, ackDeadlineSeconds=600)
        messages = []

        def read():
            while pulled := self._call("POST", f"{subscription}:pull", maxMessages=100, returnImmediately=True):
                received = pulled["receivedMessages"]
                messages.extend(each["message"] for each in received)
                self._call("POST", f"{subscription}:acknowledge", ackIds=[each["ackId"] for each in received])
            return list(messages)

        return read

    def _call(self, method, path, **body):
        return (
            self._client.request(method, f"http://{LOOPBACK}:{self.port}/v1/{path}", json=body)
            .raise_for_status()
            .json()
        )


def new_topic(server):
    """Return a new topic's URL, and a function that lists its messages."""
    name = f"t{uuid.uuid4().hex}"
    return f"pubsub://{PROJECT}/{name}", server.create_topic(name)


@pytest.fixture
def pubsub_stub():
    stub = PubSubStub()
    with ScriptedServer(stub.serve) as server:
        stub.port = server.port
        yield stub


@pytest.fixture(scope="session")
def pubsub_emulator(tmp_path_factory):
    # The JAR runs without gcloud, which would contact Google.
    gcloud = shutil.which("gcloud")
    jars = gcloud and sorted(Path(gcloud).resolve().parents[1].glob("platform/pubsub-emulator/lib/cloud-pubsub-*.jar"))
    if not jars or shutil.which("java") is None:
        pytest.skip("Google's emulator is optional: install Java and gcloud's pubsub-emulator component")
    port = free_port()
    java = ("java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData")
    command = [*java, "-jar", jars[-1], f"--host={LOOPBACK}", f"--port={port}"]
    with (
        run_http_server(command, {}, tmp_path_factory.mktemp("pubsub"), f"http://{LOOPBACK}:{port}/"),
        httpx.Client(trust_env=False, verify=NO_CA_CONTEXT, timeout=60) as client,
    ):
        yield Emulator(port, client)
