"""A Django and Celery application whose client connects at import, before the workers fork."""

import os

from celery import Celery
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path

from relay_client import Relay

# Without retries, the gateway's digest check cannot hide a shared connection.
relay = Relay(os.environ["RELAY_URL"], max_retries=0)
relay.request("GET", "/v1/endpoints")

queue = Celery(broker="memory://")


@queue.task
def publish(numbers):
    for number in numbers:
        key = f"{os.getpid()}-{number}"
        accepted = relay.send("fork.sent", {"number": number, "note": "x" * (number % 700)}, idempotency_key=key)
        assert accepted.event_id == key


def view(request, start, stop):
    publish(range(start, stop))
    return HttpResponse()


urlpatterns = [path("<int:start>/<int:stop>", view)]
settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["127.0.0.1"], SECRET_KEY="test")
application = get_wsgi_application()

if __name__ == "__main__":
    for start in range(0, int(os.environ["EVENTS"]), 100):
        publish.delay(list(range(start, start + 100)))
    queue.worker_main(["worker", "--pool=prefork", "--concurrency=4", "--prefetch-multiplier=100"])
