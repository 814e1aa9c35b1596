#!/bin/sh
# Works through the job queue "night", repairs what is refused, and exits 0 if every job has landed.
# See docs/guides/night-shift.md for ORIGIN, AGENT, CONTAINER and NIGHT_SECONDS.
set -u
: "$ORIGIN" "$AGENT" "$CONTAINER"
scripts=$(cd "$(dirname "$0")" && pwd)
deadline=$(($(date +%s) + ${NIGHT_SECONDS:-28800}))
command -v timeout >/dev/null || { echo "night.sh needs timeout, from GNU coreutils." >&2; exit 2; }

# Runs a command in a directory until the deadline. It runs in the background, so that a trap can stop it.
step() {
  left=$((deadline - $(date +%s)))
  [ $left -gt 0 ] || return 124
  (cd "$1" && shift && exec timeout -k 30 $left "$@") &
  wait $!
}

mkdir -p jobs logs
agentq queue messages night >>enqueued.jsonl || exit 2
[ -d repairs ] || step . agentq clone "$ORIGIN" repairs || exit 2

agentq land --watch --remote "$ORIGIN" >>logs/lander.log 2>&1 &
lander=$!
trap 'deadline=0; kill $! 2>/dev/null' INT TERM HUP

step jobs agentq queue work night --until-empty --concurrency 4 --max-failures 8 \
  --fail-status 65 --pause-status 75 --job-timeout "${AGENTQ_JOB_TIMEOUT:-3600}" \
  --log-dir ../logs -- "$CONTAINER" "$scripts/job.sh"

mkdir -p repairs/.git/jobs
find jobs -maxdepth 1 -type f -exec cp {} repairs/.git/jobs \;
echo $deadline >repairs/.git/deadline
# A repair container that is killed exits with more than 128, and the next one continues its task.
until step repairs "$CONTAINER" "$scripts/repair.sh"; [ $? -le 128 ]; do sleep 1; done
# If the repairs ended with an error, tickets may still be queued.
step . agentq land --remote "$ORIGIN" >>logs/lander.log 2>&1

kill $lander
wait
[ "$(date +%s)" -lt $deadline ] || echo "The night ended before its work was done."
exec timeout 300 "$scripts/summary.sh"
