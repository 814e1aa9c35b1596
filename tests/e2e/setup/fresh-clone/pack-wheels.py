"""Usage: pack-wheels.py FOLDER NAME...

Packs installed distributions, and those that they require, into FOLDER/NAME/*.whl.
"""
import importlib.metadata as metadata
import importlib.util
import marshal
import sys
import zipfile
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

# The header of bytecode that Python uses without a look at its source (PEP 552).
UNCHECKED = importlib.util.MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)
OF_INSTALLER = {"RECORD", "INSTALLER", "REQUESTED", "direct_url.json"}


def contents(distribution):
    for file in distribution.files:
        if file.parts[0] == ".." or file.suffix == ".pyc" or file.name in OF_INSTALLER or not file.locate().is_file():
            continue
        data = file.locate().read_bytes()
        yield str(file), data
        # Otherwise each fresh environment would spend seconds on compiling. Few lexers are ever imported.
        if file.suffix == ".py" and "lexers" not in file.parts:
            code = compile(data, str(file), "exec", dont_inherit=True)
            yield importlib.util.cache_from_source(str(file)), UNCHECKED + marshal.dumps(code)


def pack(root, name):
    folder = root / canonicalize_name(name)
    if folder.exists():
        return
    distribution = metadata.distribution(name)
    folder.mkdir(parents=True)
    files = dict(contents(distribution))
    info = next(path.split("/")[0] for path in files if path.endswith(".dist-info/METADATA"))
    files[f"{info}/RECORD"] = "".join(f"{path},,\n" for path in [*files, f"{info}/RECORD"])
    with zipfile.ZipFile(folder / info.replace(".dist-info", "-py3-none-any.whl"), "w") as wheel:
        for path, data in files.items():
            wheel.writestr(path, data)
    for requirement in map(Requirement, distribution.requires or []):
        if requirement.marker is None or requirement.marker.evaluate({"extra": ""}):
            pack(root, requirement.name)


for wanted in sys.argv[2:]:
    pack(Path(sys.argv[1]), wanted)
