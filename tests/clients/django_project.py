"""A Django project in one file. It migrates the database in its argument, and then runs its own tests."""

import json
import sys
import unittest

import django
from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.db import connection, transaction
from django.test import TransactionTestCase

from relay_client import inbox, outbox


def count_events():
    return apps.get_model("relay_client.OutboxEvent").objects.count()


class Application(TransactionTestCase):
    def test_rows_do_not_leak(self):
        with transaction.atomic():
            outbox.enqueue(connection, "a", {}, schema="a/v1")
            assert inbox.claim(connection, "a")
        assert count_events() == 1

    test_rows_do_not_leak_again = test_rows_do_not_leak

    def test_a_claim_outside_atomic_raises(self):
        with self.assertRaisesRegex(RuntimeError, "transaction"):  # noqa: PT027 - Django runs this test
            inbox.claim(connection, "a")
        with transaction.atomic():
            assert inbox.claim(connection, "a")


if __name__ == "__main__":
    settings.configure(INSTALLED_APPS=["relay_client.django"], **json.loads(sys.argv[1]))
    django.setup()
    call_command("migrate", run_syncdb=True, verbosity=0)
    call_command("makemigrations", check=True, dry_run=True, verbosity=0)
    sys.stdout.write(str(count_events()))
    call_command("flush", interactive=False)
    unittest.main(argv=sys.argv[:1], warnings="error")
