"""Route requests to the fake chat services and to their control routes. Tokens in recorded paths are masked."""

import re
import textwrap
from collections.abc import Callable, Iterable, Mapping

from relay.extras.testkit.chat import discord, slack, telegram
from relay.extras.testkit.chat.fake import control
from relay.extras.testkit.modes import PlainResponse, problem


def _wrap(errors: Iterable[str]) -> str:
    return textwrap.indent(textwrap.fill(", ".join(errors), 80), " " * 35)


USAGE = f"""\
  POST /bot<token>/sendMessage     fake Telegram Bot API (set RELAY_TELEGRAM_URL to this server's URL)
  POST /api/v10/webhooks/<id>/<token>
                                   fake Discord webhooks (set RELAY_DISCORD_URL to this server's URL plus /api)
  POST /services/<team>/<id>/<token>
                                   fake Slack incoming webhooks (set RELAY_SLACK_URL to this server's URL)
  GET /telegram[/CHAT], GET /discord[/WEBHOOK], GET /slack[/WEBHOOK]
                                   list the posted messages; a Slack WEBHOOK is the ID that starts with B
  POST /telegram/CHAT?error=NAME&times=1&retry_after=1&header=0&migrate_to=NUMBER
                                   return that error, always or the given number of times; NAME is one of
{_wrap(telegram.ERRORS)}
  POST /discord/WEBHOOK?error=NAME&times=1&retry_after=0.5&header=0
                                   likewise; NAME is one of
{_wrap(discord.ERRORS)}
  POST /slack/WEBHOOK?error=NAME&times=1&retry_after=1
                                   likewise; NAME is one of
{_wrap(slack.ERRORS)}
  POST /discord/WEBHOOK?limit=5&seconds=2
                                   return 429 above this rate (0 for no limit); also works for Telegram and Slack,
                                   and as /discord/{discord.GLOBAL} for all Discord webhooks together
  DELETE /telegram[/CHAT], DELETE /discord[/WEBHOOK], DELETE /slack[/WEBHOOK]
                                   reset messages, errors and limits
"""

# The start of a Telegram, Discord or Slack path, which is captured, and the token that follows it.
_TOKEN = re.compile(r"(^/bot|/webhooks/[^/]+/|^/services/[^/]+/[^/]+/)[^/]+")


def redact_path(path: str) -> str:
    """Replace any token in the path with asterisks."""
    return _TOKEN.sub(r"\1***", path)


class ChatRouter:
    """Routes requests to the fake chat APIs. `clock` returns Unix seconds."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._services = {
            "telegram": telegram.make_service(),
            "discord": discord.make_service(),
            "slack": slack.make_service(),
        }

    def clear(self) -> None:
        for service in self._services.values():
            service.reset(None)

    def handle_control(
        self, method: str, segments: tuple[str, ...], options: Mapping[str, str]
    ) -> PlainResponse | None:
        """Handle a control request, or return None for any other path. May raise `InvalidOption`."""
        if not 1 <= len(segments) <= 2 or segments[0] not in self._services:
            return None
        service = self._services[segments[0]]
        chat_id = segments[1] if len(segments) == 2 else None
        response = control(service, method, chat_id, options)
        return response or problem(405, "method_not_allowed", "Allowed methods: GET, POST, DELETE.")

    def handle_message(
        self, method: str, segments: tuple[str, ...], options: Mapping[str, str], body: bytes
    ) -> PlainResponse | None:
        """Handle a request to a chat API, or return None for any other path."""
        discord_call, slack_webhook = discord.parse_call(segments, options), slack.parse_webhook_path(segments)
        if discord_call is None and slack_webhook is None and not segments[0].startswith("bot"):
            return None
        if method != "POST":
            return problem(405, "method_not_allowed", "Allowed methods: POST.")
        if discord_call is not None:
            return discord.respond(self._services["discord"], discord_call, body=body, now=self._clock())
        if slack_webhook is not None:
            return slack.respond(self._services["slack"], *slack_webhook, body=body, now=self._clock())
        return telegram.respond(self._services["telegram"], segments, body, self._clock())
