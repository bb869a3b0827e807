/** Validates the tape of an input: the recorded random choices of a run (docs/reference/store.md). */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { DRAWS_AT, isOnTape, SHIFT_US_MAX, type TapeData } from "../../sim/tape.ts";

export const TAPE_ENTRIES_MAX = 500_000;

const FIELDS = ["format", "entries", "generation", "reseeds", "recording"];
/**
 * Maximum length of a tape entry, which holds the random draws of one packet or similar subject. A valid entry is
 * shorter, so a longer one would only cost time.
 */
const ENTRY_LENGTH_MAX = 64;

/** Throws UsageError unless `value` is a valid tape of recorded random choices. Each message begins with `where`. */
export function demandTape(value: unknown, where = "tape"): asserts value is TapeData {
  const refuse = (part: string, expected: string, found: unknown): never => {
    throw new UsageError(
      `${where}${part}: expected ${expected}, found ${quoted(found)}. Remove the tape, or shrink the original repro again.`,
    );
  };
  if (!isObject(value)) return refuse("", "an object", value);
  const { format, entries = {}, generation, reseeds = [], recording = "exact" } = value;
  if (isInteger(format, 2))
    throw new UsageError(
      `${where}.format: expected 1, found ${format}. A newer Seedbed wrote this tape; upgrade to read version ${format}.`,
    );
  if (format !== 1) refuse(".format", "1", format);
  for (const field of Object.keys(value)) if (!FIELDS.includes(field)) refuse("", `only ${FIELDS.join(", ")}`, field);
  if (!isInteger(generation, 0)) refuse(".generation", "an integer from 0 on", generation);
  if (recording !== "exact" && recording !== "near") refuse(".recording", '"exact" or "near"', recording);
  if (!Array.isArray(reseeds) || reseeds.some((seed) => typeof seed !== "string"))
    refuse(".reseeds", "a list of seeds", reseeds);
  if (!isObject(entries)) return refuse(".entries", "an object", entries);
  let count = 0;
  for (const [kind, list] of Object.entries(entries)) {
    const part = `.entries[${quoted(kind)}]`;
    if (!Array.isArray(list)) return refuse(part, "a list of entries", list);
    count += list.length;
    if (count > TAPE_ENTRIES_MAX) refuse(".entries", `at most ${TAPE_ENTRIES_MAX} entries`, count);
    for (let i = 0; i < list.length; i++) {
      const expected = expectedOf(list[i], list[i - 1]?.[0] ?? 0);
      if (expected !== null) refuse(`${part}[${i}]`, expected, list[i]);
    }
  }
}

/** Returns a description of what an invalid tape entry should have been, or null if the entry is valid. */
function expectedOf(entry: unknown, earliestUs: number): string | null {
  if (!Array.isArray(entry) || entry.length < DRAWS_AT || entry.length > ENTRY_LENGTH_MAX || entry.length % 2 === 0)
    return "a time, a shift, a hash, and pairs of a purpose and its bits";
  if (!isInteger(entry[0], earliestUs)) return `a time from ${earliestUs} on`;
  if (!isInteger(entry[1], -SHIFT_US_MAX, SHIFT_US_MAX)) return `a shift from ${-SHIFT_US_MAX} to ${SHIFT_US_MAX}`;
  if (!isInteger(entry[2], -0x8000_0000, 0xffff_ffff)) return "a hash of 32 bits";
  for (let i = DRAWS_AT; i < entry.length; i += 2) {
    if (!isInteger(entry[i], 0) || !isOnTape(entry[i])) return "purposes that a tape can hold";
    if (!isInteger(entry[i + 1], 0, 0xffff_ffff)) return "bits from 0 to 4294967295";
  }
  return null;
}

function isInteger(value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): boolean {
  return Number.isInteger(value) && Number(value) >= min && Number(value) <= max;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
