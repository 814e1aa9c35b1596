#!/bin/sh
# Runs in a container, in a clone. It hands each refused task to the agent until none is left.
task=$(mktemp)
while :; do
  agentq reopen --next >"$task"
  case $? in 0) ;; 3) sleep 2; continue ;; *) exit ;; esac
  "$AGENT" <"$task" && agentq submit --no-wait || agentq reopen --abort
done
