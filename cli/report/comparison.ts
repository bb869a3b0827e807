/**
 * A failing run next to the nearest one that holds: the same seed without one of its faults or, where it fails without
 * any single one, without the last few. Of those that hold, the nearest is the one that goes the same way for longest.
 *
 * What belongs to one message or one tie is drawn by its own address, so taking a fault away moves nothing before the
 * fault makes a difference: there they part.
 */
import type { Fault } from "../../nemesis/index.ts";
import type { RunInput, RunOutcome } from "../../run/result.ts";
import { isFate } from "../../sim/fates.ts";
import type { Choice } from "../../sim/kernel.ts";
import { formatTraceData, type TraceRecord } from "../../sim/trace.ts";
import { planWithout } from "../../nemesis/execute/scripted.ts";

export type Comparison = {
  /** The faults that the other run does not have. */
  readonly faults: readonly Fault[];
  /** Likewise the choices that lose or delay a message. */
  readonly fates: readonly Choice[];
  /** The run that holds. */
  readonly holding: RunOutcome;
  /** In each trace, the records of hosts from where they part; the faults themselves are left out. */
  readonly here: readonly TraceRecord[];
  readonly there: readonly TraceRecord[];
};

/** `same`: for how many records the two runs agree. */
type Measured = Comparison & { readonly same: number };
export type Variant = Pick<Comparison, "faults" | "fates" | "holding">;

/** Each question costs a run: of long runs fewer are asked. */
const EVENTS_MAX = 2_000_000;
const RECORDS_SHOWN = 8;

/** Null: no run that was tried holds. `run` must record traces. */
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

/** The nearest of runs that were made already. Null if none holds. */
export function nearestOf(failing: RunOutcome, variants: readonly Variant[]): Comparison | null {
  return variants.flatMap((each) => compared(failing, each) ?? []).sort((x, y) => y.same - x.same)[0] ?? null;
}

function compared(failing: RunOutcome, variant: Variant): Measured | null {
  if (!isMended(failing, variant.holding)) return null;
  const trace = failing.trace.filter(isOfHost);
  const other = variant.holding.trace.filter(isOfHost);
  const same = sameLength(trace, other);
  const part = (records: readonly TraceRecord[]): TraceRecord[] => records.slice(same, same + RECORDS_SHOWN);
  return { ...variant, here: part(trace), there: part(other), same };
}

/**
 * Nothing fails, and what failed before is valid now. A small run may hold and be unknown all the same: it did too little
 * to prove a system.
 */
function isMended(failing: RunOutcome, { result }: RunOutcome): boolean {
  const broken = failing.result.properties.filter(({ verdict }) => verdict === "invalid");
  const verdicts = new Map(result.properties.map(({ name, verdict }) => [name, verdict]));
  return result.verdict !== "failed" && broken.every(({ name }) => verdicts.get(name) === "valid");
}

/** Those that wait for a trigger that never came struck last. */
function startOf({ struck, atUs }: Fault): number {
  return struck?.timeUs ?? atUs ?? Number.MAX_SAFE_INTEGER;
}

/** Strikes and heals differ, of course. */
function isOfHost({ host }: TraceRecord): boolean {
  return host !== null;
}

function sameLength(first: readonly TraceRecord[], second: readonly TraceRecord[]): number {
  let i = 0;
  while (i < first.length && i < second.length && isSame(first[i]!, second[i]!)) i++;
  return i;
}

/** Numbers of events differ by those of the fault. */
export function isSame(left: TraceRecord, right: TraceRecord): boolean {
  return (
    left.timeUs === right.timeUs &&
    left.host === right.host &&
    left.action === right.action &&
    dataOf(left) === dataOf(right)
  );
}

/** Without the code that sent: in two builds the same thing happens on different lines. */
function dataOf(record: TraceRecord): string {
  return formatTraceData({ ...record, data: { ...record.data, code: undefined } });
}
