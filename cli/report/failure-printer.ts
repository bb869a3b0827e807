/** Prints the first failure of each kind as it comes, and divergences and notices. */
import type { CampaignEvent } from "../../campaign/campaign-options.ts";
import { isKindOf, kindsOfLine, knownReason } from "../../campaign/kinds.ts";
import { failureOf, formatFailure } from "./failure.ts";
import type { Reporter, Terminal } from "./reporters.ts";

type Failure = Extract<CampaignEvent, { type: "failure" }>;

/** For a check whose every failure is a kind of its own. */
const SHOWN_MAX = 20;

/** `before` is called before anything is printed. */
export function failurePrinter(terminal: Terminal, before: () => void): Reporter {
  const shown = new Set<string>();
  /** A property describes only its first anomaly. A kind that comes second waits for a run in which it comes first. */
  const waiting = new Map<string, { readonly failure: Failure; readonly kind: string }>();
  let count = 0;
  const keyOf = ({ line }: Failure, kind: string): string => JSON.stringify([line.scenario, kind]);
  const say = (lines: readonly string[]): void => {
    before();
    for (const line of lines) terminal.err(`${line}\n`);
  };
  const show = (failure: Failure, kind: string): void => {
    const { line, details } = failure;
    // The text names the run's other properties, which are most often the same bug seen by another check.
    const property = line.properties.find(({ name }) => isKindOf(kind, name))?.name;
    for (const each of [kind, ...kindsOfLine(line).filter((other) => !isKindOf(other, property ?? ""))])
      shown.add(keyOf(failure, each));
    if (++count === SHOWN_MAX + 1) say(["Further kinds of failure are listed at the end, but not printed."]);
    if (count > SHOWN_MAX) return;
    const text = failureOf(details, terminal.replayCommand(line.repro, line.scenario, line.seed));
    const properties = text.result.properties.toSorted(
      (x, y) => Number(y.name === property) - Number(x.name === property),
    );
    say([...formatFailure({ ...text, result: { ...text.result, properties } }, terminal.style), ""]);
  };
  return {
    onEvent: (event) => {
      if (event.type === "notice") say([event.message]);
      if (event.type === "divergence") {
        say([
          `${terminal.style.red.bold("NONDETERMINISM")}  ${event.scenario}  seed ${JSON.stringify(event.seed)}: two executions differ.`,
          event.difference,
        ]);
      }
      // The summary has the findings of episodes, each cause once.
      if (event.type !== "failure" || (event.line.episodes?.findings.length ?? 0) > 0) return;
      const kinds = kindsOfLine(event.line);
      const isNew = (kind: string): boolean =>
        !shown.has(keyOf(event, kind)) && knownReason(event.line, kind) === undefined;
      const leading = event.line.properties.flatMap(({ name }) => kinds.find((kind) => isKindOf(kind, name)) ?? []);
      const first = leading.find(isNew);
      if (first !== undefined) show(event, first);
      for (const kind of kinds.filter(isNew))
        if (!waiting.has(keyOf(event, kind)) && waiting.size < SHOWN_MAX)
          waiting.set(keyOf(event, kind), { failure: event, kind });
    },
    onEnd: () => {
      for (const [key, { failure, kind }] of waiting) {
        if (shown.has(key)) continue;
        if (count < SHOWN_MAX) say([`This run also has the kind "${kind}":`]);
        show(failure, kind);
      }
    },
  };
}
