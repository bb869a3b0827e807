/**
 * Replaces the simple names and numbers of a workload with edge cases, such as unusual Unicode and numbers near 2^31
 * and 2^32. Distinct names stay distinct.
 */
import type { Random } from "../../sim/random.ts";
import type { StoreKind } from "../../systems/crdt-store/kind.ts";
import { FIRST_UNIT } from "../../systems/crdt-store/lists.ts";
import type { PlannedCall } from "./base.ts";
import type { CrdtContext } from "./settings.ts";

/**
 * Strings to insert into names. They cover all UTF-8 sequence lengths, lone surrogates, and characters whose order
 * differs between UTF-8 and UTF-16.
 */
const INFIXES = ["\ud800", "\uffff", "😀", "\udc00\ud83d", "\0", "\u0080", "\u07ff\u0800", "\ufeff", '"\\\n'];
const ELEMENT_FIELDS = ["elements", "before", "behind"];

/**
 * Returns a function that replaces the names and numbers in a workload's calls with edge cases, consistently for one
 * run.
 */
export function awkwardCalls(
  random: Random,
  { settings }: CrdtContext,
  kind: StoreKind,
): (call: PlannedCall) => PlannedCall {
  const shift = random.below(INFIXES.length);
  const emptyNumber = random.below(5);
  const longTurn = random.below(40);
  const edge = random.pick([0x8000_0000, 0x1_0000_0000]);
  // For a text, element numbers map to code units that cross from high to low surrogates, so that edits form and split
  // surrogate pairs.
  const firstElement = (settings.type.endsWith("-text") ? 0xdc00 - FIRST_UNIT : edge) - 90;
  let turn = 0;
  const text = (name: string, mayBeEmpty: boolean): string => {
    if (!/^[a-z]\d+$/.test(name)) return name;
    // Pad exactly one string beyond a round's byte budget. With more, convergence would miss its deadline.
    if (turn++ === longTurn) return name.padEnd(settings.roundBytesMax + 200, "x");
    const number = Number(name.slice(1));
    return number === emptyNumber && mayBeEmpty
      ? ""
      : `${name[0]}${INFIXES[(number + shift) % INFIXES.length]}${number}`;
  };
  const rewrite = (value: unknown, field: string): unknown => {
    // An object's key must not be empty, because monitors use "" for a replica that has a single object.
    if (typeof value === "string") return text(value, field !== "key" || !kind.isKeyed);
    if (Array.isArray(value)) return value.map((each) => rewrite(each, field));
    if (typeof value === "number") return ELEMENT_FIELDS.includes(field) ? firstElement + value : value;
    return Object.fromEntries(Object.entries(value as object).map(([name, each]) => [name, rewrite(each, name)]));
  };
  return (call) => {
    const { f, value } = call;
    const rewritten = rewrite(call, "") as PlannedCall;
    if (typeof value !== "number") return rewritten;
    return { ...rewritten, value: f === "put" ? value * (edge + 1) : random.chance(100_000) ? edge - value : value };
  };
}
