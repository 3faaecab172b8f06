"""Zod's, TypeBox's and Pydantic's schemas go through an import and an export, and into both type generators."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Annotated, Literal

import pytest
from pydantic import BaseModel, ConfigDict, Field

from relay_client.testing import FakeRelay, check_events
from tests.cli.conftest import Shell
from tests.support.tools import downloaded, node

PART = {
    "id": "or_2",
    "total": {"amount": 490, "currency": "EUR"},
    "method": {"kind": "bank", "iban": "DE02"},
    "position": [52.5, 13.4],
    "counts": {"boxes": 2},
    "note": None,
    "parts": [],
}
ORDER = PART | {"id": "or_1", "method": {"kind": "card", "last4": "4242"}, "note": "Gift", "parts": [PART]}
WITH_NEW_FIELDS = ORDER | {"coupon": "NEW", "method": ORDER["method"] | {"brand": "visa"}}
WRONG = ORDER | {"parts": [PART | {"total": {"amount": "many", "currency": "EUR"}}]}

OLDER_AND_NEWER_KEYWORDS = {
    "$schema": "http://json-schema.org/draft-07/schema#",
    "properties": {"note": {"type": "string", "nullable": True}, "pet": {"$ref": "#pet"}},
    "dependencies": {"note": ["pet"], "pet": {"required": ["note"]}},
    "definitions": {
        "Pet": {
            "$id": "#pet",
            "oneOf": [{"$ref": "#/definitions/Cat"}],
            "discriminator": {"propertyName": "kind", "defaultMapping": "Cat"},
        },
        "Cat": {"type": "object", "properties": {"kind": {"const": "cat"}}, "required": ["kind"]},
    },
}

CHECK_MODELS = """
import json, sys, pydantic, models
names, valid, wrong = json.load(sys.stdin)
for name in names:
    for payload in valid:
        getattr(models, name).model_validate(payload)
    try:
        getattr(models, name).model_validate(wrong)
    except pydantic.ValidationError:
        print(name)
"""


class Strict(BaseModel):
    model_config = ConfigDict(extra="forbid")


class Money(Strict):
    amount: int
    currency: Literal["EUR", "USD"]


class Card(Strict):
    kind: Literal["card"]
    last4: str


class Bank(Strict):
    kind: Literal["bank"]
    iban: str


class Order(Strict):
    id: str = Field(examples=["or_1"])
    total: Money
    method: Annotated[Card | Bank, Field(discriminator="kind")]
    position: tuple[float, float]
    counts: dict[str, float]
    note: str | None
    parts: list[Order]


def run(directory, *command, stdin=None):
    environment = os.environ | {"PYTHONPATH": str(downloaded("catalog") / "python"), "NODE_DISABLE_COMPILE_CACHE": "1"}
    done = subprocess.run(
        command, cwd=directory, env=environment, input=stdin, capture_output=True, text=True, timeout=300, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def body(document, name):
    return document["webhooks"][name]["post"]["requestBody"]["content"]["application/json"]


def sent(name, payload):
    relay = FakeRelay()
    relay.send(name, payload)
    return relay.events


@pytest.fixture
def source(tmp_path):
    (tmp_path / "node_modules").symlink_to(downloaded("catalog") / "node_modules")
    shutil.copy(Path(__file__).with_name("schema_libraries.mjs"), tmp_path)
    document = json.loads(run(tmp_path, node(), "schema_libraries.mjs"))
    content = {"application/json": {"schema": Order.model_json_schema()}}
    document["webhooks"]["pydantic.model"] = {"post": {"requestBody": {"content": content}}}
    return document


def test_source_document_is_checked_strictly(source):
    for name in source["webhooks"]:
        check_events(sent(name, ORDER), source)
        with pytest.raises(AssertionError, match="/parts/0/total/amount"):
            check_events(sent(name, WRONG), source)
    with pytest.raises(AssertionError, match="coupon"):
        check_events(sent("zod.current", WITH_NEW_FIELDS), source)


def test_generated_types_accept_real_payloads_and_reject_wrong_ones(relay, source, tmp_path):
    tenant = Shell(RELAY_URL=relay.url).run_json("admin", "tenants", "create", "Acme", "--kind", "organization")
    shell = Shell(RELAY_URL=relay.url, RELAY_TENANT=tenant["id"])
    shell.run_json("apply", "-", stdin=json.dumps(source).encode())
    shell.run_json("apply", "-", stdin=json.dumps({"schemas": {"older/v1": OLDER_AND_NEWER_KEYWORDS}}).encode())
    for entry in shell.run_json("event-types", "list"):
        if entry["type"] in source["webhooks"]:
            assert entry["example"]["id"] == "or_1"
            check_events(sent(entry["type"], entry["example"]), source)
    exported = shell.run_json("event-types", "export")
    (tmp_path / "export.json").write_text(json.dumps(exported))
    assert shell.run_json("apply", "-", stdin=json.dumps(exported).encode())["changes"][0]["path"][1] == "older"
    run(tmp_path, sys.executable, "-m", "openapi_spec_validator", "export.json")

    generate = ("--input", "export.json", "--input-file-type", "openapi", "--output", "models.py")
    run(tmp_path, sys.executable, "-m", "datamodel_code_generator", *generate)
    names = [body(exported, name)["schema"]["$ref"].rpartition("/")[2] for name in source["webhooks"]]
    cases = json.dumps([names, [ORDER, WITH_NEW_FIELDS], WRONG])
    assert run(tmp_path, sys.executable, "-c", CHECK_MODELS, stdin=cases).split() == names

    tools = downloaded("typescript") / "node_modules"
    run(tmp_path, node(), tools / "openapi-typescript/bin/cli.js", "export.json", "--output", "types.ts")
    lines = ['import type { webhooks } from "./types";']
    for number, name in enumerate(source["webhooks"]):
        lines += [
            f'type Body{number} = webhooks["{name}"]["post"]["requestBody"]["content"]["application/json"];',
            f"export const valid{number}: Body{number} = {json.dumps(ORDER)};",
            "// @ts-expect-error",
            f"export const wrong{number}: Body{number} = {json.dumps(WRONG)};",
        ]
    (tmp_path / "check.ts").write_text("\n".join(lines))
    run(tmp_path, node(), tools / "typescript/bin/tsc", "--strict", "--noEmit", "--skipLibCheck", "check.ts")
