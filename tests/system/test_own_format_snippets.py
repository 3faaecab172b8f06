"""Run the portal's code for an endpoint's own format against real deliveries and the copies from `relay listen`."""

import json
import re
import subprocess
import sys
from html import unescape

import httpx
import pytest

from tests.cli.conftest import Shell
from tests.support import tools
from tests.support.installation import START_SECONDS
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.system.guide_environment import environment, until

__all__ = ["environment"]

OLD, NEW, WRONG = "abcd12", "12abcd", "dcba21"
TIMED = {"signed_text": "{timestamp}.{body}"}
FORMATS = [
    {},
    {"prefix": "v0=", "rotation": "shared_prefix", "timestamp_header": "X-Time", "timestamp_format": "iso8601"},
    {**TIMED, "prefix": "v1=", "timestamp_prefix": "t=", "separator": "; ", "timestamp_format": "milliseconds"},
    {**TIMED, "prefix": "v1,", "timestamp_prefix": "t,", "rotation": "list", "key_encoding": "hex"},
    {
        **TIMED,
        "timestamp_header": "X-Time",
        "timestamp_format": "iso8601_milliseconds",
        "algorithm": "sha1",
        "prefix": "HMAC ",
        "encoding": "hex_uppercase",
    },
    {"signed_text": '{url}\n"\\{header:X-Id}{body}', "encoding": "base64", "key_encoding": "base64", "separator": " "},
]
PYTHON = """
import json, sys
def run(code, headers, body, *url):
    exec(code, scope := {})
    return scope["verify"](headers, body.encode(), *url)
print(json.dumps([run(*each) for each in json.load(sys.stdin)]))
"""
NODE = """
const run = ([code, headers, body, ...url]) =>
  new Function("require", code + "; return verify")(require)(headers, Buffer.from(body), ...url);
console.log(JSON.stringify(JSON.parse(require("fs").readFileSync(0)).map(run)));
"""


@pytest.fixture
def api(environment):
    headers = {"Authorization": f"Bearer {environment['RELAY_API_KEY']}"}
    with httpx.Client(base_url=environment["RELAY_URL"], headers=headers, timeout=START_SECONDS) as client:
        yield client


async def test_portals_code_accepts_only_authentic_requests(environment, api):
    def call(method, path, tenant="acct_acme", **body):
        response = api.request(method, f"/v1/{path}", json=body, headers={"Relay-Tenant": tenant})
        assert response.is_success, response.text
        return response.json()

    cases = []
    for number, fields in enumerate(FORMATS):
        uid, profile = f"cus_{number}", ("none", "standard")[number % 2]
        defaults = {"signature": profile, "hmac": {"header": "X-Sig", **fields}, "event_id_header": "X-Id"}
        call("PATCH", "tenants/acct_acme", endpoint_defaults=defaults)
        call("PUT", f"tenants/{uid}")
        with ScriptedServer(responding(OK)) as server:
            listen = ("listen", server.url(), "--tenant", uid, "--secret", OLD, "--receipt")
            receipt = call("POST", "events", uid, type="paid", note="é")["receipt_id"]
            assert Shell(**environment).run(*listen, receipt).returncode == 0
            path = "endpoints/" + call("POST", "endpoints", uid, url=server.url(), secret=OLD)["id"]
            call("PATCH", "tenants/acct_acme", endpoint_defaults={"hmac": None})
            assert Shell(**environment).run(*listen, receipt).returncode == 0
            call("POST", f"{path}/rotate-secret", uid, secret=NEW)
            call("POST", f"{path}/test", uid)
            call("POST", "events", uid, type="paid", note="é")
            await until(lambda: len(server.requests) == 4, "two copies and two deliveries")
            url = [server.url()] if "{url}" in fields.get("signed_text", "") else []
        token = call("POST", f"tenants/{uid}/portal-sessions")["token"]
        page = api.get(f"/portal/acct_acme/{path}", headers={"Authorization": f"Bearer {token}"}).text
        codes = [unescape(each) for each in re.findall(r'<pre id="snippet-[^>]*>(.*?)</pre>', page, re.DOTALL)]
        assert len(codes) == 2
        for index, request in enumerate(server.requests):
            headers, body = {name.lower(): text for name, text in request.headers}, request.body.decode()
            lists_both = index >= 2 and ("rotation" in fields or "separator" in fields)
            for secret, is_valid in ((OLD, True), (NEW, lists_both), (WRONG, False)):
                cases.append((codes, secret, [headers, body, *url], is_valid))
            cases += [(codes, OLD, [headers, body + " ", *url], False), (codes, OLD, [{}, body, *url], False)]
            later = [re.sub(r"time\.time\(\)|Date\.now\(\)", r"2 * \g<0>", each) for each in codes]
            cases.append((later, OLD, [headers, body, *url], not TIMED.items() <= fields.items()))
    assert_verifies([sys.executable, "-c", PYTHON], 0, cases)
    assert_verifies([tools.node(), "-e", NODE], 1, cases)


def assert_verifies(command, language, cases):
    given = [[codes[language].replace("YOUR_SECRET", secret), *request] for codes, secret, request, _ in cases]
    results = json.loads(subprocess.check_output(command, input=json.dumps(given).encode(), timeout=START_SECONDS))
    assert [each for each, result, case in zip(given, results, cases, strict=True) if result != case[-1]] == []
