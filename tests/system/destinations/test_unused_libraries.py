"""An installation pays no memory for the libraries of destinations that it does not use."""

import re

import pytest

from relay.transports.registry import DRIVERS
from tests.support.installation import add_endpoint, api, post

LIBRARIES = {"boto3", "botocore", *(each.extra.module for each in DRIVERS.values() if each.extra)}


# tests/app/test_imports.py checks a gateway's startup in CI.
@pytest.mark.slow
async def test_http_installation_imports_no_destination_library(installation, receiver):
    installation.environment["PYTHONPROFILEIMPORTTIME"] = "1"
    gateway, dispatcher = installation.gateway(), installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    post(gateway, b"{}", relay_event_type="order.paid").raise_for_status()
    await installation.wait_until_delivered(1, 60)
    with api(gateway) as client:
        for path in ("/openapi.json", "/v1/aws-identity", "/console/endpoints/new"):
            client.get(path).raise_for_status()

    for service, needed in ((gateway, "jinja2"), (dispatcher, "pycurl")):
        assert service.stop() == 0
        imported = set(re.findall(r"import time:.*\| +(\w+)", service.log.read_text()))
        assert imported & {needed, *LIBRARIES} == {needed}
