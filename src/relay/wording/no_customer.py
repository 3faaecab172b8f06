"""Explain that an organization sent an event to itself, which usually means that the sender omitted the customer."""

CAUSE = "The event named no customer, so only the organization's own endpoints could receive it."

ADVICE = (
    "Resending cannot reach a customer. "
    "Publish again, and name the customer with Relay-Tenant, a client's tenant option or --customer."
)
