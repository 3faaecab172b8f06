"""Make the everyday calls with whichever version of Svix's Python SDK is on the path, and print that version.

Each call runs twice: with its required arguments, and with None for every optional one.
"""

import asyncio
import dataclasses
import inspect
import os
import sys
import time
import typing
from datetime import UTC, datetime, timedelta

import attrs
import svix

URL = os.environ["RECEIVER_URL"]
OPTIONS = svix.SvixOptions(server_url=os.environ["SVIX_SERVER_URL"], timeout=60, retry_schedule=[])
client = svix.Svix(os.environ["SVIX_AUTH_TOKEN"], OPTIONS)


def optional_fields(model):
    if dataclasses.is_dataclass(model):
        return [field.name for field in dataclasses.fields(model)]
    if attrs.has(model):
        # SDK 1.40 itself fails on None for a field whose type does not allow it, unless the field is a scalar.
        scalars = {type(None), str, bool, int}
        return [each.name for each in attrs.fields(model) if each.init and scalars & set(typing.get_args(each.type))]
    return [name for name, field in model.model_fields.items() if not field.is_required()]


def caller(*, with_nulls):
    def call(method, *ids, **fields):
        """Call a method with its body and options, whose classes the versions name differently."""
        arguments = list(ids)
        for parameter in list(inspect.signature(method).parameters.values())[len(ids) :]:
            model = parameter.annotation
            nulls = dict.fromkeys(optional_fields(model)) if with_nulls else {}
            arguments.append(model(**nulls | ({} if parameter.name == "options" else fields)))
        result = method(*arguments)
        # In SDK 1.40, the synchronous client has asynchronous methods for operational webhooks.
        return asyncio.run(result) if inspect.iscoroutine(result) else result

    return call


def either(resource, older_name, newer_name):
    return getattr(resource, newer_name, None) or getattr(resource, older_name)


def ids(listing):
    return [each.id for each in listing.data]


def event_types(call, name):
    api = client.event_type
    call(api.create, name=name, description="New")
    call(either(api, "update", "upsert"), name, description="Paid", schemas={"1": {"examples": [{"total": 1}]}})
    assert call(api.get, name).description == "Paid"
    assert [each.name for each in call(api.list).data] == [name]


def applications(call):
    api = client.application
    app = call(api.create, name="New").id
    call(either(api, "update", "upsert"), app, name="Ada", uid="ada")
    assert call(api.get_or_create, name="Other", uid="ada").id == app
    call(api.patch, app)
    assert call(api.get, app).name == "Ada"
    assert ids(call(api.list)) == [app]
    return app


def endpoints(call, api, *app):
    endpoint = call(api.create, *app, url=f"{URL}/old").id
    call(either(api, "update", "upsert"), *app, endpoint, url=URL)
    assert call(api.get, *app, endpoint).url == URL
    assert ids(call(api.list, *app)) == [endpoint]
    key = call(api.get_secret, *app, endpoint).key
    call(api.rotate_secret, *app, endpoint)
    assert call(api.get_secret, *app, endpoint).key != key
    return endpoint


def endpoint_details(call, app, endpoint, event_type):
    api, since = client.endpoint, datetime.now(UTC) - timedelta(hours=1)
    assert call(api.patch, app, endpoint).url == URL
    call(either(api, "update_headers", "set_headers"), app, endpoint, headers={"x-a": "1"})
    call(api.patch_headers, app, endpoint, headers={"x-b": "2"})
    headers = call(api.get_headers, app, endpoint).headers
    assert (headers["x-a"], headers["x-b"]) == ("1", "2")
    assert call(api.get_stats, app, endpoint).success >= 1
    call(api.recover, app, endpoint, since=since)
    call(api.replay_missing, app, endpoint, since=since)
    call(api.send_example, app, endpoint, event_type=event_type)


def messages(call, app, endpoint, event_type):
    message = call(client.message.create, app, event_type=event_type, payload={"total": 5}).id
    assert call(client.message.get, app, message).event_type == event_type
    assert ids(call(client.message.list, app)) == [message]
    api, deadline = client.message_attempt, time.monotonic() + 60
    while not (attempts := ids(call(api.list_by_msg, app, message))):
        assert time.monotonic() < deadline, "the message was not sent"
        time.sleep(0.02)
    assert ids(call(api.list_by_endpoint, app, endpoint)) == attempts
    assert ids(call(api.list_attempted_messages, app, endpoint)) == [message]
    assert ids(call(api.list_attempted_destinations, app, message)) == [endpoint]
    if svix.__version__.startswith("1.40."):
        assert ids(call(api.list, app, message)) == attempts
        assert ids(call(api.list_attempts_for_endpoint, app, message, endpoint)) == attempts
    assert call(api.get, app, message, *attempts).response_status_code == 200
    call(api.expunge_content, app, message, *attempts)
    call(api.resend, app, message, endpoint)
    call(client.message.expunge_content, app, message)


def portal_tokens(call, app):
    methods = [client.authentication.app_portal_access]
    if svix.__version__.startswith("1."):
        methods.append(client.authentication.dashboard_access)
    for method in methods:
        portal = svix.Svix(call(method, app).token, OPTIONS)
        assert call(portal.application.get, app).id == app
        call(portal.authentication.logout)


def run(call, event_type):
    event_types(call, event_type)
    app = applications(call)
    endpoint = endpoints(call, client.endpoint, app)
    messages(call, app, endpoint, event_type)
    endpoint_details(call, app, endpoint, event_type)
    portal_tokens(call, app)
    operational = getattr(client, "operational_webhook_endpoint", None) or client.operational_webhook.endpoint
    call(operational.delete, endpoints(call, operational))
    call(client.endpoint.delete, app, endpoint)
    call(client.application.delete, app)
    assert call(client.event_type.patch, event_type).description == "Paid"
    call(client.event_type.delete, event_type)


run(caller(with_nulls=False), "invoice.paid")
run(caller(with_nulls=True), "order.paid")
sys.stdout.write(svix.__version__)
