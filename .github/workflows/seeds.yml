# Simulated clusters with fresh seeds, every night. This workflow has never run: see
# docs/internals/releasing.md#hosted-workflows.
name: seeds
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      image: debian:12
      options: --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: tests/sim/campaign 10000
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: worlds
          path: build-campaign/worlds
