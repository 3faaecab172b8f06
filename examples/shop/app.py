"""A shop that writes each change to an order and its event in one transaction. It never calls Relay."""

import argparse
import os
import time

import psycopg

from relay_client import outbox

NEXT_STATUS = {"created": "paid", "paid": "shipped"}


def place_order(db: psycopg.Connection, *, in_stock: bool) -> None:
    with db.transaction():
        [(order,)] = db.execute("insert into orders (status) values ('created') returning id")
        outbox.enqueue(db, "order.created", {"order": order}, ordering_key=f"order-{order}", envelope=True)
        if not in_stock:
            raise psycopg.Rollback  # The event disappears with the order.


def advance_order(db: psycopg.Connection) -> bool:
    """Move one unfinished order to its next status. Return False if there is none."""
    with db.transaction():
        # The row lock makes one order's events commit in the order in which they are enqueued.
        found = db.execute("select id, status from orders where status <> 'shipped' limit 1 for update").fetchone()
        if found is None:
            return False
        order, status = found[0], NEXT_STATUS[found[1]]
        db.execute("update orders set status = %s where id = %s", (status, order))
        outbox.enqueue(db, f"order.{status}", {"order": order}, ordering_key=f"order-{order}", envelope=True)
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--orders", type=int, default=10, help="number of orders; every fifth is out of stock")
    parser.add_argument("--interval", type=float, default=0.1, help="seconds between orders")
    args = parser.parse_args()
    with psycopg.connect(os.environ["SHOP_DATABASE_URL"], autocommit=True) as db:
        db.execute("create table if not exists orders (id bigserial primary key, status text not null)")
        outbox.create_table(db)
        for number in range(1, args.orders + 1):
            place_order(db, in_stock=number % 5 != 0)
            advance_order(db)
            time.sleep(args.interval)
        while advance_order(db):
            pass


if __name__ == "__main__":
    main()
