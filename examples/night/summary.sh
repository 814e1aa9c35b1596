#!/bin/sh
# Runs in the night's directory. It names the jobs that have not landed, and counts all jobs by their fate.
set -eu
agentq queue create night-urgent >/dev/null
tasks=$(agentq log --tasks -n 1000000 --remote "$ORIGIN")
waiting=$(agentq queue messages night && agentq queue messages night-urgent)
dead=$(agentq queue failed ls night && agentq queue failed ls night-urgent)

# Each line is a job and its fate. A later line overrides an earlier one.
{
  { cut -d '"' -f 4 enqueued.jsonl; ls jobs; } | sed 's/$/ removed/'
  printf '%s\n' "$tasks" | awk -F '\t' 'NF && $4 !~ / / { print $4, $2, "(task " $1 ")" }'
  printf '%s\n' "$waiting" | awk -F '"' 'NF { print $4, "unfinished" }'
  printf '%s\n' "$dead" | awk -F '\t' '$1 == "night" || $1 == "night-urgent" { print $2, "dead-letter" }'
} | awk '
  $3 == "(task" && !($1 in fate) { next } # This task is not from a job of this night.
  !($1 in fate) { jobs[++total] = $1 }
  { fate[$1] = $2; line[$1] = $0 }
  END {
    for (i = 1; i <= total; i++) {
      state = fate[jobs[i]]
      if (state == "landed") { landed++; continue }
      print line[jobs[i]]
      if (!count[state]++) states[++kinds] = state
    }
    printf "%d of %d jobs landed", landed, total
    for (i = 1; i <= kinds; i++) printf ", %d %s", count[states[i]], states[i]
    print ""
    exit (landed < total)
  }'
