/**
 * Compares a failing run with the most similar passing run: the same seed without one of its faults or, if removing no
 * single fault helps, without the last few. The most similar run is the one whose trace matches for longest.
 *
 * The random draws for each message and each tie are independent of other draws. Removing a fault therefore changes
 * nothing before that fault has an effect, which is where the two traces diverge.
 */
import type { Fault } from "../../nemesis/index.ts";
import type { RunInput, RunOutcome } from "../../run/result.ts";
import { isFate } from "../../sim/fates.ts";
import type { Choice } from "../../sim/kernel.ts";
import { formatTraceData, type TraceRecord } from "../../sim/trace.ts";
import { planWithout } from "../../nemesis/execute/scripted.ts";

export type Comparison = {
  /** The faults that were removed to obtain the passing run. */
  readonly faults: readonly Fault[];
  /** The choices that lose or delay a message and were removed to obtain the passing run. */
  readonly fates: readonly Choice[];
  /** The similar run that passes. */
  readonly holding: RunOutcome;
  /**
   * The first records after the traces diverge: `here` in the failing run, `there` in the passing run. Records of the
   * faults themselves are omitted.
   */
  readonly here: readonly TraceRecord[];
  readonly there: readonly TraceRecord[];
};

/** A comparison with its score: `same` is the number of leading trace records on which the two runs agree. */
type Measured = Comparison & { readonly same: number };
export type Variant = Pick<Comparison, "faults" | "fates" | "holding">;

/** The budget of events for all reruns of one comparison, so that a long run gets fewer reruns. */
const EVENTS_MAX = 2_000_000;
const RECORDS_SHOWN = 8;

/**
 * Reruns a failing run with faults removed, and compares it with the most similar rerun that passes. Returns null if no
 * rerun passes. `run` must record traces.
 */
export async function nearestHolding(
  failing: RunOutcome,
  run: (input: RunInput) => Promise<RunOutcome>,
): Promise<Comparison | null> {
  const { input, events } = failing.result;
  const faults = (input.plan?.faults ?? []).toSorted((x, y) => startOf(x) - startOf(y));
  let left = Math.max(1, Math.floor(EVENTS_MAX / Math.max(events, 1)));
  const without = async (removed: readonly Fault[], fates: readonly Choice[] = []): Promise<Measured | null> => {
    left--;
    const plan = planWithout(input.plan!, (fault) => removed.includes(fault));
    const holding = await run({ ...input, plan, choices: input.choices.filter((choice) => !fates.includes(choice)) });
    return compared(failing, { faults: removed, fates, holding });
  };
  let best: Measured | null = null;
  for (let i = faults.length - 1; i >= 0 && left > 0; i--) {
    const found = await without([faults[i]!]);
    if (found !== null && found.same > (best?.same ?? -1)) best = found;
  }
  for (const fate of input.choices.filter(isFate).slice(0, left)) {
    const found = await without([], [fate]);
    if (found !== null && found.same > (best?.same ?? -1)) best = found;
  }
  for (let i = faults.length - 2; best === null && i >= 0 && left > 0; i--) best = await without(faults.slice(i));
  return best;
}

/**
 * Compares a failing run with the most similar passing run among reruns that were already executed. Returns null if no
 * rerun passes.
 */
export function nearestOf(failing: RunOutcome, variants: readonly Variant[]): Comparison | null {
  return variants.flatMap((each) => compared(failing, each) ?? []).sort((x, y) => y.same - x.same)[0] ?? null;
}

function compared(failing: RunOutcome, variant: Variant): Measured | null {
  if (!isFixed(failing, variant.holding)) return null;
  const trace = failing.trace.filter(isOfHost);
  const other = variant.holding.trace.filter(isOfHost);
  const same = sameLength(trace, other);
  const part = (records: readonly TraceRecord[]): TraceRecord[] => records.slice(same, same + RECORDS_SHOWN);
  return { ...variant, here: part(trace), there: part(other), same };
}

/**
 * True if the rerun does not fail, and every property that the failing run violated is now valid. The rerun's overall
 * verdict may be unknown, because a small run can test too little.
 */
function isFixed(failing: RunOutcome, { result }: RunOutcome): boolean {
  const broken = failing.result.properties.filter(({ verdict }) => verdict === "invalid");
  const verdicts = new Map(result.properties.map(({ name, verdict }) => [name, verdict]));
  return result.verdict !== "failed" && broken.every(({ name }) => verdicts.get(name) === "valid");
}

/** Returns the time at which a fault started, for sorting. A fault whose trigger never fired sorts last. */
function startOf({ struck, atUs }: Fault): number {
  return struck?.timeUs ?? atUs ?? Number.MAX_SAFE_INTEGER;
}

/**
 * True if a record belongs to a host. Other records, such as the start and end of faults, are not compared, because
 * they differ by construction.
 */
function isOfHost({ host }: TraceRecord): boolean {
  return host !== null;
}

function sameLength(first: readonly TraceRecord[], second: readonly TraceRecord[]): number {
  let i = 0;
  while (i < first.length && i < second.length && isSame(first[i]!, second[i]!)) i++;
  return i;
}

/** True if two trace records are equal except for their event numbers, which shift when a fault is removed. */
export function isSame(left: TraceRecord, right: TraceRecord): boolean {
  return (
    left.timeUs === right.timeUs &&
    left.host === right.host &&
    left.action === right.action &&
    dataOf(left) === dataOf(right)
  );
}

/** Formats a record's data without the source location that sent the message, which may differ between two builds. */
function dataOf(record: TraceRecord): string {
  return formatTraceData({ ...record, data: { ...record.data, code: undefined } });
}
