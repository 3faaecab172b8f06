"""Decide when an open database transaction slows Relay.

While a transaction is open, PostgreSQL keeps every row version that it may need, so each event costs more than the one
before. The harm depends on the number of writes since the transaction began. Its age distinguishes a forgotten session
from a slow query.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta

MIN_TRANSACTIONS = 5_000
MIN_AGE = timedelta(minutes=1)
LASTING_AGE = timedelta(minutes=15)
LASTING_TRANSACTIONS = 100_000
"""The substitute for `LASTING_AGE` if the age is hidden."""


@dataclass(frozen=True, slots=True)
class OldSnapshot:
    """An open transaction, and the number of writing `transactions` that have begun since.

    A prepared transaction has no `pid`. PostgreSQL may hide `began_at` and `age` for another role's session.
    """

    pid: int | None
    role: str | None
    application: str | None
    transactions: int
    began_at: datetime | None
    age: timedelta | None

    @property
    def slows_relay(self) -> bool:
        return self.transactions >= MIN_TRANSACTIONS and (self.age is None or self.age >= MIN_AGE)

    @property
    def is_lasting(self) -> bool:
        """Whether it has been open long enough for a notice."""
        return self.transactions >= LASTING_TRANSACTIONS if self.age is None else self.age >= LASTING_AGE
