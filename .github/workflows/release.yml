# The files of a release, when its tag is pushed. This workflow has never run: see
# docs/internals/releasing.md#hosted-workflows.
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04 # tools/release creates its own Debian 12
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: tools/install-packages release
      - run: sudo tools/release
      - uses: actions/upload-artifact@v4
        with:
          name: catena-${{ github.ref_name }}
          path: build-dist
          if-no-files-found: error
