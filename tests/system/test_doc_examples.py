"""Run the commands and queries in the README and the docs, in the order in which they appear."""

import asyncio
import os
import re
from collections.abc import Iterator
from contextlib import closing
from itertools import count
from pathlib import Path

import pytest

from relay.gateway.api.openapi.examples import curl
from relay.gateway.api.openapi.sections import SECTIONS
from tests.docs.tree import ROOT
from tests.gateway.api.openapi_document import DOCUMENT
from tests.support.database import Server
from tests.support.doc_blocks import QUERY, SHELL, CodeBlock, all_blocks, blocks, pages, starts_relay
from tests.support.doc_examples import (
    CUSTOMER_COMMAND,
    ExampleEnvironment,
    ExampleFailed,
    ExampleResources,
    run_page,
    start_environment,
)
from tests.support.installation import Installation
from tests.system.conftest import managed

pytestmark = pytest.mark.requires_tool("bash", "curl", "jq", "openssl")

NOT_RUN = {
    "relay admin loadtest": "too slow; tests/extras/loadtest runs a small version",
    "relay admin reencrypt": "needs a key rotation; tests/system/security/test_encryption_key_rotation.py covers it",
    "relay admin outbox": "needs an application's database; tests/system/clients/test_forward_outbox.py covers it",
    "relay listen": "never exits; tests/system/delivery/test_pull.py covers it",
    "relay forward": "needs a queue and never exits; tests/system/destinations/test_forward.py covers it",
    "relay admin import svix": "needs a Svix server; tests/extras/svix/importer/test_import.py covers it",
    "relay sources catch-up": "needs GitHub; tests/system/ingest/test_catch_up.py covers it",
    "relay admin restore": "needs an empty database; tests/system/backup/test_backup_and_restore.py covers it",
    "relay admin mark-restored": "needs a stopped Relay; tests/system/backup/test_backup_and_restore.py covers it",
}
"""CLI examples that are only checked statically (tests/docs/test_commands_documented.py), with the reason."""

CREATE_PATTERNS = {
    "endpoints": r"relay endpoints create|POST \S+/v1/endpoints ",
    "sources": r"relay sources create|POST \S+/v1/sources ",
    "keys": r"relay keys create|POST \S+/v1/keys ",
    "tenants": r"relay (?:admin tenants|customers) create|POST \S+/v1/tenants ",
}
"""Patterns for the examples that create a resource, which therefore must not exist yet."""

_database_counter = count(1)


def _shell_blocks(page: Path, section: str) -> list[CodeBlock]:
    return [each for each in blocks(page) if each.language == SHELL and not each.mark and each.section == section]


PAGES = [page for page in pages() if _shell_blocks(page, "") and not starts_relay(page)]


@pytest.fixture
def empty_database(database_server: Server) -> Iterator[str]:
    """The DSN of an empty database, for pages that set one up."""
    name = f"relay_page_{os.getpid()}_{next(_database_counter)}"
    asyncio.run(database_server.run(f"create database {name}"))
    yield database_server.dsn(name)
    asyncio.run(database_server.drop(name))


@pytest.fixture
def examples_env(tmp_path: Path, empty_database: str, request: pytest.FixtureRequest) -> Iterator[ExampleEnvironment]:
    """A running Relay for one page."""
    for installation in managed(Installation(tmp_path, None), request):
        yield start_environment(installation, empty_database)


@pytest.mark.slow
@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_page_commands_work_in_order(page: Path, examples_env: ExampleEnvironment) -> None:
    with closing(ExampleResources(examples_env)) as resources:
        resources.create_delivery()
    run_page(examples_env, _shell_blocks(page, ""))


@pytest.mark.parametrize("query", [each for each in all_blocks() if each.language == QUERY and not each.mark], ids=str)
async def test_documented_query_runs_against_the_schema(query: CodeBlock, shared_dsn: str, tmp_path: Path) -> None:
    await Installation(tmp_path, shared_dsn).fetch(query.text)


def _examples(page: str, section: str) -> list[str]:
    return [each.text for each in _shell_blocks(ROOT / "docs" / page, section)]


def _run_examples(examples_env: ExampleEnvironment, examples: list[str]) -> None:
    """Run every example, and report all failures together."""
    errors = []
    with closing(ExampleResources(examples_env)) as resources:
        for example in examples:
            _set_up(resources, example)
            try:
                examples_env.run(example, "an example")
            except ExampleFailed as error:
                errors.append(str(error))
    assert not errors, "\n\n".join(errors)


def _set_up(resources: ExampleResources, example: str) -> None:
    """Create the resources that an example uses, and delete those that it creates."""
    resources.create_all()
    created_kinds = [kind for kind, pattern in CREATE_PATTERNS.items() if re.search(pattern, example)]
    resources.tenant(example, exists="tenants" not in created_kinds)
    for kind in created_kinds:
        resources.delete_all(kind)
    if "redrive" in example or "events resend" in example:
        resources.create_dead_letter()
    if re.search(r"deliveries(?: |/\S+/)(?:cancel|send-now)", example):
        resources.create_waiting_delivery()
    if re.search(CUSTOMER_COMMAND, example):
        resources.customer(exists="tenants" not in created_kinds)
    if re.search(r"/(?:receive|ack|nack|extend|release) ", example):
        resources.create_pull_endpoint()
    if re.search(r"sources(?: |/\w+/)test|expect_every_seconds", example):
        resources.create_vendor_source()
    for text, create in {
        "/listen/sign": resources.create_vendor_event,
        "rpl_": resources.create_replay,
        "rcv_": resources.create_recovery,
        "era_": resources.create_erasure,
        "/in/": resources.create_ingest_url,
        "test-transformation": resources.create_transformation,
        "relay sources rejections": resources.create_vendor_source,
        **{f"relay sources {verb}": resources.create_handler for verb in ("pause", "resume")},
        **{f"relay event-types {verb}": resources.create_event_type for verb in ("show", "update", "delete")},
        "relay schemas delete": resources.create_schema_to_withdraw,
    }.items():
        if text in example:
            create()


@pytest.mark.slow
def test_every_cli_example_works(examples_env: ExampleEnvironment) -> None:
    examples = _examples("reference/cli.md", "commands")
    _run_examples(examples_env, [each for each in examples if not any(name in each for name in NOT_RUN)])


def test_skipped_examples_exist() -> None:
    examples = " ".join(_examples("reference/cli.md", "commands"))
    assert [name for name in NOT_RUN if name not in examples] == []


@pytest.mark.slow
def test_every_api_example_works(examples_env: ExampleEnvironment) -> None:
    calls = [curl(*each) for section in SECTIONS for each in section.operations(DOCUMENT)]
    assert calls
    _run_examples(examples_env, calls)
