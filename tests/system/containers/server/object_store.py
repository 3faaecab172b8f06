"""MinIO on the engine's network, as the store for a server's off-site copies."""

import subprocess

from tests.support.tools import downloaded
from tests.system.containers.engine import WAIT_SECONDS, wait_until
from tests.system.containers.server.servers import TEAM_ADDRESS

KEY_ID, KEY = "dummy-key-id", "dummy/secret+key"


class ObjectStore:
    """A store that keeps its objects in `directory` while it is stopped."""

    def __init__(self, engine, directory, port=9000):
        self.engine = engine
        self.directory = directory
        self.address = f"{TEAM_ADDRESS}:{port}"
        self._process = None

    def start(self):
        program = downloaded("minio").resolve() / "bin/minio"
        command = [*self.engine.enter_network, program, "server", "--quiet", "--address", self.address, self.directory]
        settings = {
            "MINIO_ROOT_USER": KEY_ID,
            "MINIO_ROOT_PASSWORD": KEY,
            "MINIO_UPDATE": "off",
            "MINIO_BROWSER": "off",
        }
        self._process = subprocess.Popen(command, env=self.engine.environment | settings, stdin=subprocess.DEVNULL)
        wait_until("MinIO is ready", self._is_ready)

    def stop(self):
        if self._process is not None:
            self._process.kill()
            self._process.wait(WAIT_SECONDS)

    def _is_ready(self):
        assert self._process.poll() is None
        status, _ = self.engine.request(f"http://{self.address}/minio/health/cluster")
        return status == 200
