"""Send generated requests to a running API, and check the responses against its OpenAPI document.

`test_conformance.py` runs this file in a separate pytest process. It must not import Relay, because schemathesis
needs an older jsonschema-rs.
"""

import json
import os
import zlib
from pathlib import Path
from typing import Any

import schemathesis
from hypothesis import HealthCheck, settings
from schemathesis import Case
from schemathesis.checks import not_a_server_error
from schemathesis.specs.openapi.checks import (
    content_type_conformance,
    response_headers_conformance,
    response_schema_conformance,
    status_code_conformance,
    unsupported_method,
)

JOB = json.loads(Path(os.environ["FUZZER_JOB"]).read_text())

CHECKS = [
    not_a_server_error,
    status_code_conformance,
    content_type_conformance,
    response_headers_conformance,
    response_schema_conformance,
    unsupported_method,
]
"""The checks applied to each response."""

READINESS_CHECKS = [check for check in CHECKS if check is not not_a_server_error]
"""No dispatcher runs here, so after a minute the queue is late and `/readyz` correctly returns 503."""

# The coverage phase sends every boundary value of every field, whatever `max_examples` is.
config = schemathesis.Config.from_dict({"phases": {"coverage": {"enabled": JOB["boundary_values"]}}})
schema = schemathesis.openapi.from_dict(JOB["document"], config=config).include(path=JOB["paths"])


@schema.parametrize()
@settings(max_examples=JOB["examples"], deadline=None, derandomize=True, suppress_health_check=list(HealthCheck))
def test_operation(case: Case[Any]) -> None:
    _use_real_id(case)
    _shorten_wait(case)
    checks = CHECKS if case.path != "/readyz" else READINESS_CHECKS
    case.call_and_validate(base_url=JOB["base_url"], checks=checks, headers=_credential(case), timeout=JOB["timeout"])


def _credential(case: Case[Any]) -> dict[str, str]:
    """Return a valid credential for about nine requests in ten."""
    checksum = zlib.crc32(repr((case.query, case.body, case.path_parameters)).encode())
    return JOB["headers"] if checksum % 10 else {"Authorization": "Bearer unknown-token"}


_TO_REMOVE = 5


def _use_real_id(case: Case[Any]) -> None:
    """Replace two in three generated IDs with real ones. Otherwise every request would return 404."""
    existing = next((ids for prefix, ids in JOB["ids"].items() if case.path.startswith(prefix)), None)
    if existing and case.path_parameters:
        # Reserve the last IDs for DELETE, so that other requests keep finding their resources.
        existing = existing[-_TO_REMOVE:] if case.method == "DELETE" else existing[:-_TO_REMOVE] or existing
        checksum = zlib.crc32(repr(case.path_parameters).encode())
        if checksum % 3:
            case.path_parameters["id"] = existing[checksum % len(existing)]


def _shorten_wait(case: Case[Any]) -> None:
    """Shorten a valid wait timeout, and leave an invalid one unchanged."""
    if not case.path.endswith("/wait"):
        return
    query = dict(case.query or {})
    try:
        seconds = float(query.get("timeout", JOB["max_wait_seconds"]))
    except TypeError, ValueError:
        return
    if 0 <= seconds <= JOB["max_wait_seconds"]:
        case.query = {**query, "timeout": seconds / 10_000}
