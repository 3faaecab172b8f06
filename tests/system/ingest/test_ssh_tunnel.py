"""Follow "Reach a handler behind NAT" with OpenSSH's client. AsyncSSH is the server, because it needs no account.

With the guide's settings, OpenSSH's server frees the port about two minutes after a silent disconnection. It checks
only idle connections, which is why the guide warns of a longer delay under steady traffic.
"""

import asyncio
import hmac
import re
from contextlib import asynccontextmanager
from importlib import import_module

import pytest

from tests.support.doc_blocks import block
from tests.support.installation import api, eventually, free_port
from tests.support.tools import downloaded, find_program
from tests.support.vendor_requests import signed_request, source_fields, vendor_secret
from tests.system.ingest.vendor_installation import DEADLINE, header, new_key

PAGE = "docs/guides/vendor-webhooks.md"


@pytest.fixture
async def ssh_config(tmp_path, monkeypatch):
    """Run an SSH server, and return a client configuration that leads every host to it."""
    monkeypatch.syspath_prepend(downloaded("ssh") / "python")
    asyncssh = import_module("asyncssh")

    class Server(asyncssh.SSHServer):
        def server_requested(self, listen_host, _listen_port):
            return listen_host == "127.0.0.1"

    host_key, key = (asyncssh.generate_private_key("ssh-ed25519") for _ in range(2))
    (tmp_path / "key").touch(0o600)
    (tmp_path / "key").write_bytes(key.export_private_key())
    (tmp_path / "known_hosts").write_bytes(b"* " + host_key.export_public_key())
    authorized = asyncssh.import_authorized_keys(key.export_public_key().decode())
    async with asyncssh.listen(
        "127.0.0.1",
        0,
        server_factory=Server,
        server_host_keys=[host_key],
        authorized_client_keys=authorized,
        gss_host=None,
    ) as server:
        (tmp_path / "config").write_text(
            f"HostName 127.0.0.1\nPort {server.get_port()}\nIdentityAgent none\n"
            f'IdentityFile "{tmp_path}/key"\nUserKnownHostsFile "{tmp_path}/known_hosts"\n'
        )
        yield tmp_path / "config"


@asynccontextmanager
async def tunnel(unit, config):
    name, *args = re.search("ExecStart=(.*)", unit.replace("\\\n", ""))[1].split()
    ssh = find_program(name, kind="ssh")
    process = await asyncio.create_subprocess_exec(ssh.path, "-F", config, *args, env=ssh.environment)
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()
        await process.wait()


async def test_events_wait_for_the_tunnel_and_arrive_once(installation, receiver, ssh_config):
    ports = {"9300": str(free_port()), "3000": str(receiver.port), "/github": "/ok"}
    setting, unit, command = (
        re.sub("|".join(ports), lambda found: ports[found[0]], block(PAGE, prefix).text.strip())
        for prefix in ("RELAY_EGRESS", "ExecStart", "relay sources update code")
    )
    installation.environment |= dict([setting.split("=")]) | {
        "RELAY_ALLOW_PRIVATE_ENDPOINTS": "false",
        "RELAY_REQUIRE_HTTPS": "true",
        "RELAY_RETRY_BASE_SECS": "0.1",
        "RELAY_BREAKER_COOLDOWN_SECS": "0.1",
        "RELAY_BREAKER_MAX_COOLDOWN_SECS": "0.3",
    }
    installation.create_key()
    gateway, _ = installation.gateway(), installation.dispatcher()
    bodies = []

    async def has_failed():
        return await installation.value("select count(*) from deliveries where status = 'pending' and last_error <> ''")

    with api(gateway) as client:
        key = client.headers["authorization"] = new_key(client, scopes=["admin"])
        source = client.post("/v1/sources", json={"name": "code", **source_fields("github")}).raise_for_status().json()
        installation.environment |= {"RELAY_URL": gateway.url, "RELAY_API_KEY": key.removeprefix("Bearer ")}
        added = installation.run(*command.split()[1:])
        assert added.returncode == 0, added.stderr

        for _outage in range(2):
            for _ in range(3):
                bodies.append(b'{"n": %d}' % len(bodies))
                request = signed_request("github", source["ingest_url"], bodies[-1])
                client.post(request.url, headers=request.headers, content=request.body).raise_for_status()
            await eventually(has_failed, DEADLINE, "an attempt fails while the tunnel is down")
            async with tunnel(unit, ssh_config):
                await installation.wait_until_delivered(len(bodies), DEADLINE)
                # A client that cannot get the port must exit, so that systemd restarts it.
                async with tunnel(unit, ssh_config) as second:
                    assert await asyncio.wait_for(second.wait(), DEADLINE) == 255

    assert sorted(receiver.bodies()) == bodies
    for arrival, body in zip(receiver.received(), receiver.bodies(), strict=True):
        signature = hmac.digest(vendor_secret("github").encode(), body, "sha256").hex()
        assert header(arrival, "x-hub-signature-256") == f"sha256={signature}"
