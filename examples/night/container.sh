#!/bin/sh
# A sample CONTAINER. IMAGE must have agentq and the agent. Add an -e for the agent's own credentials.
set -eu
scripts=$(dirname "$1")
# With --init, the SIGTERM that docker passes on ends the container.
exec docker run --rm --init -i --user "$(id -u):$(id -g)" -e HOME=/tmp \
  -e ORIGIN -e AGENT -e AGENTQ_MESSAGE_ID -e AGENTQ_TOKEN \
  -e GIT_AUTHOR_NAME -e GIT_AUTHOR_EMAIL -e GIT_COMMITTER_NAME -e GIT_COMMITTER_EMAIL \
  -v "$scripts:$scripts:ro" -v "$PWD:$PWD" -w "$PWD" --entrypoint "$1" "$IMAGE"
