#!/bin/sh
# Usage: land.sh KEY MESSAGE
key=$1
stop() { printf '%s: %s\n' "$key" "$1"; exit 1; }

answer=$(agentq submit --key "$key" -m "$2" --verify-cmd 'npm ci && npm test' --background --json) ||
  stop "$(printf %s "$answer" | jq -r '.error.code // .reason')"

while sleep 2; do
  state=$(agentq status --key "$key" --json | jq -r .state)
  case $state in
    landed) echo "$key: landed"; exit 0 ;;
    empty | cancelled | reverted) stop "$state" ;;
  esac
  problem=$(agentq status --json | jq -r --arg key "$key" \
    '.problems[] | select(.key == $key or .number == null) | "\(.message). Next: \(.command)"')
  [ -z "$problem" ] || stop "$problem"
done
