/**
 * Exports a history as the data that Porcupine's visualization renders (its type visualizationData): a partition for
 * each key, with its linearization if one was found, and faults as annotations.
 *
 * Porcupine's page separates equal times by fractions of a step, so times are exported as ranks in steps of 100, as
 * Porcupine itself does.
 */
import { type Operation, pairOperations, show } from "../../../checkers/history.ts";
import type { RunOutcome } from "../../../run/result.ts";

const STEP = 100;

type Element = {
  readonly ClientId: number;
  readonly Start: number;
  readonly End: number;
  /** The operation's start in virtual microseconds, which Porcupine's page shows in tooltips. */
  readonly OriginalStart: string;
  readonly OriginalEnd: string;
  readonly Description: string;
  readonly Metadata: string;
};
type Partition = {
  readonly History: readonly Element[];
  readonly PartialLinearizations: readonly (readonly { readonly Index: number; readonly StateDescription: string }[])[];
  readonly Largest: { readonly [index: string]: number };
};

export function toPorcupine({ history, verdicts, faultWindows, result }: RunOutcome): string {
  const operations = pairOperations(history);
  const times = [...operations.flatMap(({ callUs, returnUs }) => [callUs, returnUs]), result.virtualUs];
  for (const { startUs, endUs } of faultWindows) times.push(startUs, endUs);
  const ranks = new Map([...new Set(times)].sort((x, y) => x - y).map((timeUs, rank) => [timeUs, rank * STEP]));
  const order = verdicts.flatMap(({ verdict }) => (verdict.kind === "valid" ? [verdict.linearization] : []));
  const linearization = order.find((ids) => ids !== undefined) ?? [];
  const keys = [...new Set(operations.map(({ key }) => key))];
  const endOf = (operation: Operation): number =>
    ranks.get(operation.isPending ? result.virtualUs : operation.returnUs)!;
  const partitions = keys.map((key): Partition => {
    const ofKey = operations.filter((operation) => operation.key === key);
    const places = new Map(ofKey.map(({ id }, place) => [id, place]));
    const steps = linearization.flatMap((id) => (places.has(id) ? [places.get(id)!] : []));
    return {
      History: ofKey.map((operation) => ({
        ClientId: operation.process,
        Start: ranks.get(operation.callUs)!,
        End: endOf(operation),
        OriginalStart: String(operation.callUs),
        OriginalEnd: String(operation.isPending ? result.virtualUs : operation.returnUs),
        Description: describe(operation),
        Metadata: "",
      })),
      PartialLinearizations:
        steps.length === 0
          ? []
          : [steps.map((Index) => ({ Index, StateDescription: `after ${describe(ofKey[Index]!)}` }))],
      Largest: Object.fromEntries(steps.map((index) => [index, 0])),
    };
  });
  const annotations = faultWindows.map(({ kind, startUs, endUs }) => ({
    ClientId: 0,
    Tag: kind,
    Start: ranks.get(startUs)!,
    End: ranks.get(endUs)!,
    Description: kind,
    Details: `${startUs} to ${endUs} us`,
    Annotation: true,
    TextColor: "",
    BackgroundColor: "",
  }));
  return `${JSON.stringify({ Partitions: partitions, Annotations: annotations })}\n`;
}

function describe({ f, key, input, output, isPending }: Operation): string {
  const asked = [f, key, input === null ? undefined : show(input)].filter((word) => word !== undefined).join(" ");
  return `${asked}${isPending ? " (no response)" : ` -> ${show(output)}`}`;
}
