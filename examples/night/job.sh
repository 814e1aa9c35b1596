#!/bin/sh
# Runs in a throw-away container. Standard input has the job's text, whose first line is its title.
# Exit 65 means that another attempt cannot help. The agent's exit 75 pauses the worker.
set -eu
export AGENTQ_KEY="$AGENTQ_MESSAGE_ID"
saved=$PWD/$AGENTQ_KEY
cd "$(mktemp -d)"
cat >job.txt
agentq clone "$ORIGIN" work --depth 1
cd work

if agentq status --key "$AGENTQ_KEY" --json >../task.json; then
  cmp -s ../job.txt "$saved" || { echo "Another job has used the id $AGENTQ_KEY."; exit 65; }
  echo "An earlier attempt has submitted this job."
  exit
fi
grep -q '"code":"task-unknown"' ../task.json || { cat ../task.json; exit 1; }

cp ../job.txt "$saved"
"$AGENT" <../job.txt
# If the agent has submitted by itself, the key finds that task.
result=$(agentq submit -m "$(head -n 1 ../job.txt)" --no-wait --json) && exit
printf '%s\n' "$result"
case $result in
  *'"code":"nothing-to-commit"'* | *'"code":"key-conflict"'*) exit 65 ;;
  *'"schema":"agentq.result/1"'*'"number":'*) ;; # The origin has the refused task, for repair.sh.
  *) exit 1 ;;
esac
