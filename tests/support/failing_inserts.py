"""Make the database reject attempts, as a violated constraint or a third-party trigger would."""

from relay.store.db.database import Database

_FUNCTION = """
create or replace function refuse_record() returns trigger language plpgsql as $$
begin
    raise exception 'refused by a test' using errcode = tg_argv[0];
end $$
"""
UNIQUE_VIOLATION, DISK_FULL, READ_ONLY, RAISED = "23505", "53100", "25006", "P0001"


async def reject_attempt_inserts(database: Database, *, code: str = UNIQUE_VIOLATION, where: str = "true") -> None:
    """Fail with this SQLSTATE on every stored attempt that matches `where`.

    The condition can use `new.delivery_id` and `new.error_class`.
    """
    in_delivery = where.replace("new.delivery_id", "new.id").replace("new.error_class", "null")
    async with database.transaction() as connection:
        await connection.execute(_FUNCTION)
        await connection.execute(
            f"create trigger refuse_record before insert on delivery_attempts for each row when ({where})"
            f" execute function refuse_record('{code}');"
            "create trigger refuse_record before update of success_at on deliveries for each row"
            f" when ({in_delivery}) execute function refuse_record('{code}')"
        )


async def allow_attempt_inserts(database: Database) -> None:
    """Undo `reject_attempt_inserts`."""
    async with database.connection() as connection:
        await connection.execute("drop function refuse_record cascade")
