"""Run independent implementations of SQS and S3 on loopback. Each fixture is an `AwsAccount`.

ElasticMQ validates messages more strictly than moto, but accepts any credentials. MinIO verifies signatures.
"""

import shutil
from contextlib import closing, contextmanager

import pytest

from tests.support.installation import LOOPBACK, free_port
from tests.support.servers.aws import ACCOUNT, ISOLATED_ENVIRONMENT, REGION, AwsAccount
from tests.support.servers.http_process import run_http_server
from tests.support.tools import downloaded

ACCESS_KEY_ID, SECRET_ACCESS_KEY = "AKIADUMMYDUMMYDUMMY0", "dummy/secret+access-key-for-tests"


@pytest.fixture(scope="session")
def elasticmq(tmp_path_factory):
    if shutil.which("java") is None:
        pytest.skip("missing tool: install Java 25 or newer")
    port = free_port()
    command = [
        *("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"),
        *(f"-Drest-sqs.bind-hostname={LOOPBACK}", f"-Drest-sqs.bind-port={port}", "-Drest-stats.enabled=false"),
        *(f"-Dnode-address.host={LOOPBACK}", f"-Dnode-address.port={port}"),
        *(f"-Daws.region={REGION}", f"-Daws.accountId={ACCOUNT}"),
        *("-cp", f"{downloaded('elasticmq')}/*", "org.elasticmq.server.Main"),
    ]
    with _serving(command, {}, tmp_path_factory.mktemp("elasticmq"), port, "/health") as account:
        yield account


@pytest.fixture(scope="session")
def minio(tmp_path_factory):
    port = free_port()
    command = [downloaded("minio") / "bin/minio", "server", "data", "--address", f"{LOOPBACK}:{port}"]
    settings = {
        "MINIO_ROOT_USER": ACCESS_KEY_ID,
        "MINIO_ROOT_PASSWORD": SECRET_ACCESS_KEY,
        "MINIO_SITE_REGION": REGION,
        "MINIO_UPDATE": "off",
        "MINIO_BROWSER": "off",
    }
    with _serving(command, settings, tmp_path_factory.mktemp("minio"), port, "/minio/health/cluster") as account:
        yield account


@contextmanager
def _serving(command, settings, directory, port, health_path):
    url = f"http://{LOOPBACK}:{port}"
    with (
        run_http_server(command, ISOLATED_ENVIRONMENT | settings, directory, url + health_path),
        closing(AwsAccount(url, ACCESS_KEY_ID, SECRET_ACCESS_KEY)) as account,
    ):
        yield account
