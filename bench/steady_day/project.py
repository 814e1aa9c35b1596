"""The CommonJS project on which the agents work. Its check and its npm spend their time asleep."""
import json
from pathlib import Path

PACKAGE = {
    "name": "paths",
    "version": "1.0.0",
    "scripts": {"test": "sh check.sh"},
    "devDependencies": {"big": "^1.0.0"},
}

UTILS = r"""'use strict';

exports.removePrefix = input => {
  return input.replace(/^\.\//, '');
};

exports.isEmpty = input => input === '';

exports.wrap = input => {
  const inner = `(?:${input})`;
  return `^${inner}$`;
};

exports.basename = path => {
  const parts = path.split('/');
  return parts[parts.length - 1];
};
"""

MATCH = """'use strict';

const utils = require('./utils');

exports.clean = input => utils.removePrefix(input);

exports.version = 1;

exports.test = input => {
  if (typeof input !== 'string') {
    throw new TypeError('Expected input to be a string');
  }
  return true;
};
"""

MATCH_TEST = """const assert = require('assert');
const match = require('../lib/match');
require('big');

assert.equal(match.clean('./a'), 'a');
"""

# Each run records its exit code and a checksum of the files, which shows later whether a tip was tested.
CHECK = """node run.js; code=$?; sleep "$(cat "$DAY/check-seconds")"
echo "$code $(cat package.json ./*.md lib/* test/* | cksum)" >>"$DAY/${RECORD:-runs}"; exit $code
"""

FILES = {
    ".gitignore": "node_modules\n",
    ".npmrc": "package-lock=false\n",
    "package.json": json.dumps(PACKAGE, indent=2) + "\n",
    "README.md": "# Paths\n\n## Install\n\nUse npm.\n\n## Licence\n\nMIT\n",
    "CHANGELOG.md": "# Changes\n\n## Unreleased\n\n* Test by default.\n\n## 1.0.0\n\n* First release.\n",
    "lib/utils.js": UTILS,
    "lib/match.js": MATCH,
    "test/match.js": MATCH_TEST,
    "run.js": "for (const file of require('fs').readdirSync('test')) require(`./test/${file}`);\n",
    "check.sh": CHECK,
}

# Every install takes a moment. It is cold, and takes longer, if the package "big" is missing.
NPM = r"""#!/bin/sh
case $1 in
  test) exec sh check.sh ;;
  -v | --version) exec echo 11.0.0 ;;
  install) ;;
  *) exit 0 ;;
esac
if [ "$2" = --save-dev ]; then
  sed -i 's/"big": "^1.0.0"/&,\n    "small": "^1.0.0"/' package.json
fi
if [ ! -d node_modules/big ]; then
  echo >>"$DAY/installs"
  sleep "$(cat "$DAY/cold-install-seconds")"
fi
sleep "$(cat "$DAY/install-seconds")"
rm -rf node_modules/small
for name in big small; do
  if grep -q "\"$name\"" package.json && [ ! -d node_modules/$name ]; then
    mkdir -p node_modules/$name
    echo 'module.exports = true;' >node_modules/$name/index.js
    echo "{\"name\": \"$name\", \"version\": \"1.0.0\"}" >node_modules/$name/package.json
  fi
done
echo '{"lockfileVersion": 3, "packages": {}}' >node_modules/.package-lock.json
"""


def write_files(folder: Path, files: dict[str, str]) -> None:
    """A file that begins with `#!` becomes executable."""
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755 if text.startswith("#!") else 0o644)
