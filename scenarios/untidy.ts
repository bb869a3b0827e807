/**
 * Edge cases that a short run with generated names would never reach: unusual text, and numbers that exceed 31 or 32
 * bits.
 */
import { type Scenario, scenario } from "../run/scenario.ts";

/**
 * Strings that break careless encoders. The two lone surrogates become equal in UTF-8, and a TextDecoder drops the byte
 * order mark.
 */
export const UNTIDY_TEXTS: readonly string[] = ["\ud800", "__proto__", "\udc00", "", '\ufeff\0\n"é😀', "語".repeat(43)];

/** Returns 2^31 if `draw` is even, and 2^32 if it is odd. */
export function wordLimit(draw: number): number {
  return draw % 2 === 0 ? 0x8000_0000 : 0x1_0000_0000;
}

/**
 * Adds the setting `hasOldClocks`. In its runs, the wall clock in seconds, and the monotonic clock in microseconds or
 * milliseconds, start just below 2^31 or 2^32.
 */
export function withOldClocks(base: Scenario): Scenario {
  const about = "the clocks start shortly before 2^31 or 2^32";
  const hasOldClocks = { kind: "boolean", truePerMillion: 250_000, inOlderRepros: false, about } as const;
  return scenario({
    ...base,
    settings: { ...base.settings, hasOldClocks },
    clockStart: ({ settings }) =>
      settings.hasOldClocks
        ? { epochUs: (wordLimit(settings.latencyUs) - 2) * 1_000_000, bootUs: bootUsOf(settings) }
        : {},
  });
}

/**
 * Returns the monotonic clock's reading at boot: 0, or with `hasOldClocks` 1.5 s before 2^31 or 2^32 microseconds or
 * milliseconds.
 */
export function bootUsOf({ latencyUs, hasOldClocks }: { latencyUs: number; hasOldClocks?: boolean }): number {
  return hasOldClocks === true ? wordLimit(latencyUs) * (latencyUs % 4 < 2 ? 1 : 1_000) - 1_500_000 : 0;
}
