"""The table in `docs/reference/defaults.md` shows what new endpoints really get."""

import re

import pytest

from relay.domain.delivery.backoff import DEFAULT
from relay.domain.endpoints.config import OPTIONS
from relay.domain.endpoints.options import format_value
from relay.settings.definitions import setting_definitions
from scripts.docs.retry_table import duration, retry_delays
from tests.docs.tree import ROOT
from tests.gateway.api.harness import ENDPOINTS
from tests.services.sources.management import authenticate
from tests.services.sources.trial_events import HANDLER, create, send_real
from tests.support.credentials import bearer

PAGE = (ROOT / "docs/reference/defaults.md").read_text(encoding="utf-8")
ROWS = re.findall(r"^\| (.+?) \| (.+?) \| (.+?) \| (.+?) \|$", PAGE.partition("\n## ")[0], re.MULTILINE)
CELLS = {name: cells for label, *cells in ROWS for name in re.findall(r"\(`(\w+)`\)$", label)}
SETTINGS = {setting.name: setting.default for setting in setting_definitions()}


@pytest.fixture(autouse=True)
async def admin(harness):
    await authenticate(harness)


async def act_in_new_customer(harness):
    """Create the organization through the API, which gives it its starting defaults."""
    organization = (await harness.send("POST", "/v1/tenants", {"name": "Acme", "kind": "organization"})).json()
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin", tenant=organization["id"])).secret)]
    assert (await harness.send("POST", "/v1/tenants", {"name": "Ada", "uid": "ada"})).status == 201
    harness.default_headers.append(("Relay-Tenant", "ada"))


async def create_handler(harness, provider="shopify"):
    source = await create(harness, provider, provider, forward_to=f"{HANDLER}/{provider}")
    return (await harness.send("GET", f"{ENDPOINTS}/{source['endpoint']['id']}")).json()


@pytest.fixture
async def endpoints(harness):
    """A new endpoint for each of the table's columns."""
    standard, handler = await harness.create(), await create_handler(harness)
    await act_in_new_customer(harness)
    return standard, await harness.create(), handler


def start_of_cell(name, value):
    if name == "retry":
        delays = retry_delays(DEFAULT.with_overrides(value or {}))
        return f"{len(delays) + 1} attempts in {duration(sum(delays))}"
    if name == "timeout_seconds" and value is None:
        total, read = (float(SETTINGS[f"RELAY_{kind}_TIMEOUT_SECS"]) for kind in ("TOTAL", "READ"))
        return f"{duration(total)}, or {duration(read)}"
    if name.endswith("_seconds"):
        return "Never" if value is None else duration(value)
    if isinstance(value, bool):
        return "Yes" if value else "No"
    return f"`{value}`" if isinstance(value, str) else format_value(value)


async def test_cells_match_new_endpoints(endpoints):
    assert {"signature", "retry", "rate_per_second"} <= CELLS.keys()
    for name, cells in CELLS.items():
        for cell, endpoint in zip(cells, endpoints, strict=True):
            start = start_of_cell(name, endpoint[name])
            assert re.match(rf"{re.escape(start)}($|[:,. ])", cell), (name, start)


async def test_each_option_that_differs_has_a_row_and_says_so_in_its_help(endpoints):
    differing = [option for option in OPTIONS if len({endpoint[option.name] for endpoint in endpoints}) > 1]
    assert differing
    assert [option.name for option in differing if option.name not in CELLS or not option.other_defaults] == []


@pytest.mark.parametrize("provider", ["stripe", "github"])
async def test_handler_has_its_vendors_signature_profile(harness, provider):
    assert (await create_handler(harness, provider))["signature"] == provider
    assert f"`{provider}`" in CELLS["signature"][2]


async def test_customers_handler_mixes_two_columns(harness, endpoints):
    _, customers, handler = endpoints
    mixed = await create_handler(harness)
    from_handler = ("retry", "retry_on", "timeout_seconds", "breaker_holds", "sign_as_vendor")
    for name in CELLS:
        assert mixed[name] == (handler if name in from_handler else customers)[name], name


async def test_only_a_standard_tenants_own_unwanted_event_is_a_dead_letter(harness):
    async def outcome():
        newest, *_ = (await harness.send("GET", "/v1/receipts")).json()["data"]
        return "Is closed" if newest["outcome"] == "no_subscribers" else "Becomes a dead letter"

    await harness.post_event()
    standard = await outcome()
    await send_real(harness, await create(harness))
    vendors = await outcome()
    await act_in_new_customer(harness)
    await harness.post_event()
    assert (standard, await outcome(), vendors) == ROWS[-1][1:]
