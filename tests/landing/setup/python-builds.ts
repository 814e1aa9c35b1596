/** The commands with which `init` looks up and builds a Python project's own packages. */
export const UV_OWN =
  `own=$(awk -F'"' '/^name =/ { name = $2 } /^source = . (editable|directory)/ { print "--reinstall-package", name }' uv.lock)`;

export const uvBuild = (flags = "--locked"): string =>
  `${UV_OWN} && { uv sync ${flags} $own --offline || uv sync ${flags} $own; }`;

const PIP = ".venv/bin/pip install -q --use-pep517";

export const pipBuild = (packages: string): string =>
  `if test -s .venv/own.txt; then ${PIP} --no-deps -r .venv/own.txt --no-index -f .venv/backends || { ${PIP} ${packages}; }; fi`;
