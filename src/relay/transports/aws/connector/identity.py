"""Load Relay's own AWS credentials with botocore's default provider chain.

botocore blocks, so it runs in one thread of its own. Its lookups, such as of the instance metadata, are outside the
egress policy. No tenant's input reaches them.
"""

# ruff: noqa: PLC0415 - botocore is optional and large

import asyncio
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from typing import Any

from relay.domain.auth.secret import Secret
from relay.domain.delivery import results
from relay.transports.aws.sigv4 import AccessKey
from relay.transports.connector import SendFailed

_THREAD = ThreadPoolExecutor(max_workers=1, thread_name_prefix="aws-identity")


async def load_key(*, timeout: float) -> AccessKey:
    """Return the current key. Raises `SendFailed`."""
    try:
        return await asyncio.wait_for(asyncio.wrap_future(_THREAD.submit(_current_key)), timeout)
    except Exception as error:
        # Tenants see this text, and the error's own message can contain the output of a credential program.
        detail = f"Relay cannot load its own AWS credentials ({type(error).__name__}); the operator must check them"
        raise SendFailed(results.unavailable(detail)) from error


def _current_key() -> AccessKey:
    from botocore.credentials import RefreshableCredentials
    from botocore.exceptions import NoCredentialsError

    credentials = _session().get_credentials()
    if not isinstance(credentials, RefreshableCredentials):
        _session.cache_clear()  # A session reads a credentials file only once, and would miss its rotation.
    if credentials is None:
        raise NoCredentialsError
    key = credentials.get_frozen_credentials()
    return AccessKey(key.access_key, Secret(key.secret_key), Secret(key.token) if key.token else None)


@cache
def _session() -> Any:  # noqa: ANN401 - botocore has no type annotations
    from botocore.session import Session

    return Session()
