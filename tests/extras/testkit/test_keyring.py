"""Tests for which signing secrets apply to which path."""

from relay.domain.auth.secret import Secret
from relay.extras.testkit.keyring import DEFAULT_NAME, MAX_NAMES, MAX_SECRETS_PER_NAME, Keyring, RegisteredSecrets


def texts(keyring: Keyring, name: str = "") -> list[str]:
    return [secret.expose() for secret in keyring.secrets_for(name)]


def test_the_newest_secret_comes_first() -> None:
    keyring = Keyring(Secret("first"))
    keyring.add(Secret("second"))

    assert texts(keyring) == ["second", "first"]


def test_duplicate_secret_moves_to_front() -> None:
    keyring = Keyring(Secret("first"))
    keyring.add(Secret("second"))
    keyring.add(Secret("first"))

    assert texts(keyring) == ["first", "second"]


def test_name_without_secrets_uses_shared_ones() -> None:
    assert texts(Keyring(Secret("shared")), "ledger-writer") == ["shared"]


def test_name_with_secrets_uses_only_its_own() -> None:
    keyring = Keyring(Secret("shared"))
    keyring.add(Secret("own"), "ledger-writer")

    assert texts(keyring, "ledger-writer") == ["own"]
    assert texts(keyring, "mailer") == ["shared"]


def test_oldest_secret_is_evicted() -> None:
    keyring = Keyring()
    for number in range(MAX_SECRETS_PER_NAME + 1):
        keyring.add(Secret(str(number)))

    assert len(texts(keyring)) == MAX_SECRETS_PER_NAME
    assert "0" not in texts(keyring)


def test_oldest_name_is_evicted_but_shared_secrets_stay() -> None:
    keyring = Keyring(Secret("shared"))
    for number in range(MAX_NAMES):
        keyring.add(Secret("own"), f"name-{number}")

    assert texts(keyring, "name-0") == ["shared"]
    assert texts(keyring, f"name-{MAX_NAMES - 1}") == ["own"]


def test_forgetting_name_restores_shared_secrets() -> None:
    keyring = Keyring(Secret("shared"))
    keyring.add(Secret("own"), "mailer")
    keyring.forget("mailer")

    assert texts(keyring, "mailer") == ["shared"]


def test_forgetting_without_a_name_forgets_all() -> None:
    keyring = Keyring(Secret("shared"))
    keyring.add(Secret("own"), "mailer")
    keyring.forget()

    assert texts(keyring) == texts(keyring, "mailer") == []


def test_changes_are_saved_without_initial_secret() -> None:
    saved: list[dict[str, tuple[Secret, ...]]] = []

    def keep(registered: RegisteredSecrets) -> None:
        saved.append(dict(registered))

    keyring = Keyring(Secret("given"), persist=keep)
    keyring.add(Secret("own"), "mailer")
    keyring.add(Secret("shared"))
    keyring.forget("mailer")
    keyring.forget()

    assert saved == [
        {DEFAULT_NAME: (), "mailer": (Secret("own"),)},
        {DEFAULT_NAME: (Secret("shared"),), "mailer": (Secret("own"),)},
        {DEFAULT_NAME: (Secret("shared"),)},
        {DEFAULT_NAME: ()},
    ]


def test_saved_secrets_are_restored() -> None:
    keyring = Keyring(Secret("given"), registered={DEFAULT_NAME: (Secret("shared"),), "mailer": (Secret("own"),)})

    assert texts(keyring) == ["shared", "given"]
    assert texts(keyring, "mailer") == ["own"]
