"""Find the settings of the running services, which `relay doctor` checks instead of those in its own shell."""

import asyncio
import os
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from relay.app.installation import find_installation
from relay.app.wiring.service_settings import GATEWAY_SETTINGS, published_settings
from relay.domain.telemetry.events import Process
from relay.operations.doctor.findings import CHECK_TIMEOUT_SECONDS, Findings, ok, warning
from relay.process.errors import CannotRun
from relay.settings import Settings, SettingsError
from relay.settings.definitions import SettingDefinition, setting_definitions
from relay.settings.parsers import MASK
from relay.store.db.errors import NotMigrated, StoreUnavailable
from relay.store.db.migrate import check_migrated
from relay.store.maintenance.service_settings import running_service_settings

_CHECK = "service settings"
_QUORUM = "RELAY_JOURNAL_QUORUM"
_SAME = "The settings that these checks use are the same as in this shell"


@dataclass(frozen=True, slots=True)
class RunningSettings:
    """The settings to check. They are the shell's if no running service has published any (`is_known` is false)."""

    settings: Settings
    is_known: bool = False
    findings: Findings = ()


async def read_running_settings(shell: Settings) -> RunningSettings:
    try:
        async with (
            asyncio.timeout(CHECK_TIMEOUT_SECONDS),
            find_installation(shell).database("relay doctor", 1) as database,
        ):
            await check_migrated(database)
            return merge_settings(shell, await running_service_settings(database))
    except CannotRun, SettingsError, StoreUnavailable, NotMigrated, TimeoutError:
        return RunningSettings(shell)  # The `database` and `schema` checks report these errors.


def merge_settings(shell: Settings, services: Mapping[str, Mapping[str, str]]) -> RunningSettings:
    """Override the shell's settings with those that each kind of service published."""
    if not services:
        return RunningSettings(shell)
    gateway = services.get(Process.GATEWAY.value, {})
    dispatcher = services.get(Process.DISPATCHER.value, {})
    # The dispatcher's value wins, unless the setting is one that the gateway acts on.
    gateway_owned = {name: text for name, text in gateway.items() if name in GATEWAY_SETTINGS}
    published = {**gateway, **dispatcher, **gateway_owned}
    in_shell = published_settings(shell)
    values: dict[str, Any] = {}
    adopted, problems = [], []
    for definition in setting_definitions():
        text = published.get(definition.name)
        if text is None or definition.name not in in_shell or text == in_shell[definition.name]:
            continue
        try:
            values[definition.field] = _parse(definition, text)
        except ValueError:
            problems.append(
                f"Relay runs with {definition.name}={text}, which this command cannot use, so some checks may be "
                f"wrong. Set {definition.name} in this shell."
            )
        else:
            adopted.append(f"{definition.name}={text}")
    if gateway and dispatcher and gateway.get(_QUORUM) != dispatcher.get(_QUORUM):
        problems.append(f"The gateway and the dispatcher differ in {_QUORUM}. Give them the same value.")
    summary = f"Using the running service's {', '.join(adopted)}" if adopted else _SAME
    findings = [ok(_CHECK, summary)] if adopted or not problems else []
    findings += [warning(_CHECK, problem) for problem in problems]
    return RunningSettings(replace(shell, **values), is_known=True, findings=tuple(findings))


def _parse(definition: SettingDefinition, text: str) -> object:
    """Parse a published value. Raise `ValueError` if it is masked, invalid, or names a file that is not here."""
    if not text and definition.default is None:
        return None
    value = definition.kind.parse(text)
    if MASK in text or (isinstance(value, Path) and not os.access(value, os.R_OK)):
        raise ValueError(f"{definition.name} is not usable on this machine")
    return value
