"""Scripted agents. One kind lands with git alone, and the other follows the AGENTS.md that `agentq init` writes."""
import json, os, re, subprocess, time
from abc import ABC, abstractmethod
from pathlib import Path
from typing import NamedTuple

from .origin import landing_times
from .tasks import Task, repair

EDIT_SECONDS = 5
REPAIR_SECONDS = 5
HOOK_INTERVAL_SECONDS = 0.5

NEXT_LINE = re.compile(r"(?m)^NEXT:.*?(agentq [a-z]+(?: (?:--[a-z-]+|\d+))*)")
REOPEN = re.compile(r"(agentq reopen \d+(?: --with \d+)*)")
REOPEN_IN_WARNING = re.compile(r"(?m)^warning:.*?" + REOPEN.pattern)


class Outcome(NamedTuple):
    code: int
    output: str


class User:
    """Runs commands with a home of its own, and logs them to the day's file `calls`."""

    def __init__(self, day: Path, name: str) -> None:
        self.day = day
        self.name = name
        self.work = day / name / "work"
        home, scratch = day / name / "home", day / name / "tmp"
        home.mkdir(parents=True)
        scratch.mkdir()
        (home / ".gitconfig").write_text("[advice]\n")
        self.env = {
            "PATH": f"{day}/bin:{os.environ['PATH']}",
            "HOME": str(home),
            "TMPDIR": str(scratch),
            "DAY": str(day),
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_EDITOR": "true",
        }
        for role in "AUTHOR", "COMMITTER":
            self.env[f"GIT_{role}_NAME"] = name
            self.env[f"GIT_{role}_EMAIL"] = f"{name}@example.invalid"

    def run(self, command: str, stdin: str = "") -> Outcome:
        self.work.mkdir(exist_ok=True)
        start = time.time()
        done = subprocess.run(command, shell=True, cwd=self.work, env=self.env, input=stdin, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
        is_silent_hook = stdin and not done.stdout
        if not is_silent_hook:
            with open(self.day / "calls", "a") as log:
                log.write(f"@ {start:.2f} {time.time():.2f} {self.name} exit={done.returncode} {command}\n{done.stdout}")
        return Outcome(done.returncode, done.stdout)

    def must_run(self, command: str) -> None:
        code, output = self.run(command)
        if code != 0:
            raise RuntimeError(f"{command}: {output}")


def cpu_slowdown() -> float:
    """How many times longer than on an idle machine a short computation takes."""
    cpu_seconds = 0.05
    start, used = time.time(), time.thread_time()
    while time.thread_time() < used + cpu_seconds:
        pass
    return (time.time() - start) / cpu_seconds


class Agent(User, ABC):
    UPDATE: str  # The command that brings the clone up to date

    def __init__(self, day: Path, name: str, pulls_first: bool) -> None:
        super().__init__(day, name)
        self.pulls_first = pulls_first
        self.submit_times: dict[str, float] = {}
        self.slowdowns: list[float] = []
        self.blocked_seconds = 0.0
        self.repairs = 0

    @abstractmethod
    def set_up(self, url: str) -> None:
        """Clones the project and installs its dependencies."""

    @abstractmethod
    def land(self, title: str) -> None:
        """Lands or queues the edits in the worktree."""

    def listen(self) -> None:
        """Runs regularly while the agent edits or has nothing to do."""

    def finish(self) -> None:
        """Runs after the day's last task has arrived."""

    def run_blocking(self, command: str) -> Outcome:
        start = time.time()
        outcome = self.run(command)
        self.blocked_seconds += time.time() - start
        return outcome

    def repair(self) -> None:
        self.repairs += 1
        time.sleep(REPAIR_SECONDS)
        repair(self.work)

    def idle_until(self, moment: float) -> None:
        while time.time() < moment:
            self.listen()
            time.sleep(max(0, min(HOOK_INTERVAL_SECONDS, moment - time.time())))

    def work_through(self, tasks: list[Task], start: float, end: float) -> None:
        for task in tasks:
            self.idle_until(start + task.arrival)
            self.slowdowns.append(cpu_slowdown())
            if self.pulls_first:
                self.run_blocking(self.UPDATE)
            self.idle_until(time.time() + EDIT_SECONDS)
            if task.command:
                self.must_run(task.command)
            task.edit(self.work)
            self.submit_times[task.title] = time.time()
            self.land(task.title)
        self.idle_until(end)
        self.finish()


class GitAgent(Agent):
    """Pulls with a rebase, tests once, and pulls again until its push succeeds."""
    UPDATE = "git pull -q --rebase"

    def set_up(self, url: str) -> None:
        self.must_run(f"git clone --quiet --depth 1 {url} .")
        self.must_run("npm install")

    def pull(self) -> None:
        if self.run_blocking(self.UPDATE).code != 0:
            self.repair()
            self.run_blocking("git add -A && git rebase --continue")

    def test(self) -> None:
        for _ in range(3):
            needs_small = "small" in (self.work / "package.json").read_text()
            if needs_small and not (self.work / "node_modules/small").exists():
                self.run_blocking("npm install")
            if self.run_blocking("npm test").code == 0:
                return
            self.repair()
            self.run_blocking("git commit -qa --amend --no-edit")
            self.pull()

    def land(self, title: str) -> None:
        self.run_blocking(f"git add -A && git commit -qm '{title}'")
        self.pull()
        if "README" not in title:
            self.test()
        for _ in range(9):
            if self.run_blocking("git push -q").code == 0:
                return
            self.pull()


class QueueAgent(Agent):
    """Submits in the background, hears of refusals through the hook, and waits at the end of the day."""
    UPDATE = "agentq sync"

    def set_up(self, url: str) -> None:
        self.must_run(f"agentq clone --quiet --depth 1 {url} .")
        self.must_run("npm install && agentq warm")

    def follow(self, outcome: Outcome) -> None:
        """Runs a NEXT line, and repairs the task that a refusal or a warning names."""
        for _ in range(8):
            reopen = REOPEN if outcome.code in (1, 3) else REOPEN_IN_WARNING
            hint = NEXT_LINE.search(outcome.output) or reopen.search(outcome.output)
            if hint is None:
                return
            outcome = self.run_blocking(hint[1])
            if "reopen" in hint[1] and outcome.code == 0:
                self.repair()
                outcome = self.run_blocking("agentq submit --background")

    def land(self, title: str) -> None:
        self.follow(self.run_blocking(f"agentq submit -m '{title}' --background"))

    def listen(self) -> None:
        if self.submit_times.keys() <= landing_times(self.day).keys():
            return
        event = {"cwd": str(self.work), "hook_event_name": "PostToolUse", "session_id": self.name}
        answer = self.run("exec agentq hook", stdin=json.dumps(event)).output
        if answer:
            notice = json.loads(answer)["hookSpecificOutput"]["additionalContext"]
            self.follow(Outcome(1, notice))

    def finish(self) -> None:
        for _ in range(4):
            outcome = self.run_blocking("agentq wait --wait-timeout 60")
            if outcome.code == 0:
                return
            self.follow(outcome)
