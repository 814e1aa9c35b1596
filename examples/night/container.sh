#!/bin/sh
# A sample CONTAINER. IMAGE must have agentq and the agent. Add an -e for the agent's own credentials.
set -eu
scripts=$(dirname "$1")
# For a variable that is not set here, -e would remove the image's own value.
passed=
for name in AGENTQ_TOKEN NIGHT_PUBLISH_TEXT GIT_AUTHOR_NAME GIT_AUTHOR_EMAIL GIT_COMMITTER_NAME GIT_COMMITTER_EMAIL; do
  [ -z "$(printenv $name)" ] || passed="$passed -e $name"
done
# With --init, the SIGTERM that docker passes on ends the container.
exec docker run --rm --init -i --user "$(id -u):$(id -g)" -e HOME=/tmp \
  -e ORIGIN -e AGENT -e AGENTQ_MESSAGE_ID $passed \
  -v "$scripts:$scripts:ro" -v "$PWD:$PWD" -w "$PWD" --entrypoint "$1" "$IMAGE"
