"""The outbox and inbox as SQLAlchemy tables. Add them to your metadata, so that Alembic creates and keeps them.

They match the tables of `relay-outbox create-tables`. They ignore the metadata's default schema and naming convention,
because `enqueue`, `claim` and the forwarder find them on the search path.
"""

from datetime import datetime

import sqlalchemy as sa
from sqlalchemy.schema import SchemaItem, conv

from relay_client._tables import close_statement

__all__ = ["inbox_table", "outbox_table"]


def outbox_table(metadata: sa.MetaData) -> sa.Table:
    """Add `relay_outbox` to the metadata unless it is there, and return the table."""
    is_rejected = sa.text("rejected_at is not null")
    return _table(
        "relay_outbox",
        metadata,
        sa.Column("id", sa.BigInteger().with_variant(sa.Integer(), "sqlite"), sa.Identity(always=True)),
        sa.Column("type", sa.Text, nullable=False),
        sa.Column("payload", sa.LargeBinary, nullable=False),
        sa.Column("tenant", sa.Text),
        sa.Column("idempotency_key", sa.Text, nullable=False, server_default=sa.text("gen_random_uuid()")),
        sa.Column("ordering_key", sa.Text),
        sa.Column("subject", sa.Text),
        _created_at(),
        sa.Column("rejected_at", sa.DateTime(timezone=True)),
        sa.Column("error", sa.Text),
        sa.Index(conv("relay_outbox_rejected"), "ordering_key", postgresql_where=is_rejected, sqlite_where=is_rejected),
    )


def inbox_table(metadata: sa.MetaData) -> sa.Table:
    """Add `relay_inbox` to the metadata unless it is there, and return the table."""
    return _table("relay_inbox", metadata, sa.Column("id", sa.Text), _created_at())


@sa.event.listens_for(sa.Table, "after_create")
def _close_new_table(table: sa.Table, connection: sa.Connection, **_: object) -> None:
    """Close a new outbox or inbox to web roles. This listens to the class, because Alembic builds its own `Table`."""
    if table.fullname in ("relay_outbox", "relay_inbox") and connection.dialect.name == "postgresql":
        connection.execute(sa.text(close_statement(table.name)))


def _created_at() -> sa.Column[datetime]:
    return sa.Column("created_at", sa.DateTime(timezone=True), nullable=False, server_default=sa.func.now())


def _table(name: str, metadata: sa.MetaData, *items: SchemaItem) -> sa.Table:
    if name in metadata.tables:
        return metadata.tables[name]
    primary_key = sa.PrimaryKeyConstraint("id", name=conv(f"{name}_pkey"))
    return sa.Table(name, metadata, *items, primary_key, schema=sa.BLANK_SCHEMA)
