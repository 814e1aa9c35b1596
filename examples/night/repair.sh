#!/bin/sh
# Runs in a container, in a clone. It hands each refused task to the agent until none is left.
# night.sh has put the texts of this host's jobs into .git/jobs, and the night's end into .git/deadline.
# While .git/jobs-running exists, it will run this script again, so there is no need to wait for tasks.
prompt=$(mktemp)
pause=1

# Prints a number or a job's id from the JSON document on standard input.
field() { sed -n "s/.*\"$1\":\"\{0,1\}\([A-Za-z0-9._-]*\)[\",}].*/\1/p" | grep -vx null; }

# Prints the commit message from the task's document on standard input. job.sh may have quoted the job's text there.
message() {
  printf '%b\n' "$(sed 's/.*,"message":"//; s/\([^\\]\(\\\\\)*\)".*/\1/; s/\\"/"/g')" | sed 's/^> \{0,1\}//'
}

# Exits if the night will be over in this many seconds.
need_time() { [ -f .git/deadline ] && [ $(($(date +%s) + $1)) -ge "$(cat .git/deadline)" ] && exit 3; }

rest() { need_time "$1"; sleep "$1"; }

# Whether no task is queued, and nobody is repairing one. Otherwise, a refusal or a landing may come at any moment.
is_quiet() { agentq status --json | grep -F '"unacked":0,' | grep -qvF '"claimedBy":"'; }

repair() {
  task=$(agentq status "$1" --json) || { rest 10; return; }
  key=$(printf '%s\n' "$task" | field key)
  # While this clone has a claim, --next renews it and describes the same task.
  agentq reopen --next >"$prompt" || { rest 10; return; }
  text=$(cat ".git/jobs/$key" 2>/dev/null || printf '%s\n' "$task" | message)
  printf '\nThe job was:\n%s\n' "$text" >>"$prompt"
  # A daemon that the agent leaves behind must not inherit the lock of slot.sh.
  env ${key:+"AGENTQ_KEY=$key"} "$AGENT" <"$prompt" 9>&-
  case $? in
    # If the agent has submitted by itself, the key keeps its later edits from becoming another task.
    0) pause=1; agentq submit --no-wait ${key:+"--key=$key"} || agentq reopen --abort ;;
    # Keep the claim during a usage limit, because an abort spends a take-over.
    75) rest $pause; pause=$((pause < 150 ? pause * 2 : 300)); return ;;
    *) agentq reopen --abort ;;
  esac
  # Set aside whatever the agent has left, or it would come back during the next repair.
  agentq start >/dev/null
}

while :; do
  was_quiet=$(is_quiet && echo yes)
  next=$(agentq reopen --next --json)
  case $? in
    0) repair "$(printf '%s\n' "$next" | field number)" ;;
    1) exit 0 ;;
    3)
      [ ! -e .git/jobs-running ] || exit 3
      ms=$(printf '%s\n' "$next" | grep -F '"queued":[]' | field retryAfterMs)
      [ -n "$was_quiet" ] && is_quiet || ms=0
      seconds=$((${ms:-0} / 1000 + 2))
      need_time $seconds
      # Another host may take the resting task meanwhile.
      sleep $((seconds < 60 ? seconds : 60))
      ;;
    *) printf '%s\n' "$next" >&2; exit 2 ;;
  esac
done
