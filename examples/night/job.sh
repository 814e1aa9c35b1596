#!/bin/sh
# Runs in a throw-away container. Standard input has the task, whose first line is its title.
set -eu
cd "$(mktemp -d)"
cat >task.txt
agentq clone "$ORIGIN" work --depth 1
cd work
"$AGENT" <../task.txt
# Once the task has a number, the origin has it, and a refusal is left to the repair loop.
agentq submit -m "$(head -n 1 ../task.txt)" --key "$AGENTQ_MESSAGE_ID" --no-wait --json >../result.json ||
  { cat ../result.json; grep -q '"number":' ../result.json; }
