#!/bin/sh
# Runs in a container, in a clone. It hands each refused task to the agent until none is left.
# night.sh has put the jobs' texts into .git/jobs, and the night's end into .git/deadline.
prompt=$(mktemp)
pause=1

# Prints a number or a job's id from the JSON document on standard input.
field() { sed -n "s/.*\"$1\":\"\{0,1\}\([A-Za-z0-9._-]*\)[\",}].*/\1/p" | grep -vx null; }

# Sleeps, or exits if the night would be over by then.
rest() {
  [ -f .git/deadline ] && [ $(($(date +%s) + $1)) -ge "$(cat .git/deadline)" ] && exit 3
  sleep "$1"
}

repair() {
  key=$(agentq status "$1" --json | field key)
  # While this clone has a claim, --next renews it and describes the same task.
  agentq reopen --next >"$prompt" || { rest 10; return; }
  [ -f ".git/jobs/$key" ] && printf '\nThe job was:\n%s\n' "$(cat ".git/jobs/$key")" >>"$prompt"
  env ${key:+"AGENTQ_KEY=$key"} "$AGENT" <"$prompt"
  case $? in
    0) pause=1; agentq submit --no-wait || agentq reopen --abort ;;
    # Keep the claim during a usage limit, because an abort spends a take-over.
    75) rest $pause; pause=$((pause < 150 ? pause * 2 : 300)) ;;
    *) agentq reopen --abort ;;
  esac
}

while :; do
  queued=$(agentq status --json | field unacked)
  next=$(agentq reopen --next --json)
  case $? in
    0) repair "$(printf '%s\n' "$next" | field number)" ;;
    1) exit 0 ;;
    3)
      # A queued task may be refused at any moment, so wait long only if there is none.
      ms=$(printf '%s\n' "$next" | grep -F '"queued":[]' | field retryAfterMs)
      [ "$queued" = 0 ] || ms=0
      rest $((${ms:-0} / 1000 + 2))
      ;;
    *) printf '%s\n' "$next" >&2; exit 2 ;;
  esac
done
