"""The twelve tasks of the day, when they arrive, and how an agent repairs one."""
import random, re
from pathlib import Path
from typing import Callable, NamedTuple, Optional

AGENTS = range(1, 6)
Edit = Callable[[Path], None]


class Task(NamedTuple):
    arrival: float  # Seconds after the start of the day
    agent: int
    title: str
    edit: Edit
    command: Optional[str] = None  # The agent runs this before the edit.


def replace(path: Path, old: str, new: str) -> None:
    path.write_text(path.read_text().replace(old, new))


def append(path: Path, text: str) -> None:
    path.write_text(path.read_text() + text)


def add_to_changelog(work: Path, entry: str) -> None:
    replace(work / "CHANGELOG.md", "\n\n## 1.0.0", f"\n* {entry}.\n\n## 1.0.0")


def add_test(work: Path, name: str, assertion: str) -> None:
    imports = "const assert = require('assert');\nconst utils = require('../lib/utils');\n"
    (work / f"test/{name}.js").write_text(f"{imports}\n{assertion}\n")


def is_renamed(work: Path) -> bool:
    return "stripDotSlash" in (work / "lib/utils.js").read_text()


def use_new_name(work: Path) -> None:
    for path in work.glob("lib/*.js"):
        replace(path, "removePrefix", "stripDotSlash")


def add_function(name: str, constant: str, result: str, expected: object) -> Edit:
    def edit(work: Path) -> None:
        append(work / "lib/utils.js", f"\nexports.{name} = path => {{\n  const {constant};\n  return {result};\n}};\n")
        add_test(work, name, f"assert.equal(utils.{name}('/a/b.c'), {expected!r});")
        add_to_changelog(work, f"Add `utils.{name}(path)`")
    return edit


def reword_error(old: str, new: str, expected: str) -> Edit:
    def edit(work: Path) -> None:
        replace(work / "lib/match.js", old, new)
        append(work / "test/match.js", f"assert.throws(() => match.test(1), /{expected}/);\n")
    return edit


def extend_readme(work: Path) -> None:
    replace(work / "README.md", "Use npm.", "Use npm. It needs nothing else.")


def rename_helper(work: Path) -> None:
    use_new_name(work)
    add_to_changelog(work, "Rename `utils.removePrefix`")


def add_normalize(work: Path) -> None:
    helper = "stripDotSlash" if is_renamed(work) else "removePrefix"
    source = f"const utils = require('./utils');\n\nmodule.exports = path => utils.{helper}(path);\n"
    (work / "lib/normalize.js").write_text(source)
    add_test(work, "normalize", "assert.equal(require('../lib/normalize')('./a'), 'a');")


def cover_basename(work: Path) -> None:
    add_test(work, "basename", "assert.equal(utils.basename('a/b'), 'b');")


def use_dependency(work: Path) -> None:
    add_test(work, "small", "assert.ok(require('small'));")


def explain_wrap(work: Path) -> None:
    replace(work / "lib/utils.js", "  const inner", "  // The group keeps alternatives together.\n  const inner")


add_count_segments = add_function("countSegments", "found = path.split('/').filter(Boolean)", "found.length", 2)
add_trim_slashes = add_function("trimSlashes", r"ends = /^\/+|\/+$/g", "path.replace(ends, '')", "a/b.c")
add_extname = add_function("extname", "dot = path.lastIndexOf('.')", "dot < 0 ? '' : path.slice(dot)", ".c")
add_dirname = add_function("dirname", "slash = path.lastIndexOf('/')", "path.slice(0, slash)", "/a")

# The recorded day. The tasks of a group arrive close together under every seed.
GROUPS = [
    [  # Two functions are appended to one file.
        Task(0, 3, "Add countSegments", add_count_segments),
        Task(7, 1, "Add trimSlashes", add_trim_slashes),
        Task(21, 3, "Extend the README", extend_readme),
    ],
    [  # These merge cleanly, but fail together.
        Task(50, 2, "Rename removePrefix", rename_helper),
        Task(54, 4, "Add normalize", add_normalize),
    ],
    [Task(85, 2, "Test basename", cover_basename)],
    [  # These edit the same line.
        Task(100, 3, "Name the type", reword_error("a string'", "a string, got ' + typeof input", "got number")),
        Task(103, 4, "Prefix the message", reword_error("'Expected", "'paths: Expected", "paths: ")),
    ],
    [
        Task(140, 3, "Add extname", add_extname),
        Task(148, 5, "Add dirname", add_dirname),
    ],
    [Task(175, 2, "Add a dev dependency", use_dependency, command="npm install --save-dev small")],
    [Task(200, 2, "Explain wrap", explain_wrap)],
]
GROUP_STARTS = [0, 45, 75, 100, 130, 165, 195]


def plan_day(seed: int) -> list[Task]:
    """Seed 0 is the recorded day. Any other draws the order of the groups, the agents and the arrivals."""
    if seed == 0:
        return [task for group in GROUPS for task in group]
    dice = random.Random(seed)
    groups = list(GROUPS)
    dice.shuffle(groups)
    tasks = []
    for start, group in zip(GROUP_STARTS, groups):
        for task, agent in zip(group, dice.sample(AGENTS, 3)):
            arrival = start + dice.uniform(0, 6 * len(group))
            tasks.append(task._replace(arrival=arrival, agent=agent))
    return sorted(tasks, key=lambda task: task.arrival)


CONFLICT = re.compile(r"(?ms)^<{7}[^\n]*\n(?P<ours>.*?)(?:^\|{7}.*?)?^={7}\n(?P<theirs>.*?)^>{7}[^\n]*\n")


def keep_both(conflict: re.Match) -> str:
    ours, theirs = conflict["ours"], conflict["theirs"]
    if "TypeError" in ours:
        return "    throw new TypeError('paths: Expected input to be a string, got ' + typeof input);\n"
    # Git leaves the closing line of two new functions outside its markers.
    is_open = ours.count("{\n") > ours.count("};\n")
    return ours + ("};\n\n" if is_open else "") + theirs


def repair(work: Path) -> None:
    """Keeps both sides of each conflict, and follows the rename."""
    for path in [work / "CHANGELOG.md", *work.glob("lib/*.js"), *work.glob("test/*.js")]:
        path.write_text(CONFLICT.sub(keep_both, path.read_text()))
    if is_renamed(work):
        use_new_name(work)
