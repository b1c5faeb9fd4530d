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
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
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
      - run: npm pack --pack-destination release
      - name: Generate the SBOM
        run: |
          # `npm sbom --omit=dev` drops dependencies that development tools also use, such as yaml. Prune a copy instead.
          mkdir "$RUNNER_TEMP/rmqctl"
          jq 'del(.devDependencies)' package.json > "$RUNNER_TEMP/rmqctl/package.json"
          cp package-lock.json "$RUNNER_TEMP/rmqctl"
          cd "$RUNNER_TEMP/rmqctl"
          npm prune --package-lock-only --ignore-scripts --no-audit --no-fund
          npm sbom --package-lock-only --sbom-format cyclonedx --sbom-type application \
            > "$GITHUB_WORKSPACE/release/rmqctl-${GITHUB_REF_NAME#v}.cdx.json"
      - name: Check that the SBOM lists every bundled package
        run: |
          grep -E '^[^ ]+ [0-9][^ ]* \(' dist/THIRD_PARTY_LICENSES.txt | cut -d ' ' -f 1,2 > "$RUNNER_TEMP/bundled"
          jq -r '.components[] | "\(.name) \(.version)"' "release/rmqctl-${GITHUB_REF_NAME#v}.cdx.json" > "$RUNNER_TEMP/listed"
          if grep -vxFf "$RUNNER_TEMP/listed" "$RUNNER_TEMP/bundled"; then
            echo '::error::The packages above are bundled but missing from the SBOM.'
            exit 1
          fi
      - uses: actions/upload-artifact@v4
        with:
          name: package
          path: release
          if-no-files-found: error

  install:
    needs: package
    strategy:
      matrix:
        node: [20, 22, 24]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions: {}
    steps:
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
      - uses: actions/download-artifact@v4
        with:
          name: package
          path: release
      - name: Install and run the tarball
        run: |
          npm install --global --engine-strict "./release/rmqctl-${GITHUB_REF_NAME#v}.tgz"
          rmqctl list_users --dry-run

  # The only job with write access. It runs no code from the repository or its dependencies.
  draft:
    needs: install
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          path: release
          merge-multiple: true
      - name: Write the checksums
        working-directory: release
        run: sha256sum rmqctl-* > SHA256SUMS
      - name: Create the draft release
        working-directory: release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          options=(--draft --verify-tag --title "rmqctl ${GITHUB_REF_NAME#v}" --notes-file notes.md)
          if [[ $GITHUB_REF_NAME == *-* ]]; then options+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" "${options[@]}" rmqctl-* SHA256SUMS
