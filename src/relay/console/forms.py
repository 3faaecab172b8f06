"""What the pages with forms have in common: what the API said of the fields.

Owns the way from a JSON pointer to a field of a form. Pure. Invariant: nothing that the API said is left out; what is
about no field of the form stands above it.
"""

from __future__ import annotations

from collections.abc import Collection

from relay.console.calls import ApiRefused


def faults_of(refused: ApiRefused, fields: Collection[str]) -> dict[str, str]:
    """What is wrong, by the field; under no name what is about none of these. Raises it again where it is no fault of
    what was filled in."""
    if refused.status not in {400, 409, 413, 422}:
        raise refused
    faults: dict[str, str] = {}
    for pointer, detail in refused.errors or (("", refused.detail),):
        name = pointer.lstrip("/").split("/")[0]
        name, said = (name, detail) if name in fields else ("", f"{pointer}: {detail}" if pointer else detail)
        faults[name] = f"{faults[name]}; {said}" if name in faults else said
    return faults
