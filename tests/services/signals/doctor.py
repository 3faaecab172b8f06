"""Run the checks of `relay doctor` against the API harness."""

from contextlib import asynccontextmanager

import httpx

from relay.admin.doctor import api
from relay.admin.doctor.remote import diagnose_through_api


async def doctor(transport, key, *, tenant=None, endpoint=None, within=60.0):
    @asynccontextmanager
    async def opening():
        headers = {} if key is None else {"authorization": f"Bearer {key}"}
        async with httpx.AsyncClient(transport=transport, base_url="http://127.0.0.1", headers=headers) as http:
            yield api.ApiReader(http, tenant, within)

    return await diagnose_through_api(opening(), endpoint)


def levels(findings):
    return {each.check: each.level for each in findings}
