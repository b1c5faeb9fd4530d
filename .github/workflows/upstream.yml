name: Latest RabbitMQ

on:
  schedule:
    - cron: '17 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite: [integration, parity, safety]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: node:26-bookworm
      # The safety suite also starts 4.3 in a Debian tree, which needs mount and chroot.
      options: --privileged --init
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm run test:setup -- 4.2.5 4.3 3.6.15
      - name: Install Erlang
        run: |
          micromamba create --yes --prefix "$RUNNER_TEMP/erlang" --channel conda-forge erlang
          echo "$RUNNER_TEMP/erlang/bin" >>"$GITHUB_PATH"
      # The release that GitHub calls the latest can be a patch of an older series.
      - name: Download the highest version of RabbitMQ
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          url=$(curl --fail --silent --show-error --header "Authorization: Bearer $GITHUB_TOKEN" \
            "$GITHUB_API_URL/repos/rabbitmq/rabbitmq-server/releases?per_page=100" |
            jq --raw-output '.[] | select(.prerelease | not) | .assets[].browser_download_url' |
            grep -E '/rabbitmq-server-generic-unix-[0-9.]+\.tar\.xz$' | sort --version-sort | tail -n 1)
          mkdir "$RUNNER_TEMP/rabbitmq"
          curl --fail --silent --show-error --location "$url" | tar --extract --xz --strip-components=1 --directory "$RUNNER_TEMP/rabbitmq"
          version=$(basename "${url##*-}" .tar.xz)
          printf '%s\n' "RMQCTL_TEST_RABBITMQ=$RUNNER_TEMP/rabbitmq" "VERSION=$version" >>"$GITHUB_ENV"
      - run: npm run test:matrix -- --project="$VERSION ${{ matrix.suite }}"
      # The suites may pass although a replacement no longer trusts the counters of this series.
      - name: Check that rmqctl knows the series
        if: matrix.suite == 'integration' && !cancelled()
        run: grep --fixed-strings "to ${VERSION%.*}** are supported" docs/reference/compatibility.md
