#!/bin/sh
# Runs in a throw-away container. Standard input has the job's text, whose first line of text is its title.
# Only the title is published, unless NIGHT_PUBLISH_TEXT is 1.
# Exit 65 means that another attempt cannot help. The agent's exit 75 pauses the worker.
set -eu
export AGENTQ_KEY="$AGENTQ_MESSAGE_ID"
scripts=$(cd "$(dirname "$0")" && pwd)
saved=$PWD/$AGENTQ_KEY
kept=$PWD/.kept
cd "$(mktemp -d)"
cat >job.txt
"$scripts/plain-text.sh" <job.txt >plain.txt
title=$(LC_ALL=C sed -n '/^After:[[:space:]]*[A-Za-z0-9._-]*[[:space:]]*$/d; /[^[:space:]]/{p;q;}' plain.txt)
[ -n "$title" ] || { echo "The job has no text."; exit 65; }
label="Job $AGENTQ_KEY (cksum $(cksum <job.txt))"
# A worker may run this script without night.sh.
"$scripts/after.sh" touch ready <job.txt
[ -e ready ] || exit 0
agentq clone "$ORIGIN" work --depth 1
cd work
"$scripts/check-settings.sh"

if agentq status --key "$AGENTQ_KEY" --json >../task.json; then
  grep -qF "$label" ../task.json || cmp -s ../job.txt "$saved" ||
    { echo "Another job has used the id $AGENTQ_KEY."; exit 65; }
  echo "An earlier attempt has submitted this job."
  exit
fi
grep -q '"code":"task-unknown"' ../task.json || { cat ../task.json; exit 1; }

# The agent's work ends with this container, so first try the message and git's identity in a copy.
try_message() {
  rm -rf ../probe && mkdir ../probe && cp -R .git ../probe || exit 1
  message=$(printf '%s\n\n' "$title"; cat .git/job-note)
  (cd ../probe && date >.probe && agentq commit -m "$message" .probe >/dev/null) || case $? in
    64 | 126) problem="cannot be a commit message"; return 1 ;;
    *) exit 1 ;;
  esac
  findings=$(agentq scrub --repo ../probe --json) || exit 1
  case $findings in *'"id":"secret-'*) problem="contains a secret"; return 1 ;; esac
  rm -rf ../probe
}

# A repair on another host learns the job's text from the commit message. It is quoted, so that no line is a trailer.
try_whole_text() {
  [ "${NIGHT_PUBLISH_TEXT:-}" = 1 ] || return 1
  printf '%s\n' "$label" "$(LC_ALL=C sed 's/^/> /' ../plain.txt)" >.git/job-note
  try_message || { echo "The job's text $problem, so other hosts will see only its title."; return 1; }
}

if ! try_whole_text; then
  echo "$label" >.git/job-note
  try_message || { echo "The job's title $problem."; exit 65; }
fi

# The agent may commit by itself, so a hook adds the note below the subject of those commits.
mkdir -p .git/hooks
cat >.git/hooks/prepare-commit-msg <<'HOOK'
#!/bin/sh
note=$(dirname "$0")/../job-note
grep -qF "$(head -n 1 "$note")" "$1" && exit
printf '%s\n\n' "$(sed '/^$/q' "$1")" "$(cat "$note")" "$(sed '1,/^$/d' "$1")" >"$1.new" && mv "$1.new" "$1"
HOOK
chmod +x .git/hooks/prepare-commit-msg

cp ../job.txt "$saved"
# A daemon that the agent leaves behind must not inherit the lock of slot.sh.
"$AGENT" <../job.txt 9>&-
# If the agent has submitted by itself, the key finds that task.
result=$(agentq submit -m "$message" --no-wait --json) && exit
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
