"""Requests signed by Relay's own signer, with the result that both clients must return."""

import time
from uuid import uuid4

from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import create_signer, new_secret

PROFILES = [profile for profile in SignatureProfile if profile is not SignatureProfile.NONE]
NEW, OLD, OTHER = (new_secret(bytes([number]) * 32) for number in range(3))
BODY = b'\xff{"order": 1}\n'


def signed(profile, age=0):
    """Return the headers for `BODY` during a rotation from `OLD` to `NEW`."""
    return dict(create_signer(profile, (NEW, OLD)).headers(int(time.time()) - age, uuid4(), "a", BODY))


def cases(profile):
    """Return the body, headers, secret and validity of each case."""
    headers, new, other = signed(profile), NEW.expose(), OTHER.expose()
    is_github = profile is SignatureProfile.GITHUB  # It has one signature and no timestamp.
    return [
        (BODY, headers, new, True),
        (BODY, {name.upper(): value for name, value in headers.items()}, new, True),
        (BODY, headers, ["not base64: é", other, new], True),
        (BODY, headers, OLD.expose(), not is_github),
        (BODY, signed(profile, age=3600), new, is_github),
        (BODY, signed(profile, age=-3600), new, is_github),
        (BODY, headers, other, False),
        (BODY.strip(), headers, new, False),
        (BODY, {}, new, False),
        (BODY, dict.fromkeys(headers, "t=é,v1=é v1,é,sha256=é"), new, False),
    ]
