#!/bin/sh
# Works through the job queues "night-urgent" and "night", repairs what is refused, and exits 0 if every job has landed.
# See docs/guides/night-shift.md for ORIGIN, AGENT, CONTAINER and the variables that start with NIGHT_.
set -u
: "$ORIGIN" "$AGENT" "$CONTAINER"
scripts=$(cd "$(dirname "$0")" && pwd)
deadline=$(($(date +%s) + ${NIGHT_SECONDS:-28800}))
command -v timeout >/dev/null || { echo "night.sh needs timeout, from GNU coreutils." >&2; exit 2; }
# If the user limits the agents, jobs and repairs share that many slots.
limit=${AGENTQ_CONCURRENCY:-}
[ -z "$limit" ] || command -v flock >/dev/null || { echo "With AGENTQ_CONCURRENCY, night.sh needs flock." >&2; exit 2; }

# Starts a command in a directory, to run until the deadline. It runs in the background, so that a trap can stop it.
start() {
  left=$((deadline - $(date +%s)))
  ([ $left -gt 0 ] || exit 124; cd "$1" && shift && exec timeout -k 30 $left "$@") &
}

step() { start "$@"; wait $!; }

repair() {
  find jobs -maxdepth 1 -type f -exec cp {} repairs/.git/jobs \;
  # A repair container that is killed exits with more than 128, and the next one continues its task.
  until step repairs "$scripts/slot.sh" ../slots "$limit" "$CONTAINER" "$scripts/repair.sh"; [ $? -le 128 ]; do
    sleep 1
  done
}

mkdir -p jobs logs
agentq queue messages night >>enqueued.jsonl || exit 2
agentq queue create night-urgent >/dev/null || exit 2
agentq queue messages night-urgent >>enqueued.jsonl || exit 2
if [ ! -d repairs ]; then
  step . agentq clone "$ORIGIN" repairs || exit 2
  (cd repairs && "$scripts/check-settings.sh") || { rm -rf repairs; exit 2; }
fi
# An unfinished night keeps its list, because the tasks since then are its own.
if [ ! -f earlier-keys ]; then
  tasks=$(timeout 300 agentq log --tasks -n 1000000 --remote "$ORIGIN") || exit 2
  printf '%s\n' "$tasks" | cut -f 4 >earlier-keys
fi
mkdir -p repairs/.git/jobs
echo $deadline >repairs/.git/deadline

agentq land --watch --remote "$ORIGIN" >>logs/lander.log 2>&1 &
lander=$!
worker=
trap 'deadline=0; kill $! $worker 2>/dev/null' INT TERM HUP

start jobs agentq queue work night-urgent,night --until-empty --concurrency "${limit:-4}" --max-failures 8 \
  --fail-status 65 --pause-status 75 --job-timeout "${AGENTQ_JOB_TIMEOUT:-3600}" \
  --log-dir ../logs -- "$scripts/new-id.sh" ../earlier-keys "$scripts/after.sh" \
  "$scripts/slot.sh" ../slots "$limit" "$CONTAINER" "$scripts/job.sh"
worker=$!

# Repairs run beside the jobs, because a job may wait for a refused task.
touch repairs/.git/jobs-running
waited=0
while kill -0 $worker 2>/dev/null; do
  sleep 1
  waited=$((waited + 1))
  [ $waited -lt "${NIGHT_POLL_SECONDS:-120}" ] || { repair; waited=0; }
done
worker=
rm repairs/.git/jobs-running
repair
# If the repairs ended with an error, tickets may still be queued.
step . agentq land --remote "$ORIGIN" >>logs/lander.log 2>&1

kill $lander
wait
[ -n "$(agentq queue messages night; agentq queue messages night-urgent)" ] || rm earlier-keys
[ "$(date +%s)" -lt $deadline ] || echo "The night ended before its work was done."
exec timeout 300 "$scripts/summary.sh"
