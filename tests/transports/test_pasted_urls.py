"""Recognize the chat URLs that users paste."""

import pytest

from relay.domain.egress.masking import mask_url
from relay.transports.registry import CHAT_TRANSPORTS

DISCORD, SLACK = CHAT_TRANSPORTS["discord"], CHAT_TRANSPORTS["slack"]


@pytest.mark.parametrize(
    ("end", "query"), [("?wait=true", ""), ("/slack", ""), ("/github?wait=true&thread_id=7", "?thread_id=7")]
)
def test_discord_url_keeps_only_the_id_token_and_thread(end, query):
    assert DISCORD.split_webhook_url(f"https://discord.com/api/webhooks/12/abc{end}") == (f"discord://12{query}", "abc")


@pytest.mark.parametrize(
    ("chat", "url"),
    [(DISCORD, "https://discord.com{}/api/webhooks/12/abc"), (SLACK, "https://hooks.slack.com{}/services/T01/B02/abc")],
)
def test_only_the_default_port_is_accepted(chat, url):
    assert chat.split_webhook_url(url.format(":443"))[1] == "abc"
    assert chat.pasted_url_error(url.format(":8443"))


def test_govslack_is_refused():
    assert "GovSlack" in SLACK.pasted_url_error("https://hooks.slack-gov.com/services/T01/B02/abc")


@pytest.mark.parametrize("path", ["triggers/T01/42", "workflows/T01/A02/42"])
def test_slack_workflow_stays_a_webhook_and_is_masked(path):
    url = f"https://hooks.slack.com/{path}/plainword"
    assert (SLACK.split_webhook_url(url), SLACK.pasted_url_error(url)) == (None, None)
    assert "plainword" not in mask_url(url)


@pytest.mark.parametrize("host", ["hooks.slack.com", "HOOKS.slack-gov.com:443"])
@pytest.mark.parametrize("path", ["sesame", "triggers/T01/sesame", "actions/T01/42/sesame/", "new/sesame/more"])
def test_slack_token_is_masked_whatever_the_path(host, path):
    assert "sesame" not in mask_url(f"https://{host}/{path}")


@pytest.mark.parametrize(
    "url", ["https://hooks.slack.com/services/T01/B02", "https://hooks.slack-gov.com/services/T01"]
)
def test_error_fits_a_portal_that_carries_another_name(url):
    assert "Relay" not in SLACK.pasted_url_error(url)
