"""A real RabbitMQ on loopback, with a plain port and a TLS port. Tests read its queues with pika."""

import os
import signal
import socket
import subprocess
import time
from contextlib import contextmanager, suppress
from uuid import uuid4

import pika
import pytest

from tests.net.certificate_authority import CertificateAuthority
from tests.support.installation import free_port
from tests.support.tools import downloaded

LOGIN = {"username": "relay@tests", "password": "p@ss:w/rd%41?+&x"}
MAX_MESSAGE_BYTES = 200_000
START_SECONDS = 180.0


@pytest.fixture(scope="module")
def rabbitmq(tmp_path_factory):
    with RabbitMq(tmp_path_factory.mktemp("rabbitmq")) as server:
        yield server


class RabbitMq:
    """The server, as a context manager. It keeps its ports and data when it is killed and started again."""

    def __init__(self, directory):
        self.port, self.tls_port = free_port(), free_port()
        self.authority = CertificateAuthority()
        self._root = downloaded("rabbitmq")
        self._directory = directory
        self._environment = {
            "PATH": f"{self._root}/bin:{os.defpath}",
            "HOME": str(directory),
            "LANG": "C.UTF-8",
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": str(free_port()),
            "ERL_FLAGS": "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}",
            "RABBITMQ_NODENAME": "relay@localhost",
            "RABBITMQ_DIST_PORT": str(free_port()),
            "RABBITMQ_CONFIG_FILE": str(directory / "rabbitmq.conf"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(directory / "plugins"),
            "RABBITMQ_MNESIA_BASE": str(directory / "data"),
            "RABBITMQ_LOG_BASE": str(directory / "logs"),
        }

    def __enter__(self):
        identity, pem = self.authority.issue("127.0.0.1"), self._directory / "server.pem"
        pem.write_text(identity.certificate_pem + identity.key_pem)
        settings = {
            "listeners.tcp.1": f"127.0.0.1:{self.port}",
            "listeners.ssl.1": f"127.0.0.1:{self.tls_port}",
            "ssl_options.certfile": pem,
            "ssl_options.keyfile": pem,
            "default_user": LOGIN["username"],
            "default_pass": f"'{LOGIN['password']}'",
            "max_message_size": MAX_MESSAGE_BYTES,
        }
        (self._directory / "rabbitmq.conf").write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        self._epmd = self._spawn("bin/epmd")
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._epmd.kill()
        self._epmd.wait()
        self.kill()

    def start(self):
        self._server = self._spawn("lib/rabbitmq/sbin/rabbitmq-server")
        deadline, log = time.monotonic() + START_SECONDS, self._directory / "rabbitmq-server.log"
        while "completed with" not in log.read_text():
            assert self._server.poll() is None, log.read_text()
            assert time.monotonic() < deadline, log.read_text()
            time.sleep(0.1)

    def signal(self, number):
        os.killpg(self._server.pid, number)

    def kill(self):
        if self._server.poll() is None:
            self.signal(signal.SIGKILL)
            self._server.wait()
            # That was only the start script. The Erlang process can keep its port a little longer.
            deadline = time.monotonic() + START_SECONDS
            with suppress(ConnectionRefusedError):
                while True:
                    assert time.monotonic() < deadline, "RabbitMQ's port is still open"
                    with suppress(ConnectionResetError):
                        socket.create_connection(("127.0.0.1", self.port), START_SECONDS).close()
                    time.sleep(0.01)

    def control(self, *arguments):
        """Run rabbitmqctl, and return its output."""
        status = self._spawn("lib/rabbitmq/sbin/rabbitmqctl", *arguments).wait(START_SECONDS)
        output = (self._directory / "rabbitmqctl.log").read_text()
        assert status == 0, output
        return output

    def url(self, queue):
        return f"amqp://127.0.0.1:{self.port}/?routing_key={queue}"

    @contextmanager
    def channel(self):
        parameters = pika.ConnectionParameters("127.0.0.1", self.port, credentials=pika.PlainCredentials(**LOGIN))
        with pika.BlockingConnection(parameters) as connection:
            yield connection.channel()

    def create_queue(self, arguments=None):
        with self.channel() as channel:
            return channel.queue_declare(uuid4().hex, durable=True, arguments=arguments).method.queue

    def read(self, queue):
        """Remove a queue's messages, and return the properties and body of each."""
        messages = []
        with self.channel() as channel:
            while (message := channel.basic_get(queue, auto_ack=True))[0] is not None:
                messages.append(message[1:])
        return messages

    def _spawn(self, program, *arguments):
        path = self._root / program
        with (self._directory / f"{path.name}.log").open("w") as log:
            return subprocess.Popen(
                [path, *arguments],
                env=self._environment,
                cwd=self._directory,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
