"""Format settings for `relay config`. Secrets are always masked."""

from __future__ import annotations

from dataclasses import dataclass

from relay.settings.definitions import Origin, SettingDefinition, Settings, setting_definitions


@dataclass(frozen=True, slots=True)
class EffectiveSetting:
    """One row of `relay config`. `value` is empty if the setting is unset, and masked if it is secret."""

    name: str
    value: str
    origin: Origin
    about: str


def effective_settings(settings: Settings) -> tuple[EffectiveSetting, ...]:
    """Return the effective value of every setting, in documentation order."""
    return tuple(
        EffectiveSetting(row.name, _show(row, getattr(settings, row.field)), settings.origin(row.name), row.about)
        for row in setting_definitions()
    )


def _show(row: SettingDefinition, value: object) -> str:
    if value is None and row.default is None:
        return ""
    return row.kind.show(value)
