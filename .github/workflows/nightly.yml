# `.ci/run --all`, and the nightly campaign of examples/nightly.yml on the core systems.
name: nightly
on:
  schedule: [{ cron: "17 2 * * *" }]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/ci.yml
    with: { all: true }
  # A built package, which installs without compiling.
  package:
    needs: tests
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: { node-version: 24, cache: npm }
      - run: npm ci && npm pack
      - uses: actions/upload-artifact@v7
        with: { name: package, path: seedbed-*.tgz }
  campaign:
    runs-on: ubuntu-latest
    timeout-minutes: 75
    strategy:
      fail-fast: false
      matrix: { shard: [0, 1, 2, 3] }
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - run: .ci/campaign --seeds unlimited --base "$GITHUB_RUN_ID" --shard ${{ matrix.shard }}/4 --time-limit 60m --shrink-budget 5m --out parts/part-${{ matrix.shard }}
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: "part-${{ matrix.shard }}", path: parts }
  report:
    needs: campaign
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: { node-version: 24, cache: npm }
      - run: npm ci
      - uses: actions/download-artifact@v8
        with: { pattern: part-*, path: parts, merge-multiple: true }
      - uses: actions/cache/restore@v5
        with: { path: nights, key: "seedbed-${{ github.run_id }}-${{ github.run_attempt }}", restore-keys: seedbed- }
      # The last night becomes the baseline, unless this job is a repetition of it.
      - run: test -d "nights/$GITHUB_RUN_ID" || { rm -rf nights/previous; mv nights/[0-9]* nights/previous || true; mkdir -p "nights/$GITHUB_RUN_ID"; }
      - run: |
          if [ -f nights/previous/report.json ]; then set -- --baseline nights/previous; fi
          npm run -s seedbed -- merge parts/part-* --partial --out seedbed-results "$@"
      - run: .ci/bounds seedbed-results
      - run: cp seedbed-results/{campaign,report,baseline}.json "nights/$GITHUB_RUN_ID"
        if: always()
      - uses: actions/cache/save@v5
        if: always()
        with: { path: nights, key: "seedbed-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: seedbed-results, path: seedbed-results }
