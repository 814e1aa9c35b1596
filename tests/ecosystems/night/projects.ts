/** For each ecosystem, the least that makes `init` write its checks. No tool could build these. */
const manifest = JSON.stringify({
  name: "a",
  scripts: { test: "node test.js", lint: "eslint ." },
  dependencies: { helper: "1" },
});
const node = (lock: string) => ({ "package.json": manifest, [lock]: "{}", "test.js": "" });
const pytest = { "test_a.py": "def test_a(): pass\n" };
const junit = { "src/test/java/ATest.java": "" };
const go = { "go.mod": "module a\n", "a_test.go": "package a\n" };
const within = (folder: string, files: object) =>
  Object.fromEntries(Object.entries(files).map(([path, text]) => [`${folder}/${path}`, text]));

export const PROJECTS = {
  "Cargo": { "Cargo.toml": '[package]\nname = "a"\n', "src/lib.rs": "#[test]\nfn a() {}\n" },
  "Go": go,
  ".NET": { "A.sln": "", "src/A/A.csproj": '<Project Sdk="Microsoft.NET.Sdk"></Project>' },
  "CMake": { "CMakeLists.txt": "project(a C)\nenable_testing()\n" },
  "Maven": { ...junit, "pom.xml": "<project/>" },
  "Gradle": { ...junit, "build.gradle": "plugins { id 'java' }\n" },
  "npm": node("package-lock.json"),
  "pnpm": node("pnpm-lock.yaml"),
  "Yarn": node("yarn.lock"),
  "pip": { ...pytest, "requirements.txt": "pytest\n" },
  "uv": {
    ...pytest,
    "pyproject.toml": '[project]\nname = "a"\n[dependency-groups]\ndev = ["pytest"]\n',
    "uv.lock": "",
  },
  "Poetry": {
    ...pytest,
    "pyproject.toml": '[tool.poetry]\n[tool.poetry.dependencies]\npytest = "1"\n',
    "poetry.lock": "",
  },
  "Django": {
    "requirements.txt": "Django\n",
    "manage.py": 'import os\nos.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")\n',
    "tests.py": "from django.test import TestCase\n",
  },
  "RSpec": { "Gemfile": 'gem "rspec"\n', "Gemfile.lock": "", "spec/a_spec.rb": "" },
  "Rake": {
    "Gemfile": 'gem "rake"\n',
    "Gemfile.lock": "",
    "Rakefile": "Rake::TestTask.new\n",
    "test/test_a.rb": "",
  },
  "Make": { Makefile: "test:\n\t./test.sh\n" },
  "two folders": { ...within("api", go), ...within("web", node("package-lock.json")) },
};
