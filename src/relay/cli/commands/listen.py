"""`relay listen`: forward events to a receiver that has no public URL, and show its responses."""

from __future__ import annotations

import os
import queue
import threading
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from functools import partial
from typing import Any

import click
import httpx

from relay.api_client import ApiClient, ApiError, connect, is_loopback_url, tls_verification
from relay.cli.api.field_errors import errors_as_options
from relay.cli.api.forwarding import (
    PATH,
    Forwarder,
    Response,
    despite_outages,
    follow,
    listeners_endpoint_id,
    receipts_since,
    stored_event,
)
from relay.cli.input.endpoint_options import secret_option
from relay.cli.input.files import read_secret
from relay.cli.input.keyboard import Keyboard, keyboard
from relay.cli.input.listing import TIME_FORMATS, TIMESTAMP
from relay.cli.input.options import example, json_option
from relay.cli.input.settings import read_settings
from relay.cli.output.escaping import printable
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed
from relay.domain.auth.secret import Secret
from relay.domain.egress.masking import mask_url
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import SECRET_ENTROPY_BYTES, InvalidSecret, check_secret, new_secret, public_key

KEY_POLL_SECONDS = 0.1
MAX_BODY_LINES = 40

Event = Mapping[str, Any]
Secrets = dict[SignatureProfile, Secret]


def _check_url(_: click.Context, __: click.Parameter, text: str) -> str:
    try:
        url = httpx.URL(text if "://" in text else f"http://{text}")
    except (httpx.InvalidURL, UnicodeError) as error:
        raise click.BadParameter(str(error)) from None
    if url.scheme not in ("http", "https") or not url.raw_host or not 0 < (url.port or 1) < 65_536:
        raise click.BadParameter("Use an HTTP URL such as http://localhost:3000/hooks.")
    return str(url)


@click.command(
    "listen",
    epilog=example(
        "relay listen --forward-to http://localhost:3000/hooks --type 'invoice.*'",
        "relay listen --forward-to http://localhost:3000/hooks --since 2h",
    ),
)
@click.option("--forward-to", "url", required=True, metavar="URL", callback=_check_url, help="Your receiver's URL.")
@click.option(
    "--type", "types", multiple=True, default=["*"], metavar="PATTERN", help="Event type or pattern. Repeatable."
)
@click.option("--since", type=TIMESTAMP, help=f"First send the events stored since {TIME_FORMATS}.")
@click.option("--receipt", "receipts", multiple=True, metavar="ID", help="Send only this stored event. Repeatable.")
@click.option(
    "--signature",
    type=click.Choice([each.value for each in SignatureProfile]),
    help="Sign in this format only. By default, each event is signed as its real deliveries are.",
)
@secret_option("File with the signing secret. By default, a new one is generated and printed.")
@json_option
@click.pass_obj
def command(
    streams: Streams,
    *,
    url: str,
    types: tuple[str, ...],
    since: str | None,
    receipts: tuple[str, ...],
    signature: str | None,
    secret_file: str | None,
) -> None:
    """Forward events to a receiver on this machine.

    Each event is signed and posted once. One line shows the result, followed by the body of a failed response. These
    requests are copies: they do not affect receipts, dead letters or alerts. On a terminal, press r to send the last
    event again. Press Ctrl-C to stop.
    """
    if receipts and (since or types != ("*",)):
        raise click.UsageError("--receipt cannot be combined with --since or --type.")
    profile = SignatureProfile(signature or SignatureProfile.RELAY)
    secret = _signing_secret(profile, secret_file, streams)
    with (
        connect(read_settings()) as relay,
        httpx.Client(trust_env=not is_loopback_url(url), verify=tls_verification(url)) as http,
    ):
        with errors_as_options({"event_types": "--type", "receipt_id": "--receipt"}):
            start = relay.call("POST", PATH, body={"event_types": types})
            chosen = [stored_event(relay, each) for each in receipts]
        earlier = []
        if since:
            earlier = despite_outages(partial(receipts_since, relay, types, since, start["next_after"]), streams.note)
        secrets = {profile: secret} if signature else _secrets_for_all(secret, start.get("signatures", ()))
        session = _Session(relay, Forwarder(http, url, secrets), streams, follows_tenant=not signature)
        # If the output is piped, the keys may be meant for a pager.
        terminal = keyboard(allows_background=True, interrupts=())
        with terminal if streams.is_live_terminal else nullcontext(Keyboard(None)) as keys:
            count = len(chosen or earlier)
            stored = f"{count:,} stored {'event' if count == 1 else 'events'}"
            subject = stored if receipts else f"{stored} and then new events" if since else "new events"
            _announce(streams, subject, url, secrets, shows_secret=not secret_file)
            if keys.is_active:
                streams.line("Press r to send the last event again, or Ctrl-C to stop.")
            if not receipts:
                session.send_stored(earlier)
                session.run(follow(relay, types, start["next_after"], streams.note), keys)
                return
            failures = sum(not session.send(event) for event in chosen)
            if keys.is_active:
                session.run((), keys)
            elif failures:
                raise CommandFailed(f"The receiver did not accept {failures:,} of {stored}.")


def _signing_secret(profile: SignatureProfile, file: str | None, streams: Streams) -> Secret:
    if not file:
        return new_secret(os.urandom(SECRET_ENTROPY_BYTES), ed25519=profile is SignatureProfile.ED25519)
    try:
        return check_secret(profile, read_secret(file, streams))
    except InvalidSecret as error:
        raise click.UsageError(f"--secret-file: {error}") from None


def _secrets_for_all(secret: Secret, in_use: Sequence[str]) -> Secrets:
    """Return the secret for each profile that accepts it, `relay` first. Add an Ed25519 key if one is needed."""
    secrets = {SignatureProfile.RELAY: secret}
    for profile in SignatureProfile:
        with suppress(InvalidSecret):  # `_Session.send` reports the profile when an event needs it.
            secrets[profile] = check_secret(profile, secret.expose())
    if SignatureProfile.ED25519 in in_use:
        secrets.setdefault(SignatureProfile.ED25519, new_secret(os.urandom(SECRET_ENTROPY_BYTES), ed25519=True))
    return secrets


def _announce(streams: Streams, subject: str, url: str, secrets: Secrets, *, shows_secret: bool) -> None:
    """Print the first line, with the secret or public key that the receiver needs."""
    status = {"status": "listening", "forward_to": mask_url(url), "secret": None}
    text = f"Forwarding {subject} to {mask_url(url)}."
    first = next(iter(secrets))
    if shows_secret and not public_key(first, secrets[first]):
        status["secret"] = secrets[first].expose()
        text += f" The signing secret is {status['secret']}"
    profile = SignatureProfile.ED25519 if SignatureProfile.ED25519 in secrets else first
    if public := public_key(profile, secrets[profile]):
        endpoint_id = listeners_endpoint_id(profile)
        text += "\n" if status["secret"] else " "
        text += f"The endpoint ID is {endpoint_id}, and the public key is {public}"
        status |= {"public_key": public, "signed_endpoint_id": endpoint_id}
        if profile is first:
            status["secret"] = public
    streams.status(status, text)


class _Session:
    """Sends events one at a time, prints the results, and remembers the last event."""

    def __init__(self, relay: ApiClient, forwarder: Forwarder, streams: Streams, *, follows_tenant: bool) -> None:
        self._relay = relay
        self._forwarder = forwarder
        self._streams = streams
        self._follows_tenant = follows_tenant
        self._reported_profiles: set[str] = set()
        self._last_receipt: str | None = None

    def run(self, events: Iterable[Event], keys: Keyboard) -> None:
        """Send events as they arrive, and the last one again whenever r is pressed. This never returns."""
        for event in _with_pauses(events):
            if event is not None:
                self.send(event)
            if b"r" in keys.pressed().lower():
                self._repeat()

    def send_stored(self, receipts: Iterable[str]) -> None:
        """Send stored events, and report those that have been erased or pruned."""
        for receipt_id in receipts:
            try:
                self.send(despite_outages(partial(stored_event, self._relay, receipt_id), self._streams.note))
            except ApiError as error:
                if error.problem is None or error.problem["code"] not in ("payload_erased", "not_found"):
                    raise
                self._streams.note(str(error))

    def send(self, event: Event) -> bool:
        """Post an event, print the result, and return whether the receiver accepted it."""
        self._last_receipt = event["receipt_id"]
        profile = self._forwarder.profile_for(event)
        wanted = event.get("signature", profile)
        if self._follows_tenant and wanted != profile and wanted not in self._reported_profiles:
            self._reported_profiles.add(wanted)
            self._streams.note(
                f"Real deliveries use the signature profile {wanted}, but this run has no valid secret for it. "
                f"Sending only Relay-Signature. To change that, restart with --signature {wanted}."
            )
        started, response, error = time.monotonic(), None, None
        try:
            response = self._forwarder.post(event)
        except httpx.HTTPError as failure:
            error = str(failure) or type(failure).__name__
        duration_ms = round((time.monotonic() - started) * 1000)
        status, body, is_truncated = response or (None, None, False)
        record = {name: event[name] for name in ("receipt_id", "event_id", "type")}
        record |= {"status": status, "error": error, "duration_ms": duration_ms, "signature": profile}
        record |= {"response_body": body, "response_truncated": is_truncated}
        cells = (time.strftime("%H:%M:%S"), event["type"], event["receipt_id"], error or status, f"{duration_ms} ms")
        lines = ["  ".join(map(str, cells)), *(_body_lines(response) if response else ())]
        self._streams.status(record, "\n".join(map(printable, lines)))
        return status is not None and httpx.codes.is_success(status)

    def _repeat(self) -> None:
        if self._last_receipt is None:
            self._streams.note("There is no event to send again yet.")
            return
        try:
            # Fetch the event again, so that an erased payload is not sent.
            self.send(stored_event(self._relay, self._last_receipt))
        except CommandFailed as error:
            self._streams.note(str(error))


def _body_lines(response: Response) -> list[str]:
    """Indent a failed response's body, so that it cannot pass for an event's line."""
    lines = [line.expandtabs(4) for line in (response.body or "").rstrip().splitlines()]
    is_truncated = response.is_truncated or len(lines) > MAX_BODY_LINES
    return [f"    {line}" for line in lines[:MAX_BODY_LINES] + ["[truncated]"] * is_truncated]


def _with_pauses(events: Iterable[Event]) -> Iterator[Event | None]:
    """Yield events from a thread that waits for them, and None after each `KEY_POLL_SECONDS` without one."""
    fetched: queue.Queue[Event | Exception] = queue.Queue(maxsize=1)

    def fetch() -> None:
        try:
            for event in events:
                fetched.put(event)
        except Exception as error:  # noqa: BLE001 - the main thread raises it
            fetched.put(error)

    threading.Thread(target=fetch, name="listen", daemon=True).start()
    while True:
        try:
            item = fetched.get(timeout=KEY_POLL_SECONDS)
        except queue.Empty:
            item = None
        if isinstance(item, Exception):
            raise item
        yield item
