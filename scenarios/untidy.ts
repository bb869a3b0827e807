/** What a short run with generated names never meets: unusual text, and numbers that outgrow 31 or 32 bits. */
import { type Scenario, scenario } from "../run/scenario.ts";

/** The lone surrogates are equal in UTF-8, and a TextDecoder drops the byte order mark. */
export const UNTIDY_TEXTS: readonly string[] = ["\ud800", "__proto__", "\udc00", "", '\ufeff\0\n"é😀', "語".repeat(43)];

/** 2^31 or 2^32, by the last bit of a drawn number. */
export function wordLimit(draw: number): number {
  return draw % 2 === 0 ? 0x8000_0000 : 0x1_0000_0000;
}

/** In some runs, the wall clock's seconds, and the monotonic clock's micro- or milliseconds, soon pass such a limit. */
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

/** What the monotonic clock reads at a boot. */
export function bootUsOf({ latencyUs, hasOldClocks }: { latencyUs: number; hasOldClocks?: boolean }): number {
  return hasOldClocks === true ? wordLimit(latencyUs) * (latencyUs % 4 < 2 ? 1 : 1_000) - 1_500_000 : 0;
}
