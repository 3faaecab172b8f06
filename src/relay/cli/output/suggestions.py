"""Commands that the CLI suggests as a next step."""

from __future__ import annotations

import shlex

from relay.cli.input.tenant import selected_tenant


def suggest(*arguments: str) -> str:
    """Return a `relay` command line to paste into a shell.

    It repeats `--tenant`. Otherwise it would act in the key's own tenant, where an endpoint may have the same name.
    """
    tenant = selected_tenant()
    return shlex.join(["relay", *arguments, *(() if tenant is None else ("--tenant", tenant))])
