"""The TypeScript client installs from a built package outside the checkout, and works against a running Relay.

The programs in `typescript/` contain most of the assertions.
"""

import json
import re
import shutil
from contextlib import ExitStack
from pathlib import Path

import pytest

from scripts import generate_typescript
from tests.clients.signed import PROFILES, cases, ed25519_cases, options_for, unnamed_github_cases
from tests.gateway.api.openapi_document import posts_by_key_support
from tests.support.doc_blocks import block
from tests.support.installation import api, free_port
from tests.support.releases import PREVIOUS, ROOT, ReleasedCode
from tests.support.servers.foreign_servers import RESPONSES, foreign_server
from tests.support.servers.nginx import proxy
from tests.support.tools import downloaded, node
from tests.support.typescript import modules, run, tsc
from tests.system.clients.node import compile_for_node

NPM = ("npm", "--offline")
PROGRAMS = Path(__file__).with_name("typescript")
CLIENT, GUIDE = "clients/typescript", "docs/guides/typescript-client.md"


def install(source, directory):
    """Pack the client, and install it beside the test programs."""
    (source / "node_modules").symlink_to(modules())
    run(source, *NPM, "pack", "--pack-destination", directory)
    shutil.rmtree(source)
    (directory / "package.json").write_text("{}")
    run(directory, *NPM, "install", "--no-audit", *directory.glob("*.tgz"))
    shutil.copytree(PROGRAMS, directory, dirs_exist_ok=True)


def write_signed_requests(directory, without_profile=()):
    signed = [(body.hex(), *rest, options_for(profile)) for profile in PROFILES for body, *rest in cases(profile)]
    signed += [(body.hex(), *rest, None) for body, *rest in without_profile]
    (directory / "signed.json").write_text(json.dumps(signed))


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A directory with the installed client and the compiled programs."""
    directory = tmp_path_factory.mktemp("typescript")
    ignore = shutil.ignore_patterns("node_modules", "dist")
    install(shutil.copytree(ROOT / CLIENT, directory / "source", ignore=ignore), directory)
    (directory / "guide.mts").write_text(block(GUIDE, "import { Relay }").text)
    compile_for_node(directory, *directory.glob("*.[cm]ts"))
    return directory


@pytest.fixture
def organization(running):
    """The variables for a client that acts as a new organization."""
    with api(running.gateway) as client:
        tenant = client.post("/v1/tenants", json={"name": "TypeScript", "kind": "organization"}).raise_for_status()
    return {"RELAY_URL": running.gateway.url, "RELAY_TENANT": tenant.json()["id"]}


def test_guide_and_released_calls(project, running):
    write_signed_requests(project, (*unnamed_github_cases(), *ed25519_cases()))
    run(project, node(), "consumer.mjs", RELAY_URL=running.gateway.url)
    assert "rcp_" in run(project, node(), "guide.mjs", RELAY_URL=running.gateway.url)


@pytest.mark.parametrize("program", ["values.mjs", "resources.mjs", "pull.mjs"])
def test_program(project, organization, program):
    run(project, node(), program, **organization)


def test_idempotency_keys(project, organization):
    run(project, node(), "keys.mjs", POSTS=json.dumps(posts_by_key_support()), **organization)


def test_foreign_responses(project, organization):
    with ExitStack() as stack:
        urls = {name: stack.enter_context(foreign_server(name)) for name in RESPONSES}
        run(project, node(), "foreign.mjs", FOREIGN=json.dumps(urls), **organization)


def test_sources(project, installation):
    run(project, node(), "sources.mjs", RELAY_URL=installation.gateway().url)


async def test_url_with_a_path_prefix(project, organization, tmp_path):
    port = free_port()
    async with proxy(tmp_path, port, "/webhooks", f"proxy_pass {organization['RELAY_URL']}/;"):
        run(project, node(), "resources.mjs", **organization | {"RELAY_URL": f"http://127.0.0.1:{port}/webhooks/"})


def test_require_and_import_together(project):
    run(project, node(), "--no-experimental-require-module", "required.cjs")


def test_bundle_needs_only_web_apis(project, running):
    write_signed_requests(project, (*unnamed_github_cases(), *ed25519_cases()))
    options = ("--bundle", "--platform=neutral", "--format=iife", "--global-name=client", "--outfile=bundle.js")
    run(project, modules() / ".bin/esbuild", "relay-webhooks-client/web", *options)
    run(project, node(), "web.mjs", RELAY_URL=running.gateway.url)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("module", "resolution"), [("commonjs", "node10"), ("nodenext", "nodenext"), ("esnext", "bundler")]
)
def test_types_resolve_without_node_types(project, module, resolution):
    tsc(project, "--noEmit", "--module", module, "--moduleResolution", resolution, "types.ts")


@pytest.mark.slow
def test_released_client_works_with_this_server(running, tmp_path):
    ReleasedCode(PREVIOUS, tmp_path, CLIENT)
    install(tmp_path / CLIENT, tmp_path)
    # The installation is shared, so this run needs its own event type and idempotency key.
    program = (PROGRAMS / "consumer.mts").read_text().replace('"ts', '"released')
    (tmp_path / "consumer.mts").write_text(program)
    compile_for_node(tmp_path, "consumer.mts")
    write_signed_requests(tmp_path)
    run(tmp_path, node(), "consumer.mjs", RELAY_URL=running.gateway.url)


@pytest.mark.slow
def test_released_guide_works_with_this_client(project, running, tmp_path):
    ReleasedCode(PREVIOUS, tmp_path, GUIDE)
    example, *_ = re.findall(r"```ts\n(.*?)```", (tmp_path / GUIDE).read_text(), re.DOTALL)
    (project / "released.mts").write_text(example)
    compile_for_node(project, "released.mts")
    assert "rcp_" in run(project, node(), "released.mjs", RELAY_URL=running.gateway.url)


@pytest.mark.slow
def test_the_generator_reproduces_the_committed_types():
    downloaded("typescript")
    generated = generate_typescript.generate(generate_typescript.client_document())
    assert generated.splitlines() == generate_typescript.SCHEMA.read_text(encoding="utf-8").splitlines()
