"""The `login` credential, which message brokers share."""

from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from relay.domain.auth.secret import Secret
from relay.transports.credentials import Credential, CredentialField


class LoginMechanism(StrEnum):
    """A SASL mechanism."""

    PLAIN = "PLAIN"
    SCRAM_SHA_256 = "SCRAM-SHA-256"
    SCRAM_SHA_512 = "SCRAM-SHA-512"


@dataclass(frozen=True, slots=True)
class Login:
    """The username and password for a message broker."""

    username: Annotated[
        str, CredentialField(label="Username", description="The user that Relay logs in as.", is_identity=True)
    ]
    password: Annotated[Secret, CredentialField(label="Password", description="The user's password.", max_length=4_096)]
    mechanism: Annotated[
        LoginMechanism, CredentialField(label="Mechanism", description="The SASL mechanism. The default is PLAIN.")
    ] = LoginMechanism.PLAIN


LOGIN = Credential("login", Login, label="Broker login")
