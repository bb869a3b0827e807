/** Durations as people write them: "500ms", "30s", "2m", "1h". */

const UNITS: { readonly [unit: string]: number } = { ms: 1, s: 1000, m: 60_000, min: 60_000, h: 3_600_000 };

/** Parses a duration such as "30s" into milliseconds. Returns null if the text is not a duration. */
export function parseDuration(text: string): number | null {
  const match = /^(\d+)(ms|s|m|min|h)$/.exec(text);
  return match === null ? null : Number(match[1]) * UNITS[match[2]!]!;
}

export function formatDuration(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}
