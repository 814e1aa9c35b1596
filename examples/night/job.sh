#!/bin/sh
# Runs in a throw-away container. Standard input has the job's text, whose first line of text is its title.
# Exit 65 means that another attempt cannot help. The agent's exit 75 pauses the worker.
set -eu
export AGENTQ_KEY="$AGENTQ_MESSAGE_ID"
saved=$PWD/$AGENTQ_KEY
kept=$PWD/.kept
cd "$(mktemp -d)"
cat >job.txt
title=$(LC_ALL=C sed -n '/[^[:space:]]/{p;q;}' job.txt)
[ -n "$title" ] || { echo "The job has no text."; exit 65; }
agentq clone "$ORIGIN" work --depth 1
cd work

if agentq status --key "$AGENTQ_KEY" --json >../task.json; then
  cmp -s ../job.txt "$saved" || { echo "Another job has used the id $AGENTQ_KEY."; exit 65; }
  echo "An earlier attempt has submitted this job."
  exit
fi
grep -q '"code":"task-unknown"' ../task.json || { cat ../task.json; exit 1; }

# The agent's work ends with this container, so first try the title and git's identity in a copy.
mkdir ../probe
cp -R .git ../probe
(cd ../probe && date >.probe && agentq commit -m "$title" .probe >/dev/null) || case $? in
  64 | 126) echo "The job's title cannot be a commit message."; exit 65 ;;
  *) exit 1 ;;
esac
findings=$(agentq scrub --repo ../probe --json)
case $findings in *'"id":"secret-'*) echo "The job's title contains a secret."; exit 65 ;; esac
rm -rf ../probe

cp ../job.txt "$saved"
"$AGENT" <../job.txt
# If the agent has submitted by itself, the key finds that task.
result=$(agentq submit -m "$title" --no-wait --json) && exit
printf '%s\n' "$result"
case $result in
  *'"code":"nothing-to-commit"'*) exit 65 ;;
  *'"code":"key-conflict"'*) status=65 ;;
  *'"schema":"agentq.result/1"'*'"number":'*) exit 0 ;; # The origin has the refused task, for repair.sh.
  *) status=1 ;;
esac

# The edits may hold a secret, so they go into a private folder on the host, and not into the log or the origin.
mkdir -p "$kept"
echo '*' >"$kept/.gitignore"
attempt=$(mktemp -d "$kept/$AGENTQ_KEY.XXXXXX")
sed 's|\(https\{0,1\}://\)[^/]*@|\1|' .git/config >../config-without-login
mv ../config-without-login .git/config
cp -RP . "$attempt/work"
echo "The submit failed. The edits are kept in $attempt/work"
exit $status
