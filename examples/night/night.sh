#!/bin/sh
# Works through the job queue "night", repairs what is refused, and exits 0 if everything has landed.
# See docs/guides/night-shift.md for ORIGIN, AGENT and CONTAINER.
set -u
scripts=$(cd "$(dirname "$0")" && pwd)
mkdir -p jobs
[ -d repairs ] || agentq clone "$ORIGIN" repairs || exit

agentq land --watch --remote "$ORIGIN" &
trap 'kill $!; wait' EXIT
trap 'exit 130' INT TERM

cd jobs || exit
agentq queue work night --until-empty --concurrency 4 --max-failures 8 \
  --log-dir ../logs --fail-on-dead-letters -- "$CONTAINER" "$scripts/job.sh"
jobs_status=$?

cd ../repairs || exit
# A repair container that is killed exits with more than 128, and the next one continues its task.
until "$CONTAINER" "$scripts/repair.sh"; [ $? -le 128 ]; do :; done
agentq wait --all && exit $jobs_status
