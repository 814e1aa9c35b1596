#!/bin/sh
# Usage: new-id.sh KEYS COMMAND...
# Runs COMMAND, unless the job's id is in the file KEYS, which lists the keys that had a task when the night began.
# job.sh would take that task for this job's, and the summary would report it as landed.
set -eu
# After the first attempt, the task may be this job's own, from a host that died.
if [ "$AGENTQ_ATTEMPT" = 1 ] && grep -qxF -- "$AGENTQ_MESSAGE_ID" "$1"; then
  echo "Another job has used the id $AGENTQ_MESSAGE_ID before this night, so the agent did not run."
  echo "Enqueue the job with a new id, such as $AGENTQ_MESSAGE_ID-$(date +%F)."
  exit 65
fi
shift
exec "$@"
