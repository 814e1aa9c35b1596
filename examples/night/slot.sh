#!/bin/sh
# Usage: slot.sh DIRECTORY COUNT COMMAND...
# Runs COMMAND with a lock on one of COUNT files in DIRECTORY, or exits 75 if all are locked. An empty COUNT is no limit.
# The lock is on descriptor 9, so it ends with COMMAND, even after a kill.
set -eu
directory=$1 count=$2
shift 2
[ -n "$count" ] || exec "$@"
mkdir -p "$directory"
for slot in $(seq "$count"); do
  exec 9>"$directory/$slot"
  if flock -n 9; then exec "$@"; fi
done
echo "This host is running $count agents already."
exit 75
