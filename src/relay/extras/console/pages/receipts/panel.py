"""Show an event in a side panel, beside a list.

A page that has the panel passes the result of `load_panel` as `panel` and includes `receipts/panel.html`.
`GET /console/receipts/{id}/panel?back=URL` returns the same markup.
"""

from uuid import UUID

from relay.extras.console.pages.receipts.loader import Selection, load_snapshot
from relay.extras.console.pages.receipts.view import EventView, event_view
from relay.extras.console.requests import PageVisit, if_found
from relay.services.owners import client_in_owner
from relay.services.parsing import not_found

IN_PANEL = Selection(has_swimlanes=False)


async def load_panel(visit: PageVisit, receipt_id: UUID, back: str) -> EventView:
    """Load an event of the tenant or of one of its customers. Raise `ProblemError` (`not_found`) if there is none.

    After an action, the user returns to `back`: the list's URL, with its `tenant` parameter if it has one.

    The result is the same view of the event as on its own page.
    """
    snapshot = await if_found(load_snapshot(visit.client, receipt_id, IN_PANEL))
    if snapshot is None:
        owner = await client_in_owner(visit.client, receipt_id)  # A client that acts as the event's customer.
        if owner is None:
            raise not_found("receipt")
        visit = await visit.in_tenant(owner.caller.tenant)
        snapshot = await load_snapshot(owner, receipt_id, IN_PANEL)
    return event_view(visit, snapshot, IN_PANEL, back)
