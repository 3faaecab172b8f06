"""Route requests to the fake chat services and to their control routes. Tokens in recorded paths are masked."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping

from relay.tools.testkit.chat import discord, telegram
from relay.tools.testkit.chat.fake import control
from relay.tools.testkit.modes import PlainResponse, problem

USAGE = f"""\
  POST /bot<token>/sendMessage     fake Telegram Bot API (set RELAY_TELEGRAM_URL to this server's URL)
  POST /api/webhooks/<id>/<token>  fake Discord webhooks (set RELAY_DISCORD_URL to this server's URL plus /api)
  GET /telegram[/CHAT], GET /discord[/WEBHOOK]
                                   list the posted messages
  POST /telegram/CHAT?error=NAME&times=1&retry_after=1&header=0&migrate_to=NUMBER
                                   return that error, always or the given number of times; NAME is one of
                                   {", ".join(list(telegram.ERRORS)[:6])},
                                   {", ".join(list(telegram.ERRORS)[6:])}
  POST /discord/WEBHOOK?error=NAME&times=1&retry_after=0.5&header=0
                                   likewise; NAME is one of
                                   {", ".join(list(discord.ERRORS)[:5])},
                                   {", ".join(list(discord.ERRORS)[5:])}
  POST /discord/WEBHOOK?limit=5&seconds=2
                                   return 429 above this rate (0 for no limit); also works for /telegram/CHAT
  DELETE /telegram[/CHAT], DELETE /discord[/WEBHOOK]
                                   reset messages, errors and limits
"""

_TOKEN = re.compile(r"(?<=^/bot)[^/]+|(?<=/webhooks/)([^/]+)/[^/]+")


def redact_path(path: str) -> str:
    """Replace any token in the path with asterisks."""
    return _TOKEN.sub(lambda found: "***" if found[1] is None else f"{found[1]}/***", path)


class ChatRouter:
    """Routes requests to the fake Telegram and Discord APIs. `clock` returns Unix seconds."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._telegram = telegram.make_service()
        self._discord = discord.make_service()

    def clear(self) -> None:
        self._telegram.reset(None)
        self._discord.reset(None)

    def handle_control(
        self, method: str, segments: tuple[str, ...], options: Mapping[str, str]
    ) -> PlainResponse | None:
        """Handle a control request, or return None for any other path. May raise `InvalidOption`."""
        if not 1 <= len(segments) <= 2 or segments[0] not in ("telegram", "discord"):
            return None
        service = self._telegram if segments[0] == "telegram" else self._discord
        chat_id = segments[1] if len(segments) == 2 else None
        response = control(service, method, chat_id, options)
        return response or problem(405, "method_not_allowed", "Allowed methods: GET, POST, DELETE.")

    def handle_message(
        self, method: str, segments: tuple[str, ...], options: Mapping[str, str], body: bytes
    ) -> PlainResponse | None:
        """Handle a request to a chat API, or return None for any other path."""
        webhook = discord.parse_webhook_path(segments)
        if webhook is None and not segments[0].startswith("bot"):
            return None
        if method != "POST":
            return problem(405, "method_not_allowed", "Allowed methods: POST.")
        if webhook is None:
            return telegram.respond(self._telegram, segments, body, self._clock())
        wait = options.get("wait", "").lower() in ("true", "1")
        return discord.respond(self._discord, *webhook, wait=wait, body=body, now=self._clock())
