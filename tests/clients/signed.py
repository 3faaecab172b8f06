"""Requests signed by Relay's own signer, with the result that both clients must return."""

import time
from uuid import uuid4

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import create_signer, new_secret, public_key

PROFILES = [profile for profile in SignatureProfile if profile not in ("none", "ed25519")]
NEW, OLD, OTHER = (new_secret(bytes([number]) * 32) for number in range(3))
KEYS = [new_secret(bytes([number]) * 32, ed25519=True) for number in range(3)]
PUBLIC_KEYS = [public_key(SignatureProfile.ED25519, key) for key in KEYS]
BODY = b'\xff{"order": 1}\n'


def signed(profile, age=0, secrets=(NEW, OLD)):
    """Return the headers for `BODY` during a rotation from `OLD` to `NEW`."""
    return dict(create_signer(profile, secrets, "ep_test").headers(int(time.time()) - age, uuid4(), "a", BODY))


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


def options_for(profile):
    """Return the options that `verify` needs to accept a profile."""
    return {"profile": "github"} if profile == "github" else {}


def unnamed_github_cases():
    """Yield requests in GitHub's format, which are invalid unless the caller names it."""
    yield BODY, signed(SignatureProfile.GITHUB), NEW.expose(), False
    expired = signed(SignatureProfile.RELAY, age=30 * 86_400, secrets=(NEW,))
    moved = {"X-Hub-Signature-256": expired["Relay-Signature"].replace("v1=", "sha256=")}
    yield f"{expired['Relay-Timestamp']}.".encode() + BODY, moved, NEW.expose(), False


def ed25519_cases():
    """Yield cases like those of `cases`."""
    new, old, other = PUBLIC_KEYS
    for profile in (SignatureProfile.ED25519, SignatureProfile.SVIX):
        headers, mixed = signed(profile, secrets=KEYS[:2]), signed(profile, secrets=(KEYS[0], OLD))
        yield BODY, headers, new + "\n", True
        yield BODY, headers, [other, OLD.expose(), old], True
        yield BODY, mixed, new, True
        yield BODY, mixed, OLD.expose(), True
        yield BODY, headers, other, False
        yield BODY.strip(), headers, new, False
        yield BODY, signed(profile, age=3600, secrets=KEYS[:1]), new, False
        yield BODY, headers | dict.fromkeys(["webhook-signature", "svix-signature"], "v1a, v1a,é v1a,AAAA"), new, False
    for profile in PROFILES:  # An HMAC made with the public key proves nothing.
        text = new.replace("whpk_", "whsec_") if profile in ("standard", "svix") else new
        yield BODY, signed(profile, secrets=(Secret(text),)), new, False
