"""`relay doctor` checks the settings that the running services published."""

from relay.app.wiring.service_settings import published_settings
from relay.operations.doctor import Level
from relay.operations.doctor.running import merge_settings
from relay.settings import read

SERVICE = {
    "RELAY_JOURNAL_QUORUM": "2",
    "RELAY_ALLOW_PRIVATE_ENDPOINTS": "true",
    "RELAY_SLACK_URL": "http://127.0.0.1:9",
    "RELAY_EGRESS_PROXY": "http://127.0.0.1:3128",
}


def levels(found):
    return [each.level for each in found.findings]


def test_service_settings_replace_those_of_the_shell():
    shell = read({"RELAY_BROKER_URL": "redis://127.0.0.1", "RELAY_EGRESS_ALLOW_CIDRS": "10.0.0.0/8"})
    found = merge_settings(shell, {"gateway": published_settings(read(SERVICE))})
    assert (found.settings, levels(found)) == (read(SERVICE), [Level.OK])


def test_shell_settings_apply_while_nothing_runs():
    found = merge_settings(read(SERVICE), {})
    assert (found.settings, found.is_known, found.findings) == (read(SERVICE), False, ())


def test_passwords_are_not_published_and_unusable_values_are_warnings(tmp_path):
    service = {"RELAY_EGRESS_PROXY": "http://user:s3cret@127.0.0.1:3128", "RELAY_CA_FILE": str(tmp_path / "absent")}
    published = published_settings(read(service))
    assert "s3cret" not in str(published)
    found = merge_settings(read({}), {"dispatcher": published})
    assert (found.settings, levels(found)) == (read({}), [Level.WARNING] * 2)


def test_gateway_decides_the_quorum_and_a_dispatcher_that_differs_is_a_warning():
    services = {"gateway": published_settings(read(SERVICE)), "dispatcher": published_settings(read({}))}
    found = merge_settings(read({}), services)
    assert (found.settings.journal_quorum, found.settings.allow_private_endpoints) == (2, False)
    assert levels(found) == [Level.OK, Level.WARNING]
