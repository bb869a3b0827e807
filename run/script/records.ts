/** How a script appears in results and traces. */
import type { PropertyResult } from "../result.ts";

export const SCRIPT_PROPERTY = "script";
/** The action of a step in a trace. */
export const SCRIPT_RECORD = "nemesis.script";

/** Without one of its faults, a script often fails at another line, which says nothing about the original failure. */
export function failsLike(original: PropertyResult, { name, verdict, place }: PropertyResult): boolean {
  const isSameLine = name !== SCRIPT_PROPERTY || place === original.place;
  return verdict === "invalid" && name === original.name && isSameLine;
}
