"""Sample queue endpoints and their credentials, and steps that offer them to customers."""

from relay.transports.login import LOGIN
from tests.services.endpoints.editing import destination
from tests.support.credentials import bearer

USER = {"username": "relay", "password": "hunter"}
BROKER = {"url": "kafkas://broker.example.com:9093/events", "login": USER}
KEY = {"access_key_id": "AKIDEXAMPLE", "secret_access_key": "hunter"}
QUEUE = {"url": "sqs://eu-west-1/123456789012/orders", "aws": KEY}
FORMS_WITH_A_SECRET_IN_A_URL = (
    {"url": "amqps://relay:hunter/#?@2@broker.example.com/?exchange=events"},
    {"url": "sqs://AKIDEXAMPLE:a/hunter@eu-west-1/123456789012/orders"},
    {"url": QUEUE["url"], "aws_endpoint_url": "https://AKIDEXAMPLE:a/hunter@queue.example.com"},
    {"url": QUEUE["url"], "aws_endpoint_url": "https://AKIDEXAMPLE:hunter/a@queue.example.com"},
    {"url": QUEUE["url"], "aws_endpoint_url": "https://queue.example.com?key=hunter"},
)


def rejected(reply):
    """Return the fields of a 422, or its reason for refusing a URL."""
    assert reply.status == 422, reply
    assert "hunter" not in str(reply.json())
    return reply.json().get("reason") or " ".join(each["pointer"] for each in reply.json()["errors"])


async def password(harness, endpoint):
    return LOGIN.read((await destination(harness, endpoint)).credentials).password.expose()


async def use_customer_key(harness, organization):
    key = await harness.credentials.key("admin", tenant=organization.customers["ada"])
    harness.default_headers[:] = [bearer(key.secret)]


async def offer(organization, *transports):
    organization.act_in()
    body = {"portal": {"transports": transports}}
    return await organization.harness.send("PATCH", f"/v1/tenants/{organization.id}", body)
