"""A malformed ID in any path names nothing."""

import re

from tests.gateway.api.openapi_document import operations


async def test_every_malformed_id_returns_404(harness):
    paths = [each["path"] for each in operations().values() if each["method"] == "GET" and "{id}" in each["path"]]
    statuses = {path: (await harness.send("GET", re.sub(r"{\w+}", "1", path))).status for path in paths}
    assert "/v1/recoveries/{id}" in statuses
    assert statuses == dict.fromkeys(paths, 404)
