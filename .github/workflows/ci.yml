name: ci
on:
  push:
  pull_request:
  workflow_call:
    inputs:
      all:
        description: Run every test, with sweeps at their full size.
        type: boolean
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    # The tests compare Seedbed with Debian's servers, and create namespaces. --init reaps the processes that they kill.
    container: { image: "node:20-bookworm", options: --privileged --init }
    timeout-minutes: ${{ inputs.all && 360 || 60 }}
    strategy:
      fail-fast: false
      matrix: { shard: [0, 1, 2, 3, 4] }
    steps:
      # The upgrade tests build the previous release from the history.
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - run: git config --global --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run ${{ inputs.all && '--all' || '' }} --shard ${{ matrix.shard }}/${{ strategy.job-total }}
        env:
          SEEDBED_SOAK: ${{ inputs.all && '1' || '0' }}
          SEEDBED_TEST_TURN: ${{ github.run_number }}
          SEEDBED_TEST_SINCE: ${{ github.event.pull_request.base.sha || github.event.before }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with: { name: "campaigns-${{ matrix.shard }}", path: .seedbed, include-hidden-files: true, if-no-files-found: ignore }
  record:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: { node-version: 20.20.2 }
      - run: npm ci && cp -r tests/acceptance/packages/mutex repros
      - run: SEEDBED_TEST_EXPORT="$PWD/repros" npx vitest run tests/acceptance/platforms -t CRLF
      - uses: actions/upload-artifact@v7
        with: { name: repros, path: repros }
  replay:
    needs: record
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy: { fail-fast: false, matrix: { os: [windows-latest, macos-latest] } }
    steps:
      - uses: actions/setup-node@v7
        with: { node-version: 20.20.2 }
      - uses: actions/download-artifact@v8
        with: { name: repros }
      - run: npm install ./seedbed.tgz
      - shell: bash
        run: |
          for repro in *.repro.json; do
            npx --no-install seedbed replay "$repro" 2>&1 | tee log || true
            if grep -q differs log || ! grep -q "= recorded" log; then exit 1; fi
          done
