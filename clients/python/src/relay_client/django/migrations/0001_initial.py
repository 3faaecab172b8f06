"""Create the tables, or adopt existing ones with their rows."""

from typing import Any

from django.db import migrations, models
from django.utils import timezone

from relay_client import inbox, outbox


def create_tables(_apps: object, schema_editor: Any) -> None:
    if schema_editor.connection.vendor in ("postgresql", "sqlite"):  # A project may have other databases too.
        outbox.create_table(schema_editor.connection)
        inbox.create_table(schema_editor.connection)


class Migration(migrations.Migration):
    """The first migration. Reversing it keeps the tables, which may hold unsent events."""

    initial = True
    operations = (
        migrations.SeparateDatabaseAndState(
            database_operations=[migrations.RunPython(create_tables, migrations.RunPython.noop)],
            state_operations=[
                migrations.CreateModel(
                    "OutboxEvent",
                    [
                        ("id", models.BigAutoField(primary_key=True, serialize=False)),
                        ("type", models.TextField()),
                        ("payload", models.BinaryField()),
                        ("tenant", models.TextField(null=True)),
                        ("idempotency_key", models.TextField()),
                        ("ordering_key", models.TextField(null=True)),
                        ("subject", models.TextField(null=True)),
                        ("created_at", models.DateTimeField(default=timezone.now)),
                        ("rejected_at", models.DateTimeField(null=True)),
                        ("error", models.TextField(null=True)),
                    ],
                    options={"db_table": "relay_outbox"},
                ),
                migrations.CreateModel(
                    "InboxClaim",
                    [
                        ("id", models.TextField(primary_key=True, serialize=False)),
                        ("created_at", models.DateTimeField(default=timezone.now)),
                    ],
                    options={"db_table": "relay_inbox"},
                ),
            ],
        ),
    )
