# Builds the assets for a version tag and attaches them to a draft GitHub release. Publishing is manual: see CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

defaults:
  run:
    # An explicit shell enables pipefail.
    shell: bash

jobs:
  package:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          # The packages include this version of Node.js.
          node-version: 26
          check-latest: true
      - name: Check that the tag matches the package version
        run: |
          version=$(jq -r .version package.json)
          if [[ $GITHUB_REF_NAME != "v$version" ]]; then
            echo "::error::Tag $GITHUB_REF_NAME does not match version $version in package.json."
            exit 1
          fi
      - name: Extract the release notes
        run: |
          mkdir -p release
          # Relative links do not resolve on a release page.
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / {found = ($2 == version); next} found' CHANGELOG.md |
            sed -E "s|\]\(([^):]+)\)|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g" > release/notes.md
          if ! grep -q . release/notes.md; then
            echo "::error::CHANGELOG.md has no section for ${GITHUB_REF_NAME#v}."
            exit 1
          fi
      - run: npm ci
      - run: npm test
      - run: npm run package
      - uses: actions/upload-artifact@v4
        with:
          name: package
          path: release
          if-no-files-found: error

  install:
    needs: package
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions: {}
    steps:
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: actions/download-artifact@v4
        with:
          name: package
          path: release
      - name: Install and run the tarball
        run: |
          npm install --global --engine-strict "./release/rmqctl-${GITHUB_REF_NAME#v}.tgz"
          rmqctl list_users --dry-run

  install-with-nodejs:
    needs: package
    strategy:
      matrix:
        include:
          - {runner: ubuntu-24.04, arch: x64}
          - {runner: ubuntu-24.04-arm, arch: arm64}
    runs-on: ${{ matrix.runner }}
    # The image has no Node.js.
    container: debian:bookworm-slim
    timeout-minutes: 10
    permissions: {}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: package
          path: release
      - name: Install and run the Debian package
        run: |
          apt-get update
          apt-get install --yes "./release/rmqctl_${GITHUB_REF_NAME#v}_$(dpkg --print-architecture).deb"
          rmqctl list_users --dry-run
          ln -s /usr/bin/rmqctl rabbitmqctl
          ./rabbitmqctl help list_users | grep '^rabbitmqctl '
      - name: Unpack and run the tarball
        run: |
          tar -xzf "release/rmqctl-${GITHUB_REF_NAME#v}-linux-${{ matrix.arch }}.tar.gz"
          rmqctl/bin/rmqctl list_users --dry-run

  # The only job with write access. It runs no code from the repository or its dependencies.
  draft:
    needs: [install, install-with-nodejs]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      attestations: write
      contents: write
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: package
          path: release
      - name: Verify the checksums
        working-directory: release
        run: sha256sum --check --strict SHA256SUMS
      - uses: actions/attest-build-provenance@v3
        id: attest
        with:
          subject-checksums: release/SHA256SUMS
      - name: Create the draft release
        working-directory: release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          ATTESTATION: ${{ steps.attest.outputs.bundle-path }}
        run: |
          cp "$ATTESTATION" "rmqctl-${GITHUB_REF_NAME#v}.sigstore.json"
          options=(--draft --verify-tag --title "rmqctl ${GITHUB_REF_NAME#v}" --notes-file notes.md)
          if [[ $GITHUB_REF_NAME == *-* ]]; then options+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" "${options[@]}" rmqctl[-_]* SHA256SUMS
