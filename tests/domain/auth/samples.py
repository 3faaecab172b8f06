"""A sample vendor source."""

from uuid import UUID

from relay.domain.auth.credentials import hash_secret
from relay.domain.auth.secret import Secret
from relay.domain.auth.vendor_sources import VendorCredential, VendorRevision, VendorSource

REVISION = VendorRevision(UUID(int=1), UUID(int=2), {})
SECRETS = {b"new": Secret("new"), b"old": Secret("old")}
ROTATED = VendorCredential(hash_secret("new"), b"new"), VendorCredential(hash_secret("old"), b"old", until=10)
SOURCE = VendorSource("acct_a", "code", "github", REVISION, None, ROTATED, SECRETS.get)
