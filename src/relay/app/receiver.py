"""The worker that runs the test webhook receiver.

It uses the real clock, so `/verify` rejects expired signatures. Registered secrets survive a restart if a secrets file
is configured.
"""

import sys
import time
from functools import partial

from relay.app.receiver_secrets import read_receiver_secrets, write_receiver_secrets
from relay.extras.testkit.app import ReceiverApp
from relay.extras.testkit.keyring import Keyring
from relay.extras.testkit.server import serve
from relay.process.context import WorkerContext
from relay.process.roles import Role
from relay.process.worker import main
from relay.settings import Settings


async def run_receiver(context: WorkerContext) -> None:
    """Serve until asked to stop, then close any connections that a simulated slow or hanging endpoint keeps open."""
    settings = context.settings
    app = ReceiverApp(clock=time.time, keyring=_keyring(settings), relay_url=settings.url, api_key=settings.api_key)
    await serve(app, context.listener, stop=context.stop, ready=context.ready)


def _keyring(settings: Settings) -> Keyring:
    configured = () if settings.testkit_secret is None else (settings.testkit_secret,)
    file = settings.testkit_secrets_file
    if file is None:
        return Keyring(*configured)
    file = file.expanduser()
    return Keyring(*configured, registered=read_receiver_secrets(file), persist=partial(write_receiver_secrets, file))


program = partial(main, Role.RECEIVER, run_receiver)

if __name__ == "__main__":
    sys.exit(program())
