#!/bin/sh
# Usage: after.sh COMMAND... <JOB
# Gives the job to COMMAND if the task of each of its "After: KEY" lines has landed. Until then, it enqueues the job
# again with a delay, and exits 0. It exits 65 if such a task cannot land. night.sh runs it on the host, because a
# container may not reach the backend.
set -eu
job=$(mktemp)
trap 'rm -f "$job"' EXIT
cat >"$job"
queue=${AGENTQ_QUEUE:-night}

give_up() { echo "This job comes after $key, $1."; exit 65; }

enqueue() {
  agentq queue enqueue "$queue" --id "$AGENTQ_MESSAGE_ID" --delay "${NIGHT_POLL_SECONDS:-120}" --json "$@" <"$job"
}

defer() {
  echo "$AGENTQ_MESSAGE_ID waits for $key to land."
  result=$(enqueue) && exit
  # The backend has this very text already, so accepting a finding publishes nothing new.
  finding=$(printf '%s\n' "$result" | sed -n 's/.*"accept":\["\([^"]*\)".*/\1/p')
  [ -n "$finding" ] && result=$(enqueue --accept "$finding") && exit
  printf '%s\n' "$result"
  exit 1
}

# A job whose priority is raised moves from night to night-urgent, so they are read in that order.
list_jobs() {
  case $queue in night | night-urgent) ;; *) agentq queue messages "$queue"; return ;; esac
  agentq queue messages night || return
  names=$(agentq queue ls) || return
  if printf '%s\n' "$names" | grep -qx night-urgent; then agentq queue messages night-urgent; fi
}

look_up() { task=$(agentq status --key="$key" --remote "$ORIGIN" --json); }

for key in $(LC_ALL=C sed -n 's/^After:[[:space:]]*\([A-Za-z0-9._-]\{1,\}\)[[:space:]]*$/\1/p' "$job"); do
  [ "$key" != "$AGENTQ_MESSAGE_ID" ] || give_up "which is the job itself"
  if ! look_up; then
    waiting=$(list_jobs)
    case $waiting in *"{\"id\":\"$key\""*) defer ;; esac
    # Its job may have submitted and ended since the first look.
    look_up || :
  fi
  case ${task%%\"tickets\":*} in
    *'"code":"task-unknown"'*) give_up "which has neither a task nor a waiting job" ;;
    '' | *'"schema":"agentq.error/1"'*) printf '%s\n' "$task"; exit 1 ;;
    *'"onBranch":false'*) give_up "whose change is no longer on the branch" ;;
    *'"state":"landed"'* | *'"state":"empty"'*) ;;
    *'"needs":"person"'*) give_up "whose task needs a person" ;;
    *'"state":"queued"'* | *'"needs":"'*) defer ;;
    *) give_up "whose task can no longer land" ;;
  esac
done

exec <"$job"
rm "$job"
exec "$@"
