#!/bin/bash
# The functions that `restore` and `rehearse` share, in addition to those of `install`.
callers_directory=$PWD
# shellcheck source=ops/server/install
. "$(dirname "${BASH_SOURCE[0]}")/install"
trap 'fail "Interrupted. You can repeat the command." 130' INT

# Print the absolute path of a file that the caller named.
given_file() {
  local path=$1
  [[ $path == /* ]] || path=$callers_directory/$path
  [[ -f $path && ! -L $path ]] || fail "'$1' is not a regular file. Give the path of one, and not of a link." 2
  echo "$path"
}

# Let the service's user read the backup in $scratch.
share_backup() {
  chown root:relay "$scratch" "$scratch/relay.dump"
  chmod 0640 "$scratch/relay.dump"
  chmod 0710 "$scratch"
}

# Run a program on another data directory, as the service's user but without its settings or a network. The program
# and its database end when this script does, even if it is killed: isolated DIRECTORY PROGRAM...
isolated() {
  local programs
  programs=$(setting RELAY_POSTGRES_BIN)
  # A change of user cancels --kill-child, so the namespace's first process must stay root. That is `timeout`.
  setpriv --pdeathsig KILL unshare --net --ipc --pid --mount-proc --kill-child timeout --foreground 2d \
    setpriv --reuid relay --regid relay --init-groups --no-new-privs setsid \
    env -i -C / PATH="$PATH" LC_ALL=C.UTF-8 RELAY_DATA_DIR="$1" RELAY_POSTGRES_BIN="$programs" "${@:2}" < /dev/null 9>&- \
    2> >(sed -u '/this creates a new database/d; /Starting Relay on this database/d' >&2) # Advice for a manual restore
}
