# Pushing a tag such as v0.6.0 tests that commit, and drafts a release with the binaries, source, checksums and notices.
# If the repository's variable PUBLISH_TO_NPM is "true", it also publishes the npm package. See CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 22
      - name: Check that the tag names this version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - name: Install the dependencies
        run: npm ci
      - name: Fetch the notices of the runtime, and check that none is missing
        run: |
          node_modules/.bin/bun scripts/fetch-notices.ts
          node_modules/.bin/bun scripts/licenses.ts --complete > /dev/null
      - name: Test
        run: npm test
      - name: Build
        run: ./compile.sh --all
      # The LGPL requires that users can link agentq with a changed JavaScriptCore.
      - name: Pack the source
        run: git archive --prefix="agentq-${GITHUB_REF_NAME#v}/" --output=dist/agentq-source.tar.gz HEAD
      # Provenance requires the manifest to name the repository that builds it.
      - name: Pack the npm package
        env:
          URL: ${{ github.server_url }}/${{ github.repository }}
        run: |
          npm pkg set repository.type=git "repository.url=git+$URL.git" "homepage=$URL#readme" "bugs.url=$URL/issues"
          mkdir dist/npm
          npm pack --pack-destination dist/npm
      # The demo lands changes in a practice repository, and fails unless each step ends as it should.
      - name: Install the tarball, and land changes with it
        run: |
          npm install --prefix "$RUNNER_TEMP/installed" --ignore-scripts "$PWD"/dist/npm/*.tgz
          cd "$RUNNER_TEMP/installed"
          test -f node_modules/agentq/dist/bundle/cli/main.js
          node_modules/.bin/agentq demo
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: dist/npm/*.tgz
      - uses: actions/upload-artifact@v7
        with:
          name: unsigned
          path: |
            CHANGELOG.md
            dist/agentq-*
            dist/LICENSES.txt

  release:
    needs: build
    runs-on: macos-latest
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: unsigned
      - uses: actions/download-artifact@v8
        with:
          name: package
          path: dist
      # Adding the program to Bun's executable can leave its signature invalid.
      - name: Sign the macOS binaries
        working-directory: dist
        run: |
          chmod +x agentq-darwin-*
          codesign --force --sign - agentq-darwin-*
          codesign --verify --strict agentq-darwin-*
          ./agentq-darwin-arm64 --version
      - name: Add compressed binaries and checksums
        working-directory: dist
        run: |
          gzip -9 --keep --no-name agentq-{linux,android,darwin,windows}-*
          shasum -a 256 agentq-* LICENSES.txt > SHA256SUMS
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          awk '/^## / { found++ } found == 1' CHANGELOG.md > "$RUNNER_TEMP/notes.md"
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file "$RUNNER_TEMP/notes.md" \
            dist/agentq-* dist/LICENSES.txt dist/SHA256SUMS

  publish:
    needs: release
    if: vars.PUBLISH_TO_NPM == 'true'
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write
    steps:
      # Trusted publishing needs npm 11.5.1 or newer, which comes with Node 24.
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - uses: actions/download-artifact@v8
        with:
          name: package
      - name: Publish the tarball that was tested
        run: npm publish ./agentq-*.tgz --provenance --access public
