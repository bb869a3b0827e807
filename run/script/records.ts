/** The names under which a script appears in results and traces. */
import type { PropertyResult } from "../result.ts";

export const SCRIPT_PROPERTY = "script";
/** The value of `action` in the trace record of a script's step. */
export const SCRIPT_RECORD = "nemesis.script";

/**
 * True if a rerun violates the same property as `original`. A script must also fail at the same line, because without
 * one of its faults it often fails elsewhere, which says nothing about the original failure.
 */
export function failsLike(original: PropertyResult, { name, verdict, place }: PropertyResult): boolean {
  const isSameLine = name !== SCRIPT_PROPERTY || place === original.place;
  return verdict === "invalid" && name === original.name && isSameLine;
}
