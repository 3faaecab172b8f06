"""Run a Caddyfile on loopback, with Caddy's internal certificate authority, which is installed in no trust store."""

import asyncio
import json
import ssl
import subprocess
from contextlib import asynccontextmanager

import httpx

from tests.docs.tree import ROOT
from tests.support.installation import LOOPBACK, START_SECONDS, STOP_SECONDS, eventually, free_port
from tests.support.tools import find_program

_OPTIONS = f"""
{{
local_certs
skip_install_trust
auto_https disable_redirects
default_bind {LOOPBACK}
"""
ROOT_CERTIFICATE = "caddy/pki/authorities/local/root.crt"
LOG = "caddy.log"


def _adapt(program, directory, environment):
    """Add the tests' options to the Caddyfile, and return it as JSON. Fail if Caddy would affect anything else."""
    caddyfile = directory / "Caddyfile.test"
    caddyfile.write_text((directory / "Caddyfile").read_text().replace("\n{\n", _OPTIONS, 1))
    adapted = subprocess.check_output([program, "adapt", "--config", caddyfile], env=environment, timeout=START_SECONDS)
    config = json.loads(adapted)
    assert config["admin"] == {"disabled": True}
    assert config["apps"]["pki"]["certificate_authorities"] == {"local": {"install_trust": False}}
    for policy in config["apps"]["tls"]["automation"]["policies"]:
        assert policy["issuers"] == [{"module": "internal"}]
    return adapted


@asynccontextmanager
async def running_caddy(directory, url):
    """Serve the directory's `Caddyfile`, which proxies `url` to a running Relay. Caddy keeps its files there."""
    program = find_program("caddy").path
    environment = dict.fromkeys(("HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME"), str(directory))
    (directory / "caddy.json").write_bytes(_adapt(program, directory, environment))
    with (directory / LOG).open("ab") as log:
        command = (program, "run", "--config", directory / "caddy.json")
        process = await asyncio.create_subprocess_exec(*command, env=environment, stderr=log)

    async def has_certificate():
        assert process.returncode is None, (directory / LOG).read_text()
        try:
            trust = ssl.create_default_context(cafile=directory / ROOT_CERTIFICATE)
            async with httpx.AsyncClient(verify=trust, trust_env=False, timeout=START_SECONDS) as client:
                return await client.get(f"{url}/readyz")
        except OSError, httpx.ConnectError:
            return False

    try:
        await eventually(has_certificate, START_SECONDS, "Caddy serves HTTPS")
        yield
    finally:
        if process.returncode is None:
            process.kill()
        await asyncio.wait_for(process.wait(), STOP_SECONDS)


@asynccontextmanager
async def proxy(directory, upstream, wait, edits=None):
    """Run the shipped Caddyfile, which waits this long for the URL `upstream`. Yield a client of Caddy.

    `edits` maps a text in the file to its replacement. By default, the client has a team's address.
    """
    host = f"{LOOPBACK}:{free_port()}"
    text = (ROOT / "ops/caddy/Caddyfile").read_text()
    for old, new in {
        ":8079": f":{free_port()}",
        ":8080": f":{httpx.URL(upstream).port}",
        "hooks.example.com": host,
        "203.0.113.0/24": LOOPBACK,
        "lb_try_duration 30s": f"lb_try_duration {wait}",
        "/run/relay": str(directory),
        **(edits or {}),
    }.items():
        assert old in text
        text = text.replace(old, new)
    (directory / "Caddyfile").write_text(text)
    async with running_caddy(directory, f"https://{host}"):
        trust = ssl.create_default_context(cafile=directory / ROOT_CERTIFICATE)
        async with httpx.AsyncClient(base_url=f"https://{host}", verify=trust, trust_env=False, timeout=300) as client:
            yield client
