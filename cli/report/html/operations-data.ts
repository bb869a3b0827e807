/** Builds the list of operations for a run's HTML page. */
import { type HistoryEvent, type Operation, pairOperations, show } from "../../../checkers/history.ts";
import type { RunOutcome } from "../../../run/result.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { clientsOf } from "../../../run/clients/client-names.ts";
import type { PageOperation } from "./page-data.ts";

type Source = Pick<RunOutcome, "history" | "trace" | "verdicts"> & { readonly result: { readonly virtualUs: number } };

export function operationsOf({ history, trace, verdicts, result }: Source, hosts: readonly string[]): PageOperation[] {
  const points = pointsOf(history, verdicts);
  return withEnds(pairedOperationsOf(history, clientHosts(trace, hosts)), trace, hosts, result.virtualUs).map(
    (operation) => ({
      ...operation,
      pointUs: points.get(keyOf(operation)) ?? null,
    }),
  );
}

/**
 * Returns the index in `operations` of a checker's operation as a one-element list, or an empty list if it is not
 * found.
 */
export function placeOf(operation: Operation, operations: readonly PageOperation[]): number[] {
  const place = operations.findIndex(
    ({ process, callUs }) => process === operation.process && callUs === operation.callUs,
  );
  return place < 0 ? [] : [place];
}

function keyOf({ process, callUs }: { readonly process: number; readonly callUs: number }): string {
  return `${process}/${callUs}`;
}

/**
 * Returns a linearization point for each operation: the earliest time within the operation that respects the checker's
 * linearization order. Each key is ordered independently.
 */
function pointsOf(history: readonly HistoryEvent[], verdicts: Source["verdicts"]): ReadonlyMap<string, number> {
  const points = new Map<string, number>();
  const order = verdicts.flatMap(({ verdict }) => (verdict.kind === "valid" ? [verdict.linearization] : []));
  const found = order.find((ids) => ids !== undefined);
  if (found === undefined) return points;
  const operations = pairOperations(history);
  const latest = new Map<string | undefined, number>();
  for (const id of found) {
    const operation = operations[id]!;
    const pointUs = Math.max(operation.callUs, latest.get(operation.key) ?? 0);
    latest.set(operation.key, pointUs);
    points.set(keyOf(operation), pointUs);
  }
  return points;
}

/** Maps each process number of the history to the index of its client in `hosts`. */
function clientHosts(trace: readonly TraceRecord[], hosts: readonly string[]): ReadonlyMap<number, number> {
  return new Map([...clientsOf(trace)].map(([process, host]) => [process, hosts.indexOf(host)]));
}

/**
 * Sets the time until which each operation is drawn. An operation without a response ends when its client's host goes
 * down, so that it does not seem to overlap that client's later operations.
 */
function withEnds(
  operations: readonly Paired[],
  trace: readonly TraceRecord[],
  hosts: readonly string[],
  endUs: number,
): Ended[] {
  const ends = trace.filter(({ action }) => action === "host.kill" || action === "host.power-loss");
  return operations.map((operation) => {
    const { host, callUs, returnUs } = operation;
    const end = returnUs === null && ends.find((each) => each.host === hosts[host] && each.timeUs >= callUs);
    return { ...operation, untilUs: returnUs ?? (end ? end.timeUs : endUs) };
  });
}

type Ended = Omit<PageOperation, "pointUs">;
type Paired = Omit<Ended, "untilUs">;

function pairedOperationsOf(history: readonly HistoryEvent[], hosts: ReadonlyMap<number, number>): Paired[] {
  const operations: Paired[] = [];
  const open = new Map<number, { readonly place: number; readonly invocation: HistoryEvent }>();
  for (const event of history) {
    const { type, process, timeUs } = event;
    if (type === "invoke") {
      open.set(process, { place: operations.length, invocation: event });
      const host = hosts.get(process) ?? -1;
      operations.push({ process, host, text: operationText(event), outcome: "info", callUs: timeUs, returnUs: null });
      continue;
    }
    const asked = open.get(process);
    if (asked === undefined) continue;
    open.delete(process);
    const text = operationText(asked.invocation, event);
    operations[asked.place] = { ...operations[asked.place]!, text, outcome: type, returnUs: timeUs };
  }
  return operations;
}

/** Describes an operation, with its result if it has a completion. */
export function operationText(invocation: HistoryEvent, completion?: HistoryEvent): string {
  const text = invocationText(invocation);
  return completion === undefined ? text : `${text} ${completionText(completion, invocation)}`;
}

function invocationText({ f, key, value }: HistoryEvent): string {
  return [f, key, value === null ? undefined : show(value)].filter((word) => word !== undefined).join(" ");
}

function completionText({ type, f, value, result, error }: HistoryEvent, invocation: HistoryEvent): string {
  if (type !== "ok") return `${type}${error === undefined ? "" : `: ${show(error)}`}`;
  const said = result ?? value;
  // A null result means success for a write, but "no value" for a read.
  const isRead = /(^|\/)(read|get)$/.test(f);
  const isDone = !isRead && (said === null || show(said) === show(invocation.value));
  return isDone ? "ok" : `-> ${show(said)}`;
}
