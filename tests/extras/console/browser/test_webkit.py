"""The console's forms, background requests and live updates in WebKit."""

import pytest

from tests.support.engines import running_engine


@pytest.fixture
def tab(tmp_path):
    with running_engine("webkit", tmp_path) as window:
        yield window


def test_first_run_and_event_list_update_live(tab, tenant):
    tab.open(f"{tenant.gateway.url}/console/sign-in")
    tab.fill("#key", tenant.admin)
    tab.press("button", "Sign in")
    tab.press("main a", "Send webhooks")
    tab.fill("main [name=url]", tenant.unused_url)
    tab.press("button", "Create endpoint")
    tab.find(".live-part[data-state=live]")
    tab.press("button", "Send a test event")
    tab.find("[data-result=good]", "relay.test")
    tab.find("#signing-secret", "whsec_")

    tab.open(f"{tenant.gateway.url}/console/tail")
    tab.find(".live-part[data-state=live]")
    receipt = tenant.send("order.paid")
    tab.find(f"#results [data-receipt={receipt}]")
