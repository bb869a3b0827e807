# A nightly campaign in four shards, each of which runs until its time limit. The id of the workflow run is their base,
# so every night has new seeds. The last job merges their results, and compares them with those of the previous night,
# which it keeps in the cache. Copy this file to .github/workflows/, and replace register.scenario.ts by your scenario.
name: seedbed nightly
on:
  schedule: [{ cron: "17 2 * * *" }]
  workflow_dispatch:
permissions:
  contents: read
jobs:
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
      - run: npx --no-install seedbed campaign register.scenario.ts --seeds unlimited --base "$GITHUB_RUN_ID" --shard ${{ matrix.shard }}/4 --time-limit 60m --shrink-budget 5m --out parts/part-${{ matrix.shard }}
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
      - run: npx --no-install seedbed merge parts/part-* --partial --out seedbed-results $([ -f nights/previous/report.json ] && echo --baseline nights/previous)
      - run: cp seedbed-results/{campaign,report,baseline}.json "nights/$GITHUB_RUN_ID"
        if: always()
      - uses: actions/cache/save@v5
        if: always()
        with: { path: nights, key: "seedbed-${{ github.run_id }}-${{ github.run_attempt }}" }
      - uses: actions/upload-artifact@v7
        if: always()
        with: { name: seedbed-results, path: seedbed-results }
      - run: test ! -d corpus/bugs || npx --no-install seedbed corpus verify
        if: always()
