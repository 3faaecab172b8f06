"""The overview and `relay doctor` name a session whose old snapshot slows Relay."""

from relay.operations.doctor.sessions import diagnose_snapshots
from tests.support.snapshots import SECRET, old_snapshot


async def test_only_the_operator_sees_the_session_and_never_its_query(harness, browser, monkeypatch):
    relay = harness.relay
    await relay.post_event()
    async with old_snapshot(relay.database, monkeypatch) as pid:
        (finding,) = await diagnose_snapshots(relay.database)
        assert (finding.level, f"({pid})" in finding.text, SECRET in finding.text) == ("warning", True, False)
        for scopes in (("operator", "admin"), ("admin",)):
            await browser.sign_in((await relay.credentials.key(*scopes)).secret)
            page = await browser.get("/console/")
            assert ("old-snapshot" in page.values("data-alert")) == ("operator" in scopes)
            assert SECRET not in page.markup
    assert await diagnose_snapshots(relay.database) == ()
