"""A script gives the result that Node.js gives, a more exact one, a plainer one with a warning, or a clear error."""

import json
import subprocess
from dataclasses import replace

import pytest
import pytest_asyncio

from relay.domain.transformations.script import Script, ScriptFailure
from relay.sandbox.scripts import DEFAULT_LIMITS, script_pool
from tests.sandbox.script_cases import EXACT, FAILING, FALLBACKS, FORMATS, ID, IDS, ORDER, SAME, SAME_WITH_IDS
from tests.support import tools
from tests.support.scripts import URL, handler, script_input

pytestmark = pytest.mark.asyncio(loop_scope="module")

PAYLOADS = dict.fromkeys([*SAME, *FORMATS], ORDER) | dict.fromkeys([*SAME_WITH_IDS, *EXACT, *FAILING], IDS)
RUN_ALL = """
const { url, cases } = JSON.parse(require("fs").readFileSync(0, "utf8"));
JSON.stringify(cases.map(([code, payload]) => {
  const handler = new Function(code + "; return handler")();
  return JSON.stringify(handler({ url, payload: JSON.parse(payload) }).payload);
}))
"""


def code_of(case):
    body = f"{{ {case} }}" if "return " in case else case
    return handler(f"webhook.payload = ((p) => {body})(webhook.payload)")


@pytest.fixture(scope="module")
def node():
    """The body that each case produces in Node.js, where none may throw."""
    given = json.dumps({"url": URL, "cases": [(code_of(case), payload) for case, payload in PAYLOADS.items()]})
    environment = {"TZ": "UTC", "LC_ALL": "en_US.UTF-8"}
    output = subprocess.check_output([tools.node(), "-p", RUN_ALL], input=given.encode(), env=environment, timeout=120)
    return dict(zip(PAYLOADS, json.loads(output), strict=True))


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def preview():
    async with script_pool(replace(DEFAULT_LIMITS, waiting_seconds=120, answering_seconds=120)) as pool:

        async def run(code, payload):
            given = script_input(payload=payload.encode())
            return await pool.run("acme", Script(code), given, max_body_bytes=100_000, is_preview=True)

        yield run


@pytest.fixture(scope="module")
def relay(preview):
    """A function that returns a script's body or its failure."""

    async def run(code, payload):
        outcome = (await preview(code, payload)).outcome
        return outcome if isinstance(outcome, ScriptFailure) else outcome.body.decode()

    return run


@pytest.mark.parametrize("case", [*SAME, *SAME_WITH_IDS])
async def test_same_result(relay, node, case):
    body = await relay(code_of(case), PAYLOADS[case])
    # An unchanged payload keeps its white space.
    assert body == node[case] or (body == ORDER and json.loads(body) == json.loads(node[case]))


@pytest.mark.parametrize(("case", "body"), EXACT.items())
async def test_more_exact_result(relay, node, case, body):
    assert await relay(code_of(case), IDS) == body != node[case]


@pytest.mark.parametrize(("case", "remedy"), FAILING.items())
async def test_clear_error(relay, node, case, remedy):
    assert node[case]
    assert remedy in (await relay(code_of(case), IDS)).message


@pytest.mark.parametrize(("case", "payload"), FALLBACKS.items())
async def test_fallback_with_a_warning(preview, case, payload):
    result = await preview(code_of(case), IDS)
    assert json.loads(result.outcome.body) == payload
    assert result.warnings


async def test_formats_are_right_or_get_a_warning(preview, node):
    results = {case: await preview(code_of(case), ORDER) for case in FORMATS}
    different = [case for case, result in results.items() if result.outcome.text != node[case]]
    assert [case for case in different if not results[case].warnings] == []
    assert len(results) - len(different) >= 201


async def test_dates_without_arguments_keep_their_released_text(relay):
    case = "[new Date(p.created).toLocaleString(), new Date(p.created).toLocaleDateString()]"
    assert json.loads(await relay(code_of(case), ORDER)) == ["02/03/2027, 11:30:00 PM", "02/03/2027"]


@pytest.mark.parametrize("case", [case for case in EXACT if "coin" not in case and "nested" not in case])
async def test_integers_stay_exact_in_a_payload_without_long_decimals(relay, case):
    payload = f'{{"id": {ID}, "next": {ID + 1}, "text": "800000000000000077"}}'
    assert await relay(code_of(case), payload) == EXACT[case]


@pytest.mark.parametrize("unit", ["1_000n", "0x3e8n", "BigInt(1000)"])
async def test_script_that_mentions_bigints_may_divide_them(relay, unit):
    assert await relay(code_of(f"const unit = {unit}; return p.id / unit"), IDS) == str(ID // 1000)


async def test_long_integer_survives_when_only_decoding_reveals_it(relay):
    assert await relay(code_of("JSON.parse(atob(p))"), '"OTAwMDAwMDAwMDAwMDAwMTIz"') == str(ID)


@pytest.mark.parametrize("declaration", ["const URL = () => 1", "var URL = () => 1", "function URL() { return 1 }"])
async def test_script_may_declare_the_name_of_a_web_api(relay, declaration):
    code = f"{declaration};" + code_of("[URL(), new URLSearchParams({a: 1}).toString()]")
    assert await relay(code, "{}") == '[1,"a=1"]'


async def test_error_from_a_module_has_the_line_of_the_script(relay):
    for case in ("\nnew URL('a')", "try {\nreturn new URL('a') } finally {}"):
        assert (await relay(code_of(case), "{}")).line == 3
