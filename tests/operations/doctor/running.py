"""Run the doctor against a test database."""

from relay.operations.doctor import Finding, run_checks
from relay.settings import read
from relay.store.encryption.vault import new_key
from tests.support.installation import LOOPBACK, NO_CA_CONTEXT, free_port


def own_ports() -> dict[str, str]:
    """Return settings that keep the doctor away from the default ports."""
    return {name: f"{LOOPBACK}:{free_port()}" for name in ("RELAY_BIND", "RELAY_METRICS_BIND", "RELAY_TESTKIT_BIND")}


async def run_doctor(dsn: str, **settings: str) -> dict[str, Finding]:
    """Run the doctor against this database and return the last finding of each check."""
    environment = {
        "DATABASE_URL": dsn,
        "RELAY_SECRET_KEYS": new_key().expose(),
        "RELAY_URL": f"http://{LOOPBACK}:{free_port()}",
        **own_ports(),
        **settings,
    }
    found = await run_checks(read(environment), endpoint=None, is_local=True, verify=NO_CA_CONTEXT)
    return {each.check: each for each in found}
