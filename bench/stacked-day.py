#!/usr/bin/env python3
"""
Scripted agents replay the shape of a day on which five coding agents landed 14 tasks.
Each submits with --background, begins its next task on top, follows exit codes and hints as AGENTS.md says, and waits at the end.
One task conflicts with the task before it, and one uses a helper that the task before it renames. Both belong to one busy agent.
The check only sleeps, and every agent counts as a machine of its own.
  [AGENTQ_BIN=binary] python3 bench/stacked-day.py [key=value...] [max.mean=2.5 ...]
Prints one line. Exits 1 if a limit fails, a task is missing, or the queue has landed a broken commit. V is the length of a check.
  mean  V from the end of a task's edit to its landing                 total  the same plus the time by which a busy agent began the task late
  done  V until an agent has finished, on average                       last  the same for the last one
  conflict  V from the submit of the conflicting task until its agent is told to repair it
  collision  V from the first failed run until the agent is told to repair its task
  runs, tickets, installs, repairs  how many began                      blocked  tickets refused only for the task below them
  broken  tips of the branch that fail the check
The queue's own pauses, such as 3 s of grace, do not shrink with V. So compare small differences with v=30 or more.
"""
import json, os, random, re, shlex, shutil, subprocess, sys, tempfile, threading, time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from lib.slow_origin import serve

o = dict(
    v=10,  #        seconds of a whole run. A compile error shows after 0.3 V
    seed=0,  #      0: the times and owners of the recorded day, as far as the sizes allow. Others draw them
    agents=5,
    tasks=14,
    gap=0.34,  #    mean V between arrivals, if they are drawn
    repair=0.35,  # V that an agent needs for a repair
    follow=1,  #    how many tasks edit a line that the last task of their own agent has edited
    apart=0,  #     1: the old name is used in a new file. 0: in a file that the rename changes too, as on the recorded day
    parallel=8,  #  the setting. 2 makes batches, as a full host does
    start=0,  #     1: an agent runs `agentq start` before each task. 2: unless the task follows its last one
    deaf=0,  #      1: an agent reads nothing after exit 0
    git=0,  #       1: no queue. An agent pulls with --rebase, tests once, and pulls again until its push succeeds
    http=0,  #      1: the origin is on loopback HTTP, which needs more CPU. 0: it is a folder
    limit=20,  #    V after which the agents stop waiting. Missing tasks count as if they landed then
    trace=0,  #     1: print the calls and runs. 2: their output too, and keep the files
)
limits = {}
for key, value in (arg.split("=") for arg in sys.argv[1:]):
    if key.startswith("max."): limits[key[4:]] = float(value)
    elif key in o: o[key] = float(value)
    else: sys.exit(f"unknown setting {key}")
os.environ.setdefault("AGENTQ_BIN", str(Path(__file__).resolve().parent.parent / "dist/agentq"))
V, AGENTS, TASKS = o["v"], int(o["agents"]), int(o["tasks"])
if AGENTS < 2 or TASKS < 6: sys.exit("it needs two agents and six tasks")
root = Path(tempfile.mkdtemp(prefix="stacked-day-"))
began, tips, submitted, told, numbers, repairs = time.time(), {}, {}, {}, {}, []

# The recorded day, with a check of 75 s: when each task arrived, how long its edit took, and whose it was.
ARRIVED = [4, 7, 21, 54, 65, 96, 107, 154, 158, 171, 188, 238, 292, 333]
EDITED = [31, 40, 7, 38, 37, 7, 28, 26, 31, 38, 36, 10, 38, 41]
OWNERS = [0, 1, 2, 0, 1, 0, 3, 0, 1, 4, 0, 0, 1, 3]


def plan_day():
    """Returns the tasks, and the numbers of the two that need a repair. Agent 1 has those, and agent 0 their rivals."""
    rng = random.Random(o["seed"])
    if o["seed"] == 0 and TASKS <= len(ARRIVED):
        conflict, collision = 1, 4
        tasks = [dict(at=at / 75, edit=edit / 75, agent=agent % AGENTS) for at, edit, agent in zip(ARRIVED[:TASKS], EDITED, OWNERS)]
    else:
        conflict, collision = rng.sample(range(1, max(4, TASKS * 2 // 3), 2), 2)
        times = sorted(rng.uniform(0, o["gap"] * (TASKS - 1)) for _ in range(TASKS))
        tasks = [dict(at=at - times[0], edit=rng.choice(EDITED) / 75, agent=rng.choices(range(AGENTS), [3, 3] + [2] * (AGENTS - 2))[0]) for at in times]
        for n in conflict, collision:
            tasks[n - 1] |= dict(agent=0, edit=0.4)
            tasks[n] |= dict(agent=1, edit=0.5, at=tasks[n - 1]["at"] + 0.1)
    free = [0] * AGENTS
    for task in tasks:
        task["at"] = max(task["at"], free[task["agent"]])
        task["due"] = free[task["agent"]] = task["at"] + task["edit"]
    for n in conflict, collision:  # The rival is queued first.
        tasks[n]["due"] = max(tasks[n]["due"], tasks[n - 1]["due"] + 0.12)
        tasks[n]["edit"] = tasks[n]["due"] - tasks[n]["at"]
    tasks[conflict - 1]["list"] = tasks[conflict]["list"] = "shared"
    tasks[collision - 1]["renames"] = tasks[collision]["uses"] = True
    for n in rng.sample(range(TASKS), TASKS):
        last = max((m for m in range(n) if tasks[m]["agent"] == tasks[n]["agent"]), default=None)
        if sum("follows" in task for task in tasks) >= o["follow"] or last is None or "list" in tasks[n] or "list" in tasks[last]: continue
        tasks[last]["list"], tasks[n]["list"], tasks[n]["follows"] = f"own{n}", f"own{n}", True
    return tasks, conflict, collision


DAY, CONFLICT, COLLISION = plan_day()
CHECK = f'''import glob, os, re, sys, time
kind, *files = sys.argv[1:]
def note(what):
    tasks = sorted(int(name[7:-8]) for name in glob.glob("tests/t[0-9]*"))
    if os.path.exists("{root}/runs"): print(time.time(), what, os.path.basename(os.environ["HOME"]), *tasks, file=open("{root}/runs", "a"))
def sleep(share): time.sleep({V} * share * os.path.exists("{root}/runs"))
if kind == "setup": note("install"); sleep(0.1); os.makedirs("node_modules", exist_ok=True); open("node_modules/installed", "w")
if kind == "test": sleep(0.1 if files else 0.4); note("probed" if files else "passed")
if kind in ("build", "rebuild"):
    note("run" if kind == "build" else "probe"); sleep(0.3)
    known = re.findall(r"const (is\\w+)", open("src/typed.js").read())
    errors = [f"{{path}}({{n}},{{use.start() + 1}}): error TS2304: Cannot find name '{{use[1]}}'." for path in sorted(glob.glob("src/*.js"))
              for n, line in enumerate(open(path), 1) for use in re.finditer(r"\\b(is[A-Z]\\w+)\\(", line) if use[1] not in known]
    if errors: note("failed"); print(*errors, sep="\\n"); sys.exit(2)
    sleep(0.3)
'''
PYTHON = f"{shlex.quote(sys.executable)} -S check.py"
KEPT = "".join(f"export const keep{n} = value => [value, {n}]\n\n" for n in range(4))
FILES = {
    "check.py": CHECK, ".gitignore": "node_modules\n", "package.json": "{}\n", "tests/base.test.js": "// ok\n",
    "src/typed.js": "export const isPrimitive = value => value !== Object(value)\n",
    "src/object.js": "import { isPrimitive } from './typed.js'\n\nexport const clone = value => isPrimitive(value) ? value : { ...value }\n\n" + KEPT,
    **{f"lists/{task['list']}.txt": "has: base\n" for task in DAY if "list" in task},
    "agentq.json": json.dumps(dict(
        requires="0.13", setup=dict(run=f"{PYTHON} setup", inputs=["package.json"]), cache=["node_modules"],
        verify=[f"{PYTHON} build", dict(run=f"{PYTHON} test", rerun=f"{PYTHON} rebuild && {PYTHON} test $AGENTQ_FAILED")], method="squash", updateClone=True,
        parallel=int(o["parallel"]), batch=16, retries=1, mergeByName=True, stopTimeout=30, secrets=dict(guard="refuse"))),
}


def watch_branch():
    while time.sleep(0.05) or (ref := root / "o.git/refs/heads/main").exists(): tips.setdefault(ref.read_text().strip(), time.time())


def now(): return (time.time() - began) / V
def sleep_until(at): time.sleep(max(0, (at - now()) * V))


def run(cwd, line, i=0, check=True):
    """A file of CPU times of its own makes each home a host of its own, whatever the load of the real one."""
    home = root / f"home{i}"
    home.mkdir(exist_ok=True)
    if not (home / "stat").exists(): (home / "stat").write_text("cpu  1 0 1 100 0 0 0 0\n")
    words = [os.path.abspath(os.environ["AGENTQ_BIN"]) if word == "agentq" else word for word in shlex.split(line)]
    env = dict(PATH=os.environ["PATH"], HOME=str(home), GIT_CONFIG_NOSYSTEM="1", GIT_EDITOR="true", AGENTQ_TEST_PROC_STAT=str(home / "stat"))
    for role in "AUTHOR", "COMMITTER": env |= {f"GIT_{role}_NAME": f"a{i}", f"GIT_{role}_EMAIL": f"a{i}@example.com"}
    start = now()
    done = subprocess.run(words, cwd=cwd, env=env, text=True, start_new_session=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if o["trace"] and not check: print(f"{start:5.2f}-{now():.2f} a{i} exit={done.returncode} {line}\n" + done.stdout * (o["trace"] > 1), end="", flush=True)
    if check and done.returncode: raise RuntimeError(f"{line}\n{done.stdout}")
    return done


def set_up():
    for name, text in FILES.items():
        (root / "seed" / name).parent.mkdir(parents=True, exist_ok=True)
        (root / "seed" / name).write_text(text)
    for line in "init -qb main", "add -A", "commit -qm Begin", "init -qb main --bare ../o.git", "push -q ../o.git main": run(root / "seed", f"git {line}")
    threading.Thread(target=watch_branch, daemon=True).start()
    url = f"http://127.0.0.1:{serve(root, tips).server_port}/o.git" if o["http"] else f"file://{root}/o.git"
    for i in range(AGENTS):
        run(root, f"git clone -q {url} a{i}", i)
        if not o["git"]: run(root / f"a{i}", "agentq warm", i)


def rename(work):
    for path in work.glob("src/*.js"): path.write_text(path.read_text().replace("isPrimitive", "isScalar"))


def edit(work, n):
    task = DAY[n]
    (work / f"tests/t{n}.test.js").write_text(f"// task {n}\n")
    (work / f"src/f{n}.js").write_text(f"export const f{n} = () => {n}\n")
    if "list" in task:
        path = work / f"lists/{task['list']}.txt"
        path.write_text(f"{path.read_text().strip()} f{n}\n")
    if "renames" in task: rename(work)
    if "uses" in task:
        helper = re.search(r"const (is\w+)", (work / "src/typed.js").read_text())[1]
        with open(work / (f"src/f{n}.js" if o["apart"] else "src/object.js"), "a") as file:
            file.write(f"export const flatValues = all => Object.values(all).filter(value => {helper}(value))\n")


def fix(work):
    """Keeps both sides of each conflict. Without one, it adapts to the rename."""
    repairs.append(work.name)
    time.sleep(V * o["repair"])
    marked = [path for path in work.glob("lists/*") if "<<<<<<<" in path.read_text()]
    for path in marked:
        words = [word for line in path.read_text().splitlines() if line.startswith("has:") for word in line.split()]
        path.write_text(" ".join(dict.fromkeys(words)) + "\n")
    if not marked and "isScalar" in (work / "src/typed.js").read_text(): rename(work)


def tasks_of(i, prepare):
    for n, task in enumerate(DAY):
        if task["agent"] != i: continue
        sleep_until(task["at"])
        ready = now() + task["edit"]
        prepare(task)
        edit(root / f"a{i}", n)
        sleep_until(ready)
        submitted[n] = now()
        yield n


def with_git(i):
    work = root / f"a{i}"
    git = lambda line: run(work, f"git {line}", i, check=False).returncode

    def pull(n):
        git("add -A"), git(f"commit -qm 'Change {n}'")
        if git("pull -q --rebase origin main"):
            told.setdefault(n, now())
            fix(work), git("add -A"), git("rebase --continue")

    for n in tasks_of(i, lambda _: git("pull -q --rebase origin main")):
        pull(n)
        while run(work, f"sh -c {shlex.quote(f'{PYTHON} build && {PYTHON} test')}", i, check=False).returncode:
            told.setdefault(COLLISION, now())
            fix(work), pull(n)
        while git("push -q origin HEAD:main"): pull(n)
    return now()


def with_agentq(i):
    work = root / f"a{i}"
    agentq = lambda line: run(work, f"agentq {line}", i, check=False)
    wait = lambda: agentq(f"wait --wait-timeout {max(1, int((o['limit'] - now()) * V))}")

    def obey(done):
        """Follows the printed hints until the last command has none."""
        while now() < o["limit"] and not (o["deaf"] and done.returncode == 0):
            hint = re.search(r"agentq (reopen (\d+)( --with \d+)?)", done.stdout)
            if hint:
                told.setdefault(numbers.get(hint[2]), now())
                done = agentq(hint[1])
                if done.returncode or "too late" in done.stdout: continue
                fix(work)
                done = agentq("submit --background")
            elif "did not land" in done.stdout and done.returncode == 0: done = wait()
            elif done.returncode in (0, 3) or "stays queued as it is" in done.stdout: return
            else: raise RuntimeError(done.stdout)

    def prepare(task):
        if o["start"] == 1 or o["start"] == 2 and "follows" not in task: agentq("start")

    for n in tasks_of(i, prepare):
        done = agentq(f"submit -m 'Change {n}' --background")
        numbers[re.search(r"^ticket (\d+)", done.stdout, re.M)[1]] = n
        obey(done)
    while now() < o["limit"] and (done := wait()).returncode: obey(done)
    return now()


def measure(agent):
    global began
    (root / "runs").touch()
    began = time.time()
    busy = sorted({task["agent"] for task in DAY})
    with ThreadPoolExecutor(AGENTS) as pool: ends = list(pool.map(agent, busy))
    time.sleep(0.2)
    git = lambda line: subprocess.run(["git", *line.split()], cwd=root / "o.git", capture_output=True, text=True).stdout
    notes = [(float(at), what, who, set(map(int, tasks))) for at, what, who, *tasks in map(str.split, (root / "runs").read_text().splitlines())]
    if o["trace"]: print(*(f"{(at - began) / V:5.2f} {what} {who} {sorted(tasks)}" for at, what, who, tasks in notes), sep="\n")
    landed, broken = {}, 0
    for tip, at in list(tips.items()):
        for n in re.findall(r"tests/t(\d+)", git(f"ls-tree -r --name-only {tip}")): landed.setdefault(int(n), (at - began) / V)
        broken += len(set(git(f"grep -hoE isPrimitive|isScalar {tip} -- src").split())) > 1
    count = lambda kind: sum(what == kind for _, what, *_ in notes)
    failed = min([(at - began) / V for at, what, *_ in notes if what == "failed"], default=None)
    results = git("log --first-parent --format=%s refs/weave/main/done")
    landing = sum(landed.get(n, max(ends)) for n in range(TASKS)) / TASKS
    result = dict(
        mean=landing - sum(submitted.values()) / TASKS, total=landing - sum(task["due"] for task in DAY) / TASKS, done=sum(ends) / len(ends), last=max(ends),
        conflict=told[CONFLICT] - submitted[CONFLICT] if CONFLICT in told else 0, collision=told[COLLISION] - failed if COLLISION in told and failed else 0,
        runs=count("run"), tickets=git("log --first-parent --format=%s refs/weave/main/queue").count('"kind":"ticket"'),
        blocked=results.count('"reason":"blocked by another task"'), installs=count("install"), repairs=len(repairs), missing=TASKS - len(landed), broken=broken)
    print(*(arg for arg in sys.argv[1:] if not arg.startswith("max.")), "|", *(f"{key}={round(value, 2)}" for key, value in result.items()), flush=True)
    return int(result["missing"] > 0 or broken > 0 and not o["git"] or any(result[key] > most for key, most in limits.items()))


if __name__ == "__main__":
    try:
        set_up()
        sys.exit(measure(with_git if o["git"] else with_agentq))
    finally:
        print("kept", root) if o["trace"] > 1 else shutil.rmtree(root, ignore_errors=True)
