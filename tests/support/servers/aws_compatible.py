"""Run independent implementations of SQS and S3 on loopback. Each fixture is an `AwsAccount`.

ElasticMQ validates messages more strictly than moto, but accepts any credentials. MinIO verifies signatures.
"""

import os
import shutil
import subprocess
import time
from contextlib import closing, contextmanager, suppress

import httpx
import pytest

from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, WaitTimeout, free_port
from tests.support.servers.aws import ACCOUNT, ISOLATED_ENVIRONMENT, READY_SECONDS, REGION, AwsAccount
from tests.support.tools import downloaded

ACCESS_KEY_ID, SECRET_ACCESS_KEY = "AKIADUMMYDUMMYDUMMY0", "dummy/secret+access-key-for-tests"


@pytest.fixture(scope="session")
def elasticmq(tmp_path_factory):
    if shutil.which("java") is None:
        pytest.skip("missing tool: install Java 17 or newer")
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
    url, log = f"http://{LOOPBACK}:{port}", directory / "server.log"
    env = {"PATH": os.environ["PATH"], "HOME": str(directory), **ISOLATED_ENVIRONMENT, **settings}
    with (
        log.open("wb") as output,
        subprocess.Popen(command, cwd=directory, env=env, stdout=output, stderr=output) as process,
    ):
        try:
            deadline = time.monotonic() + READY_SECONDS
            while not _is_healthy(url + health_path):
                if process.poll() is not None or time.monotonic() > deadline:
                    raise WaitTimeout(f"the server did not start: {log.read_text()}")
                time.sleep(0.1)
            with closing(AwsAccount(url, ACCESS_KEY_ID, SECRET_ACCESS_KEY)) as account:
                yield account
        finally:
            process.kill()


def _is_healthy(url):
    with suppress(httpx.TransportError):  # The server is still starting.
        return httpx.get(url, trust_env=False, verify=NO_CA_CONTEXT).is_success
    return False
