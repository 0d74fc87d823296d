# The gate, on every change. This workflow has never run: see docs/internals/releasing.md#hosted-workflows.
name: gate
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # The tests create namespaces and mounts, and wait for orphaned processes to be gone.
      options: --privileged --init
    steps:
      - name: Install git for the checkout
        run: |
          apt-get update && apt-get install -y --no-install-recommends git ca-certificates
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false
      - run: .ci/run
