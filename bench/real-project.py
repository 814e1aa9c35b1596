#!/usr/bin/env python3
"""
Scripted agents, each with its own home and clone, land tasks on a real npm project, with the settings that `init` writes.
The install and the check are real. The origin is on loopback HTTP. It needs an idle machine.
  [AGENTQ_BIN=binary] python3 bench/real-project.py REPO ARM... [key=value...]
    git   Every clone has its dependencies. An agent tests once, then pulls with --rebase and pushes.
    cold  No home has installed for agentq.
    warm  Every home has run `agentq warm` before the clock starts.
Prints a line for each ARM, and exits 1 if a task is missing. Name an arm again to repeat it.
A wait lasts from a task's arrival to the push that puts it on the branch. Every home has a filled npm cache.
`installs` counts the installs that began after the clock started.
"""
import json, os, shlex, shutil, subprocess, sys, tempfile, time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from lib.slow_origin import serve

options = dict(
    tasks=14,
    agents=5,
    gap=0.7,  #   mean checks between arrivals. Their pattern is that of the first pushes of "peak" in day/arrivals.json
    limit=300,  # seconds after the last arrival at which agents stop waiting
)
HERE = Path(__file__).resolve().parent
arms = [arg for arg in sys.argv[2:] if "=" not in arg]
if not arms or not set(arms) <= {"git", "cold", "warm"}: sys.exit(__doc__)
for key, value in (arg.split("=") for arg in sys.argv[2:] if "=" in arg):
    if key not in options: sys.exit(f"unknown setting {key}")
    options[key] = float(value)
PROJECT, BIN = Path(sys.argv[1]).resolve(), Path(os.environ.get("AGENTQ_BIN", HERE.parent / "dist/agentq")).resolve()
TASKS, AGENTS = int(options["tasks"]), int(min(options["agents"], options["tasks"]))
ARRIVALS = json.loads((HERE / "day/arrivals.json").read_text())["peak"]["seconds"][:TASKS]
root = Path(tempfile.mkdtemp(prefix="real-project-"))
seed = root / "seed"


def shell(work: Path, command: str, check: bool = True) -> str:
    """Runs a command in a clone, whose home lies beside it."""
    home = work.with_suffix(".home")
    home.mkdir(exist_ok=True)
    env = {name: os.environ[name] for name in ("NODE_EXTRA_CA_CERTS", "SSL_CERT_FILE") if name in os.environ}
    env |= dict(PATH=f"{root}/bin:{os.environ['PATH']}", HOME=str(home), GIT_CONFIG_NOSYSTEM="1", npm_config_logs_max="1000", npm_config_update_notifier="false")
    for role in "AUTHOR", "COMMITTER": env |= {f"GIT_{role}_NAME": work.name, f"GIT_{role}_EMAIL": f"{work.name}@example.com"}
    done = subprocess.run(command, shell=True, cwd=work, env=env, text=True, start_new_session=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if check and done.returncode: sys.exit(f"{command}\n{done.stdout}")
    return done.stdout


def timed(work: Path, command: str) -> float:
    start = time.time()
    shell(work, f"export CI=true; {command}")
    return time.time() - start


def play(arm: str, folder: Path, check: str, due: list[float]) -> bool:
    """Returns whether every task has landed."""
    origin, clones, tips = folder / "o.git", [folder / f"a{i}" for i in range(AGENTS)], {}
    origin.mkdir(parents=True)
    shell(origin, f"git init -qb main --bare && git -C {seed} push -q {origin} main")
    server = serve(folder, tips)

    def set_up(work: Path) -> None:
        work.mkdir()
        shell(work, f"git clone -q http://127.0.0.1:{server.server_port}/o.git . && mkdir ~/.npm && cp -a {seed}.home/.npm/_cacache ~/.npm/")
        if arm == "git": shell(work, f"cp -al {seed}/node_modules . && rm -rf node_modules/.cache")
        if arm == "warm": shell(work, "npm_config_prefer_offline=true agentq warm && rm -rf ~/.npm/_logs")

    def act(work: Path) -> None:
        """An agent that is still busy begins its next task late, and that counts as waiting."""
        for n in range(clones.index(work), TASKS, AGENTS):
            time.sleep(max(0, began + due[n] - time.time()))
            (work / f"task-{n}.txt").write_text(f"Task {n}\n")
            if arm == "git":
                timed(work, check)
                shell(work, f"git add -A && git commit -qm 'Add task {n}' && until git pull -q --rebase origin main && git push -q origin HEAD:main; do :; done")
            else:
                shell(work, f"agentq submit -m 'Add task {n}' --background")
        if arm != "git": shell(work, f"agentq wait --wait-timeout {max(1, int(began + due[-1] + options['limit'] - time.time()))}", check=False)

    with ThreadPoolExecutor(AGENTS) as pool:
        list(pool.map(set_up, clones))
        os.sync()
        began = time.time()
        list(pool.map(act, clones))
    end, landed = time.time(), {}
    server.shutdown()
    for tip, at in tips.items():
        for name in shell(origin, f"git ls-tree --name-only {tip}").split(): landed.setdefault(name, at)
    times = [landed.get(f"task-{n}.txt") for n in range(TASKS)]
    waits = [(at or end) - began - due[n] for n, at in enumerate(times)]
    logs = [path.read_text() for path in folder.glob("*.home/.npm/_logs/*-debug-0.log")]
    installs = sum('verbose argv "install"' in log or 'verbose argv "ci"' in log for log in logs)
    print(f"{arm}: mean={sum(waits) / TASKS:.1f}s max={max(waits):.1f}s installs={installs} missing={times.count(None)}", flush=True)
    return None not in times


try:
    for folder in seed, root / "bin": folder.mkdir()
    (root / "bin/agentq").symlink_to(BIN)
    shell(seed, f"git -C {shlex.quote(str(PROJECT))} archive HEAD | tar -x && git init -qb main && git add -A && git commit -qm Begin")
    shell(seed, "agentq init && git add -A && git commit -qm 'Set up agentq'")
    settings = json.loads((seed / "agentq.json").read_text())
    if "setup" not in settings: sys.exit("init has written no setup for this project")
    check = " && ".join(one if isinstance(one, str) else one["run"] for one in settings["verify"])
    install = timed(seed, settings["setup"]["run"])
    # The first run fills the tools' caches.
    V = min(timed(seed, check) for _ in range(2))
    print(f"install={install:.1f}s check={V:.1f}s", flush=True)
    due = [at / max(ARRIVALS[-1], 1) * (TASKS - 1) * options["gap"] * V for at in ARRIVALS]
    sys.exit(not all([play(arm, root / f"arm{i}", check, due) for i, arm in enumerate(arms)]))
finally:
    shutil.rmtree(root, ignore_errors=True)
