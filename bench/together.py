#!/usr/bin/env python3
"""
A lone landing on a real project whose checks run together, against git with the same checks in order. Use an idle machine.
  [AGENTQ_BIN=binary] python3 bench/together.py REPOSITORY --install "npm ci" --edit index.js "npx xo" "npx ava" "npx tsd"
The origin is on loopback HTTP, where a read takes 0.1 s and a push 0.5 s. Each task appends a comment to one file.
Git commits, pulls with a rebase, checks and pushes. Prints the median seconds of each, and their ratio.
"""
import argparse, json, os, statistics, subprocess, sys, tempfile, time
from pathlib import Path

sys.dont_write_bytecode = True
from lib.recording_origin import serve

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("repository")
parser.add_argument("checks", nargs="+", metavar="CHECK")
parser.add_argument("--install", required=True, help="the package manager's command")
parser.add_argument("--edit", required=True, help="a file in which // begins a comment")
parser.add_argument("--rounds", type=int, default=5)
args = parser.parse_args()

scratch = tempfile.TemporaryDirectory(prefix="together-")
root = Path(scratch.name)
server = serve(root, [], read_seconds=0.1, push_seconds=0.5)
ENV = {**os.environ, "AGENTQ_STATE": str(root / "state"), "SOURCE": os.path.abspath(args.repository),
       "AGENTQ_BIN": os.path.abspath(os.environ.get("AGENTQ_BIN", Path(__file__).resolve().parent.parent / "dist/agentq")),
       **{f"GIT_{role}_{key}": value for role in ("AUTHOR", "COMMITTER") for key, value in (("NAME", "dev"), ("EMAIL", "dev@example.invalid"))}}
LANDS = {"git": f"git commit -qam task; git pull -q --rebase; {'; '.join(args.checks)}; git push -q", "agentq": '"$AGENTQ_BIN" submit -m task$RANDOM'}


def sh(script: str, folder: str = "") -> None:
    done = subprocess.run(["bash", "-ec", script], cwd=root / folder, env=ENV, capture_output=True, text=True, timeout=900)
    if done.returncode: sys.exit(f"{script}\n{done.stdout}{done.stderr}")


def land(name: str, number: int) -> float:
    with open(root / name / args.edit, "a") as file: file.write(f"// Task {number}\n")
    start = time.time()
    sh(LANDS[name], name)
    seconds = time.time() - start
    sh(f"git grep -q '// Task {number}' main", f"{name}.git")
    return seconds


sh('git clone -q "$SOURCE" seed; cd seed; git checkout -qB main')
settings = {"install": args.install, "verify": [{"run": check, "together": True} for check in args.checks]}
(root / "seed/agentq.json").write_text(json.dumps(settings, indent=2) + "\n")
sh("git add -A; git commit -qm Settings", "seed")
for name in LANDS:
    sh(f"git clone -q --bare seed {name}.git; git clone -q http://127.0.0.1:{server.server_port}/{name}.git {name}")
sh(args.install, "git")
for name in LANDS: land(name, 0)  # The first landing installs, and fills the caches.
rounds = [{name: land(name, number) for name in LANDS} for number in range(1, args.rounds + 1)]
medians = {name: round(statistics.median(one[name] for one in rounds), 2) for name in LANDS}
print(json.dumps({**medians, "ratio": round(medians["agentq"] / medians["git"], 2)}))
