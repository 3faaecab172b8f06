"""Examine one window (batch) of events for a search. PostgreSQL discards most, and the rest are checked here."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import IntEnum
from typing import NamedTuple
from uuid import UUID

from relay.domain import ids
from relay.domain.auth.tenants import AllTenants
from relay.domain.events.subject import InvalidSubject, subject_digest
from relay.domain.search.matching import Match, SearchText
from relay.domain.search.prefilter import prefilter
from relay.domain.search.words import INDEXED_BYTES, readable, tokens, words
from relay.domain.vendors.forms import searched_texts
from relay.store.db.database import Database
from relay.store.db.filters import ReceiptFilter
from relay.store.journal.payload_memory import turn
from relay.store.journal.withholding import find_withheld
from relay.store.receipts.listing import receipt_scan
from relay.store.search.entries import Pacer
from relay.store.search.index import IdRange, is_late, millisecond_of

_SAMPLE_EVENTS = 100
_DIRECT_SHARE = 0.5
"""If the searched tenants have this share of the events, reading the journal in order beats looking up each event."""


class SearchPass(IntEnum):
    """The passes of a search, in order. `relay.store.search.events` describes them. Cursors hold these numbers."""

    RECENT = 0
    RECEIPT = 1
    EVENT_ID = 2
    SUBJECT = 3
    WORDS = 4
    REST = 5


@dataclass(frozen=True, slots=True)
class Query:
    """A search. `receipt` is the event that the text identifies, if the text is one of Relay's IDs."""

    tenant: str | AllTenants
    text: str
    filters: ReceiptFilter
    receipt: UUID | None = None

    @property
    def caller(self) -> str:
        """The tenant or organization that is searching, or "*" for a search of all tenants."""
        if isinstance(self.tenant, str):
            return self.tenant
        return self.tenant.organization or "*"

    @property
    def subject(self) -> bytes | None:
        """The digest of the text as an event's subject, or None if the text is not a valid subject."""
        try:
            return subject_digest(self.text)
        except InvalidSubject:
            return None


class Scope(NamedTuple):
    """The tenants that a search covers. `share` is their part of the installation's recent events.

    `subject_hashes` are the values that their events would store if the search's text were the subject.
    """

    tenants: list[str]
    organization: str | None
    subject_hashes: list[bytes]
    share: float


class Candidate(NamedTuple):
    """An event that may match. `payload` is None if it is large.

    `has_subject` means that the search's text is its subject. `is_visible` is false if it was canceled for lack of a
    quorum, or its receipt is gone. `is_last` marks the event at which the window reached its size limit.
    """

    receipt_id: UUID
    event_id: str
    content_type: str
    committed_at: datetime
    size: int
    payload: bytes | None
    has_subject: bool
    is_visible: bool
    is_last: bool


class Matcher:
    """Finds the matches of one query."""

    def __init__(self, database: Database, query: Query, scope: Scope) -> None:
        self.scope = scope
        self.text = SearchText(query.text)
        # The key into the word index: an organization and one of its tenants, only an organization, or empty for all.
        self.owner = [name for name in (scope.organization, query.tenant) if isinstance(name, str)]
        self._database = database
        self._query = query
        self._prefilter = prefilter(self.text.needles)
        self._pacer = Pacer()

    @classmethod
    async def prepare(cls, database: Database, query: Query, before: UUID) -> Matcher:
        """Load the query's scope. Its `share` is estimated from the newest events below the receipt ID `before`."""
        tenant = query.tenant if isinstance(query.tenant, str) else None
        organization = None if isinstance(query.tenant, str) else query.tenant.organization
        (scope,) = await database.fetch(
            "search_scope", tenant, organization, query.subject, before, _SAMPLE_EVENTS, into=Scope
        )
        return cls(database, query, scope)

    async def candidates(
        self, filters: ReceiptFilter, within: IdRange, events: int, max_bytes: int
    ) -> tuple[list[Candidate], UUID]:
        """Examine the range's newest events. Return those that may match, and the lowest ID covered (the floor).

        The window ends after about `events` events, or when their payloads reach `max_bytes`.
        """
        receipts: Sequence[UUID] | None = None
        if self.scope.share >= _DIRECT_SHARE and filters.is_only_time:
            # Find only the window's bounds. The query below then reads the journal between them.
            ((newest, oldest, is_full),) = await self._database.fetch("search_window", *within, events)
            # The floor is rounded down to a millisecond, so that a cursor does not reveal another tenant's ID.
            floor = millisecond_of(oldest).first if is_full else None
            days = IdRange(oldest, newest).days() if newest else []
        else:
            # List the receipts that pass the filters. The query below then looks up each one.
            async with self._database.snapshot() as connection:
                scan, _ = await receipt_scan(connection, self._query.tenant, filters, within.first)
                batch_size = max_matches = events
                floor, receipts = await scan(within.end, batch_size, max_matches)
            if len(receipts) >= events:
                floor = receipts[-1]
            days = [ids.day_of(receipt) for receipt in receipts]
        floor = max(floor or within.first, within.first)  # It was None if the window reached the start of the range.
        if not days:
            return [], floor
        found = await self._database.fetch(
            "search_events",
            into=Candidate,
            receipts=receipts,
            days=days,
            first_id=floor,
            end_id=within.end,
            tenants=self.scope.tenants if receipts is None else (),
            like_patterns=self._prefilter.like_patterns,
            ascii_codes=self._prefilter.ascii_codes,
            letter_patterns=self._prefilter.letter_patterns,
            regexes=self._prefilter.regexes,
            form_regexes=self._prefilter.form_regexes,
            subject_hashes=self.scope.subject_hashes,
            receipt=self._query.receipt,
            max_bytes=max_bytes,
            small_bytes=INDEXED_BYTES,
        )
        if found and found[-1].is_last:
            floor = found[-1].receipt_id
        withheld = await find_withheld(self._database, (event.receipt_id for event in found))
        return [_only_id(event) if event.receipt_id in withheld else event for event in found], floor

    async def match(self, event: Candidate) -> tuple[SearchPass, Match] | None:
        """Return the pass that the event belongs to and why it matches, or None if it does not."""
        query_text = self._query.text
        if not event.is_visible:
            return None
        if event.receipt_id == self._query.receipt:
            return SearchPass.RECEIPT, Match("event_id", before="", text=query_text, after="")
        if event.event_id == query_text:
            return SearchPass.EVENT_ID, Match("event_id", before="", text=query_text, after="")
        if event.has_subject:
            return SearchPass.SUBJECT, Match("subject", before="", text=query_text, after="")
        if event.payload is not None:
            return await self._match_text(event, event.payload)
        # The payload is large. Wait for memory to hold it, then load it.
        async with turn(self._query.caller, event.size):
            day = ids.day_of(event.receipt_id)
            payload = await self._database.fetch_value("read_searched_payload", day, event.receipt_id)
            return None if payload is None else await self._match_text(event, payload)

    async def _match_text(self, event: Candidate, payload: bytes) -> tuple[SearchPass, Match] | None:
        """Find the text in the event's ID or payload, and choose the pass.

        The event belongs to `WORDS` if the word index is certain to find it, and otherwise to `REST`. A match is
        `whole` unless it is only part of a word.
        """
        text = self.text
        if len(payload) > INDEXED_BYTES:  # A large form takes long to decode.
            searched = await asyncio.to_thread(searched_texts, payload, event.content_type)
        else:
            searched = searched_texts(payload, event.content_type)
        found = text.find("event_id", event.event_id.encode())
        for data in searched:
            for start in range(0, len(data), INDEXED_BYTES):
                await self._pacer.pause()
                # Prefer a match of whole words. After the first piece, stop looking once there is any match.
                if found is None or (start == 0 and not found.whole):
                    in_payload = text.find("payload", data, start)
                    if found is None or (in_payload and in_payload.whole):
                        found = in_payload
        if found is None:
            return None
        indexed_words = words(tokens(readable(event.event_id, event.content_type, payload)))
        has_all_words = bool(text.words) and text.words <= indexed_words
        # `find` sets `whole` from the adjacent characters alone. Comparing words is more accurate, because it allows
        # for escapes, and for punctuation in an identifier.
        if has_all_words:
            found = found._replace(whole=True)
        elif text.words and len(payload) <= INDEXED_BYTES and b"\0" not in payload:  # The payload is short text.
            id_and_payload = b"%b %b" % (event.event_id.encode(), searched[-1])
            found = found._replace(whole=text.has_folded_words(id_and_payload))
        # An event that committed late may be missing from the index.
        is_in_index = has_all_words and not is_late(event.receipt_id, event.committed_at)
        return (SearchPass.WORDS if is_in_index else SearchPass.REST), found


def _only_id(event: Candidate) -> Candidate:
    """Return a candidate that only its ID can match."""
    return event._replace(payload=b"", size=0, has_subject=False)
