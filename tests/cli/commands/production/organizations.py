"""Create an organization for `relay apply`."""

from tests.cli.conftest import Shell

SECRETS = {"LEDGER_SECRET": "whsec_" + "QUJD" * 8, "LEDGER_TOKEN": "hunter"}


def new_organization(service):
    tenant = Shell(RELAY_URL=service.url).run_json("admin", "tenants", "create", "Acme", "--kind", "organization")
    return Shell(RELAY_URL=service.url, RELAY_TENANT=tenant["id"], **SECRETS)
