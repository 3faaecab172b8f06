"""`relay admin ops-files`: write the monitoring, deployment and shard files to a directory."""

from pathlib import Path

import click

from relay.cli.input.options import Command, example, json_option
from relay.cli.output.streams import Streams
from relay.command_errors import CommandFailed
from relay.operations.ops import FilesDiffer, FilesMissing, write_ops_files


@click.command("ops-files", Command, epilog=example("relay admin ops-files relay-ops"))
@click.argument("directory", type=click.Path(file_okay=False, path_type=Path))
@click.option("--force", is_flag=True, help="Replace files that differ from this version's.")
@json_option
@click.pass_obj
def command(streams: Streams, directory: Path, force: bool) -> None:
    """Write the monitoring, deployment and shard files to DIRECTORY.

    The Prometheus rules go in prometheus/rules, and their runbooks in docs. The Grafana dashboard goes in
    grafana/dashboards, the units in systemd, and the Caddyfile in caddy. The Helm chart goes in helm/relay, the
    Kustomize base in kubernetes, and the scripts that move a tenant in shards. Missing directories are created.
    """
    try:
        paths = write_ops_files(directory, overwrite=force)
    except FilesDiffer as error:
        raise CommandFailed(
            f"These files differ from this version's, so nothing was written: {error}. Use --force to replace them."
        ) from error
    except FilesMissing as error:
        raise CommandFailed(str(error)) from error
    except OSError as error:
        raise CommandFailed(
            f"Cannot write {error.filename or directory}: {error.strerror}. Choose another directory."
        ) from error
    streams.mark_done("the files were written")
    names = [str(path) for path in paths]
    streams.result({"files": names}, "\n".join(names))
