"""The status of backups on the overview and the settings page."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.store.backup.status import BackupStore

OVERVIEW, SETTINGS = "/console/?range=1h", "/console/settings"


@pytest.mark.parametrize(
    ("days", "error", "state"), [(None, None, "none"), (1, None, "recent"), (3, None, "overdue"), (1, "x", "failing")]
)
async def test_only_the_operator_sees_the_status(harness, browser, database, days, error, state):
    store = BackupStore(database)
    series = await store.register("/private-directory", is_embedded=True)
    await store.record_scheduled(series, days and datetime.now(UTC) - timedelta(days=days))
    await store.record_error(error)

    assert (await browser.get(SETTINGS)).values("data-backups") == [state]
    page = await browser.get(OVERVIEW)
    assert 'id="backups"' in page.markup
    assert ("backups" in page.values("data-alert")) == (state in ("overdue", "failing"))

    await browser.sign_in((await harness.relay.credentials.key("admin")).secret)
    for path in (OVERVIEW, SETTINGS):
        assert "backups" not in (await browser.get(path)).markup.lower()


@pytest.mark.parametrize("path", [OVERVIEW, SETTINGS])
async def test_commands_in_advice_are_shown_as_code(browser, database, path):
    store = BackupStore(database)
    series = await store.register("/<backups>", is_embedded=True)
    await store.record_scheduled(series, datetime.now(UTC) - timedelta(days=3))

    markup = (await browser.get(path)).markup

    assert "<code>relay admin backup FILE</code>" in markup
    assert "`" not in markup
    assert "/&lt;backups&gt;" in markup
