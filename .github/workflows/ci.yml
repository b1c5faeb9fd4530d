name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Shell scripts and workflows. `npm test` lints the rest.
  lint:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/lint

  unit:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm run test:unit

  # The unit tests expect the quotes of a POSIX shell, so Windows gets README's installation instead.
  windows:
    runs-on: windows-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm install -g .
      - run: rmqctl list_users --dry-run

  # As a contributor runs it: without root, and without RabbitMQ installed.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm test -- --coverage
      - run: npm run test:matrix -- --project=processes
      - name: Check that the tests changed no file
        run: test -z "$(git status --porcelain | tee /dev/stderr)"

  matrix:
    strategy:
      fail-fast: false
      matrix:
        rabbitmq: ['3.6.15', '3.8.19', '3.9.9', '3.10.8', '3.12.13', '3.13.7', '4.0.5', '4.1.3', '4.2.5', '4.3']
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: node:26-bookworm
      # Some versions run in a Debian tree, which needs mount and chroot.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The results name their commit, and in a container the checkout belongs to another user.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Some tests start brokers of other versions too.
      - run: npm run test:setup
      - run: npm run test:matrix -- ${{ matrix.rabbitmq }}
      - uses: actions/upload-artifact@v4
        with:
          name: results-${{ matrix.rabbitmq }}
          path: test-results

  docs:
    needs: matrix
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - uses: actions/download-artifact@v4
        with:
          pattern: results-*
          path: test-results
          merge-multiple: true
      - run: npm run docs
      - name: Check that the results were complete
        run: grep "^The results are from commit .$(git rev-parse --short=12 HEAD)" docs/internals/parity.md
      - name: Check that the generated pages are committed, apart from the commit that they name
        run: git diff --exit-code --ignore-matching-lines='^The results are from commit'
