"""Destinations: the endpoint settings and decrypted secrets that the dispatcher needs."""

from dataclasses import replace
from uuid import UUID

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.delivery.backoff import DEFAULT, PATIENT
from relay.domain.endpoints.config import AckMode, DeliveryOptions, EndpointConfig, SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.reference import EndpointRef
from relay.store.encryption.vault import DecryptionFailed, Vault, new_key
from relay.store.endpoints.destinations import Destinations
from tests.store.harness import TENANT, Harness, new_id

CONFIG = EndpointConfig(name="ledger", url="http://127.0.0.1/hook")


async def destination(world: Harness, endpoint: UUID) -> Destination:
    """Read one destination and assert that it could be decrypted."""
    (found,) = (await world.destinations.read([endpoint])).values()
    assert isinstance(found, Destination)
    return found


async def rotate(world: Harness, endpoint: UUID, secret: str, *, overlap_seconds: float = 3600.0) -> None:
    await world.endpoints.rotate_secret(
        TENANT,
        endpoint,
        secret_id=new_id(),
        secret=Secret(secret),
        overlap_seconds=overlap_seconds,
    )


async def test_destination_has_all_send_settings(harness: Harness) -> None:
    config = replace(
        CONFIG,
        timeout_seconds=4.0,
        ack=AckMode.EXPLICIT,
        signature=SignatureProfile.GITHUB,
        headers={"X-B": "2", "X-A": "1"},
    )
    endpoint = await harness.add_endpoint(config, secret="whsec_one")
    assert await destination(harness, endpoint) == Destination(
        endpoint_id=endpoint,
        tenant=TENANT,
        revision=1,
        name="ledger",
        url=config.url,
        transport="http",
        options=DeliveryOptions(
            signature=SignatureProfile.GITHUB,
            ack=AckMode.EXPLICIT,
            timeout_seconds=4.0,
            rate_per_second=config.rate_per_second,
            burst=config.burst,
        ),
        secret=Secret("whsec_one"),
        previous_secret=None,
        headers=(("X-A", "1"), ("X-B", "2")),
        retry=DEFAULT,
    )


async def test_endpoints_with_equal_options_share_one_record(harness: Harness) -> None:
    first, second = await harness.add_endpoints(2)
    assert (await destination(harness, first)).options is (await destination(harness, second)).options


async def test_endpoint_retry_settings_override_defaults(harness: Harness) -> None:
    own = await harness.add_endpoint(replace(CONFIG, name="own", retry={"max_attempts": 3, "max_seconds": 9.5}))
    patient = await harness.add_endpoint(replace(CONFIG, name="patient", retry={"preset": "patient"}))
    assert (await destination(harness, own)).retry == replace(DEFAULT, max_attempts=3, max_seconds=9.5)
    assert (await destination(harness, patient)).retry == PATIENT


async def test_batch_read_omits_unknown_ids(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(3)
    assert set(await harness.destinations.read([*endpoints, new_id()])) == set(endpoints)
    assert await harness.destinations.read([]) == {}


async def test_removed_endpoint_can_still_be_read(harness: Harness) -> None:
    """Deliveries claimed before the removal are still in flight."""
    endpoint = await harness.add_endpoint(CONFIG)
    await harness.endpoints.remove(TENANT, endpoint)
    assert (await destination(harness, endpoint)).name == "ledger"


async def test_rotation_keeps_previous_secret(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(CONFIG, secret="whsec_one")
    await rotate(harness, endpoint, "whsec_two")
    found = await destination(harness, endpoint)
    assert (found.secret, found.previous_secret) == (Secret("whsec_two"), Secret("whsec_one"))


async def test_rotating_twice_keeps_only_two_secrets(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(CONFIG, secret="whsec_one")
    await rotate(harness, endpoint, "whsec_two")
    await rotate(harness, endpoint, "whsec_three")
    found = await destination(harness, endpoint)
    assert (found.secret, found.previous_secret) == (Secret("whsec_three"), Secret("whsec_two"))


async def test_expired_previous_secret_is_omitted(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(CONFIG, secret="whsec_one")
    await rotate(harness, endpoint, "whsec_two", overlap_seconds=-1.0)
    assert (await destination(harness, endpoint)).previous_secret is None


async def test_each_change_increments_revision(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(CONFIG)
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, url="http://127.0.0.1/other"))
    await rotate(harness, endpoint, "whsec_two")
    found = await destination(harness, endpoint)
    assert (found.revision, found.url) == (3, "http://127.0.0.1/other")


async def test_missing_key_affects_only_its_endpoint(harness: Harness) -> None:
    readable = await harness.add_endpoint(replace(CONFIG, name="readable"))
    outsider = Harness.for_database(harness.database, vault=Vault([new_key()]))
    unreadable = await outsider.add_endpoint(replace(CONFIG, name="locked"))
    found = await harness.destinations.read([readable, unreadable])
    assert isinstance(found[readable], Destination)
    assert isinstance(found[unreadable], DecryptionFailed)
    assert "RELAY_SECRET_KEYS" in str(found[unreadable])


async def test_expired_previous_secret_needs_no_key(harness: Harness) -> None:
    """Removing a key from the settings must not break an endpoint that no longer needs it."""
    old, new = new_key(), new_key()
    before = Harness.for_database(harness.database, vault=Vault([old]))
    endpoint = await before.add_endpoint(CONFIG, secret="whsec_one")
    await rotate(
        Harness.for_database(harness.database, vault=Vault([new, old])), endpoint, "whsec_two", overlap_seconds=-1.0
    )
    after = Harness.for_database(harness.database, vault=Vault([new]))
    assert (await destination(after, endpoint)).secret == Secret("whsec_two")


async def test_older_configured_key_still_decrypts(harness: Harness) -> None:
    old, new = new_key(), new_key()
    before = Harness.for_database(harness.database, vault=Vault([old]))
    endpoint = await before.add_endpoint(CONFIG, secret="whsec_one")
    after = Harness.for_database(harness.database, vault=Vault([new, old]))
    assert (await destination(after, endpoint)).secret == Secret("whsec_one")


class CountingVault(Vault):
    """A vault that counts decryptions."""

    decryptions = 0

    def decrypt(self, ciphertext: bytes) -> Secret:
        self.decryptions += 1
        return super().decrypt(ciphertext)


async def test_secret_is_decrypted_once(harness: Harness) -> None:
    vault = CountingVault([new_key()])
    counted = Harness.for_database(harness.database, vault=vault)
    endpoint = await counted.add_endpoint(CONFIG, secret="whsec_one")
    destinations = Destinations(harness.database, vault, default_retry=DEFAULT)
    for _ in range(3):
        await destinations.read([endpoint])
    assert vault.decryptions == 1
    await rotate(counted, endpoint, "whsec_two")
    await destinations.read([endpoint])
    assert vault.decryptions == 2


@pytest.mark.parametrize(
    ("damage", "policy"), [("""headers = '{"a": []}'""", PATIENT), ("""retry = '{"preset": "unknown"}'""", DEFAULT)]
)
async def test_unreadable_endpoint_has_a_retry_policy(harness: Harness, damage, policy) -> None:
    endpoint = await harness.add_endpoint(replace(CONFIG, retry={"preset": "patient"}))
    await harness.sql(f"update endpoints set {damage}")  # noqa: S608 - the test supplies the text
    assert isinstance((await harness.destinations.read([endpoint]))[endpoint], Exception)
    assert await harness.destinations.retry_policies([endpoint]) == {
        endpoint: (EndpointRef("ledger", "acct_default", endpoint), policy)
    }
