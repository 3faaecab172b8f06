"""Turn on notices with one command. The testkit receiver stands in for Slack."""

import json

import httpx

from tests.support.installation import NO_CA_CONTEXT, START_SECONDS


def test_admin_key_adds_a_slack_webhook_and_learns_whether_the_test_arrived(installation, chat_platform):
    installation.environment["RELAY_SLACK_URL"] = chat_platform.url("")
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    installation.environment["RELAY_URL"] = gateway.url
    assert dispatcher.started
    key = installation.run("keys", "create", "admin", "--scope", "admin")
    installation.environment["RELAY_API_KEY"] = json.loads(key.stdout)["secret"]

    def add():
        done = installation.run("notices", "add", "https://hooks.slack.com/services/T1/B81/TOKEN", "--after", "5m")
        assert "TOKEN" not in done.stdout + done.stderr
        return done.returncode, json.loads(done.stdout)["last_result"]

    with httpx.Client(trust_env=False, verify=NO_CA_CONTEXT, timeout=START_SECONDS) as slack:
        assert add() == (0, "delivered")
        assert len(slack.get(chat_platform.url("/slack/B81")).json()["data"]) == 1
        slack.post(chat_platform.url("/slack/B81?error=invalid_token")).raise_for_status()
        assert add()[0] == 1
    notices = json.loads(installation.run("notices", "list").stdout)
    assert (len(notices["data"]), notices["notify_after_seconds"]) == (1, 300)
