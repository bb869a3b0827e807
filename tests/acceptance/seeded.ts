/** An example test of the manual, with fixed seeds in place of new ones, and with time for all of them. */
export function seeded(example: string): string {
  return example
    .replace(/\bseeds: (\d+)/g, 'seeds: "1..$1", timeLimitMs: 600_000')
    .replace(/\bnumRuns: \d+/g, "$&, seed: 1");
}
