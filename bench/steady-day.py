#!/usr/bin/env python3
"""
Five scripted agents land twelve tasks, with agentq and with git's "test once and push". Use an idle machine.
  [AGENTQ_BIN=binary] python3 bench/steady-day.py [--seeds 0 1 2 3] [--check 7]
Seed 0 has the order, agents and arrivals of a recorded day, and other seeds vary all three. A seed takes about four minutes.
Each agent has a shallow clone of an HTTP origin, where a read takes 0.1 s and a push 0.5 s. It needs 5 s for a task or a repair.
The check and the scripted npm mostly sleep. It needs git and node, but no network.

Prints a line of JSON for each seed, and then one with the sums of the mean waits and their ratio. Times are in seconds.
  mean_wait, median_wait, waits  from a task's first submit, or its commit with git, until it is on the branch
  blocked                        the mean time that a task keeps its agent inside landing commands
  broken_tips, untested_tips     tips of the branch that fail the check, and tips whose files no run has seen
  runs, cold_installs, pushes    how many there were, apart from the set-up
  cpu_slowdown                   1 on an idle machine
Exits 1 if a task is missing, or if agentq has left a broken or untested tip.
"""
import argparse, json, os, shutil, statistics, sys, tempfile, time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Iterable, Optional

sys.dont_write_bytecode = True
from steady_day.agents import Agent, GitAgent, QueueAgent, User
from steady_day.origin import landing_times, records, serving
from steady_day.project import FILES, NPM, write_files
from steady_day.tasks import AGENTS, Task, plan_day

ARMS = {"agentq": QueueAgent, "git": GitAgent}
BINARY = Path(os.environ.get("AGENTQ_BIN", Path(__file__).resolve().parent.parent / "dist/agentq")).absolute()

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--seeds", type=int, nargs="+", default=[0], metavar="SEED", help="played one after another")
parser.add_argument("--check", type=float, default=7, metavar="SECONDS", help="the length of the check")
parser.add_argument("--install", type=float, default=10, metavar="SECONDS", help="what a cold install adds")
parser.add_argument("--arms", nargs="+", choices=ARMS, default=list(ARMS), help="played at the same time")
parser.add_argument("--pull-first", nargs="+", choices=ARMS, default=[], help="these arms update a clone before each task")
parser.add_argument("--keep", action="store_true", help="keep the files, among them each arm's log `calls`")
args = parser.parse_args()
if not BINARY.is_file():
    parser.error(f"{BINARY} does not exist. Run ./compile.sh, or set AGENTQ_BIN.")


def in_parallel(work: Callable, items: Iterable) -> list:
    with ThreadPoolExecutor(len(AGENTS)) as pool:
        return list(pool.map(work, items))


def set_durations(day: Path, check: float = 0, install: float = 0, cold_install: float = 0) -> None:
    write_files(day, {
        "check-seconds": str(check),
        "install-seconds": str(install),
        "cold-install-seconds": str(cold_install),
    })


def create_project(owner: User, arm: str) -> None:
    write_files(owner.day, {"bin/npm": NPM})
    (owner.day / "bin/agentq").symlink_to(BINARY)
    write_files(owner.work, FILES)
    owner.must_run("git init -q -b main && git add -A && git commit -qm Begin")
    if arm == "agentq":
        owner.must_run("agentq init && git add -A && git commit -qm Set-up")
    owner.must_run('git clone -q --bare . "$DAY/o.git"')


def check_each_tip(owner: User) -> list[str]:
    """Returns the check's record for each tip that the branch has had."""
    set_durations(owner.day)
    for package in "big", "small":
        write_files(owner.work, {f"node_modules/{package}/index.js": "module.exports = true;\n"})
    owner.must_run('git fetch -q "$DAY/o.git" main')
    for tip in records(owner.day, "tips"):
        owner.must_run(f"git checkout -q {tip}")
        owner.run("RECORD=audit sh check.sh")
    return records(owner.day, "audit")


def figures_of(owner: User, agents: list[Agent], tasks: list[Task]) -> dict:
    day = owner.day
    runs = records(day, "runs")
    tips = check_each_tip(owner)
    submitted = {title: moment for agent in agents for title, moment in agent.submit_times.items()}
    landed = landing_times(day)
    titles = [task.title for task in tasks if task.title in landed]
    waits = {title: round(landed[title] - submitted[title], 1) for title in titles}
    return {
        "mean_wait": round(statistics.mean(waits.values()), 1),
        "median_wait": round(statistics.median(waits.values()), 1),
        "blocked": round(sum(agent.blocked_seconds for agent in agents) / len(tasks), 1),
        "landed": len(waits),
        "broken_tips": sum(not record.startswith("0 ") for record in tips),
        "untested_tips": sum(record not in runs for record in tips),
        "runs": len(runs),
        "cold_installs": len(records(day, "installs")),
        "pushes": len(records(day, "pushes")),
        "repairs": sum(agent.repairs for agent in agents),
        "cpu_slowdown": round(statistics.mean(one for agent in agents for one in agent.slowdowns), 1),
        "waits": waits,
    }


def play_arm(arm: str, day: Path, tasks: list[Task]) -> dict:
    owner = User(day, "owner")
    set_durations(day)
    create_project(owner, arm)
    agents = {number: ARMS[arm](day, f"a{number}", pulls_first=arm in args.pull_first) for number in AGENTS}
    with serving(day) as url:
        in_parallel(lambda agent: agent.set_up(url), agents.values())
        set_durations(day, check=args.check, install=1, cold_install=args.install)
        write_files(day, {"runs": "", "installs": "", "pushes": ""})  # The set-up does not count.
        start = time.time()

        def work(number: int) -> None:
            own = [task for task in tasks if task.agent == number]
            agents[number].work_through(own, start, end=start + tasks[-1].arrival)

        in_parallel(work, agents)
    return figures_of(owner, list(agents.values()), tasks)


def play_day(tasks: list[Task]) -> dict[str, dict]:
    """Returns the figures of each arm."""
    folder = Path(tempfile.mkdtemp(prefix="steady-day-")).resolve()
    try:
        figures = in_parallel(lambda arm: play_arm(arm, folder / arm, tasks), args.arms)
        return dict(zip(args.arms, figures))
    finally:
        if args.keep:
            print("kept", folder, file=sys.stderr)
        else:
            shutil.rmtree(folder, ignore_errors=True)


def is_sound(day: dict[str, dict], tasks: list[Task]) -> bool:
    if any(figures["landed"] < len(tasks) for figures in day.values()):
        return False
    return "agentq" not in day or day["agentq"]["broken_tips"] + day["agentq"]["untested_tips"] == 0


def summed_waits(days: list[dict[str, dict]]) -> dict[str, float]:
    return {arm: round(sum(day[arm]["mean_wait"] for day in days), 1) for arm in args.arms}


def ratio_of(days: list[dict[str, dict]]) -> Optional[float]:
    waits = summed_waits(days)
    return round(waits["agentq"] / waits["git"], 2) if waits.keys() == ARMS.keys() else None


def main() -> int:
    days = []
    exit_code = 0
    for seed in args.seeds:
        tasks = plan_day(seed)
        day = play_day(tasks)
        days.append(day)
        print(json.dumps({"seed": seed, "check": args.check, "ratio": ratio_of([day]), **day}), flush=True)
        if not is_sound(day, tasks):
            exit_code = 1
    print(json.dumps({"seeds": args.seeds, "summed_mean_waits": summed_waits(days), "ratio": ratio_of(days)}))
    return exit_code


if __name__ == "__main__":
    sys.exit(main())
