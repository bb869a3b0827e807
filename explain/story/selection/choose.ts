/**
 * Chooses the lines that an explanation shows in addition to the required lines. It prefers steps with the
 * violation's value or the ids that the system gave it (../focus/ids.ts), changes of its key, restarts, and the
 * messages that caused a change. Nearby lines come last, and lines about other keys are skipped.
 */
import type { CausalTrace } from "../../trace/causes.ts";
import { type Causes, causesAmong } from "./causes.ts";
import type { Focus } from "../focus/focus.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Line } from "../lines/line.ts";
import { type Relevance, relevanceOf } from "../focus/relevance.ts";

export type Choice = {
  readonly focus: Focus;
  readonly causal: CausalTrace;
  /**
   * The hosts that produced the results in the checker's proof, starting with the host that produced the wrong result.
   */
  readonly responders: ReadonlySet<string>;
  readonly required: readonly Line[];
  /** Lines that are always shown, and whose causes and nearby lines may be chosen as further steps. */
  readonly anchors: readonly Line[];
  /** How many more lines may be chosen. */
  readonly room: number;
  /** True if the required lines already include the changes and their causes, as the findings of a service do. */
  readonly isAnalysed: boolean;
};

/** A selection rule. `lines` returns its candidates, best first, and at most `max` of them are chosen. */
type Rule = { readonly lines: () => readonly Line[]; readonly max: number };

/** The lines of a run, with the indexes and predicates that the selection rules use. */
type Run = Choice &
  Relevance & {
    readonly lines: readonly Line[];
    readonly changes: ReadonlyMap<string, readonly Line[]>;
    readonly causes: Causes;
  };

/**
 * Limit on similar chosen lines, where lines from the same host count double. It allows four lines of one kind from one
 * host.
 */
const LIKENESS_MAX = 8;
/** Maximum number of nearby lines whose causes are computed, to bound the running time. */
const NEAREST_MAX = 100;
/** Number of a key's latest changes that are considered on each host. Older changes have been overwritten. */
const RECENT_MAX = 6;

/** Returns the required lines, and up to `choice.room` more that the rules select. */
export function choose(lines: readonly Line[], choice: Choice): ReadonlySet<Line> {
  const run = runOf(lines, choice);
  const chosen = new Set(choice.anchors);
  const shown = new Set(choice.required);
  const size = shown.size + choice.room;
  for (const rules of stagesOf(run, chosen)) {
    const left = rules.map(({ max }) => max);
    // The rules of a stage take turns, so that each gets a share when there is little room.
    while (shown.size < size && left.some((count) => count > 0))
      for (const [i, rule] of rules.entries()) {
        if (left[i] === 0 || shown.size === size) continue;
        const line = leastLike(rule.lines(), chosen, run);
        left[i] = line === undefined ? 0 : left[i]! - 1;
        if (line !== undefined) for (const set of [chosen, shown]) set.add(line);
      }
  }
  return shown;
}

function stagesOf(run: Run, chosen: ReadonlySet<Line>): Rule[][] {
  const { lines, changes, responders, causal, valuesIn, isNamed, isOfOtherKey } = run;
  const started = startOf(run);
  // Candidate lists have the latest line first. A client's operations are omitted if its messages have lines.
  const senders = new Set(lines.flatMap(({ host, message }) => (message ? host : [])));
  const relevant = lines
    .filter((line) => isNamed(line) || (!isOfOtherKey(line) && (line.at > started || line.isTrouble)))
    .filter(({ sort, host }) => sort !== "operation" || !senders.has(host))
    .reverse();
  const own = [...responders].map((host) => changes.get(host) ?? []);
  const ofKey = own.flatMap((each) => each.filter(isNamed).slice(-RECENT_MAX));
  const ofResponders = latestFirst(own.flat());
  const ofNoKey = ofResponders.filter((line) => !isNamed(line) && !isOfOtherKey(line) && line.at > started);
  const general = ofNoKey.length > 0 || ofResponders.some(isNamed) ? ofNoKey : ofResponders;
  const changed = new Set([...changes.values()].flat());
  const hasSeveral = (line: Line): number => Number(valuesIn(line).length > 1);
  const named = relevant.filter(isNamed).sort((x, y) => hasSeveral(y) - hasSeveral(x));
  const isRead = (line: Line): boolean =>
    !changed.has(line) && line.sort !== "sentence" && (causal.clients.has(line.host) || !hasSeveral(line));
  // Select the servers' steps that contain the violation's value or the system's ids for it. If there are none, select
  // the steps that change the violation's key.
  const ofValue = named.filter((line) => run.isOfValue(line) && !causal.clients.has(line.host));
  const followed = ofValue.length > 0 ? ofValue : named.filter((line) => !isRead(line)).slice(0, 3 * RECENT_MAX);
  const rare = rarestFirst(relevant, changed);
  const losses = relevant.filter(({ loses }) => loses);
  const others = relevant.filter(({ sort, isTrouble }) => sort !== "connection" || isTrouble);

  const causesOf = (line: Line): Line[] => run.causes(line).filter((cause) => !isOfOtherKey(cause));
  // Follow two causal links: from a change to the message that caused it, and from there to the sender's own change.
  const causesAcross = (roots: readonly Line[]): Line[] =>
    [...chosen]
      .filter((line) => roots.includes(line))
      .flatMap((root) =>
        causesOf(root).flatMap((cause) => [cause, ...causesOf(cause).filter(({ host }) => host !== root.host)]),
      );
  // Collect the events that changed no state. A host that ignores a message changes nothing, so no other rule finds
  // that step.
  const acting = new Set([...changed].map(({ event }) => event));
  const idle = others.filter(({ host, event }) => responders.has(host) && !acting.has(event));
  const isEffect = (line: Line): boolean =>
    causesOf(line).some((cause) => chosen.has(cause) && cause.host !== line.host);
  const nearby = (): Line[] => nearestFirst(others, chosen);
  if (run.isAnalysed) return [[{ max: 3, lines: nearby }], [{ max: Infinity, lines: () => named }]];
  return [
    [
      { max: 4, lines: () => causesAcross(ofKey) },
      { max: 3, lines: () => general },
      { max: 4, lines: () => causesAcross(general) },
      { max: ofValue.length > 0 ? 6 : 4, lines: () => followed },
      { max: 3, lines: () => losses.flatMap((line) => [line, ...causesOf(line)]) },
    ],
    [
      { max: 3, lines: () => latestFirst(nearestFirst(idle, chosen).slice(0, NEAREST_MAX).filter(isEffect)) },
      { max: Infinity, lines: () => named },
      { max: 2, lines: () => rare },
      { max: Infinity, lines: () => [...chosen].flatMap(causesOf) },
    ],
    [{ max: Infinity, lines: nearby }],
  ];
}

function rarestFirst(lines: readonly Line[], changed: ReadonlySet<Line>): Line[] {
  const shapes = groupedBy([...changed], ({ shape }) => shape);
  return lines
    .filter((line) => changed.has(line))
    .sort((x, y) => shapes.get(x.shape)!.length - shapes.get(y.shape)!.length);
}

function latestFirst(lines: readonly Line[]): Line[] {
  return [...new Set(lines)].sort((x, y) => y.at - x.at);
}

/**
 * Returns the first unchosen line that is least similar to the chosen lines, since varied steps show more of a
 * mechanism.
 */
function leastLike(lines: readonly Line[], chosen: ReadonlySet<Line>, { valuesIn }: Run): Line | undefined {
  const kindOf = (line: Line): string => `${line.shape} ${valuesIn(line)}`;
  const kinds = groupedBy([...chosen], kindOf);
  let best: Line | undefined;
  let least = LIKENESS_MAX;
  for (const line of lines) {
    const alike = kinds.get(kindOf(line)) ?? [];
    const likeness = alike.length + alike.filter(({ host }) => host === line.host).length;
    if (chosen.has(line) || likeness >= least) continue;
    if (likeness === 0) return line;
    best = line;
    least = likeness;
  }
  return best;
}

function nearestFirst(lines: readonly Line[], chosen: ReadonlySet<Line>): Line[] {
  const places = [...chosen].map(({ at }) => at);
  return lines
    .map((line) => ({ line, distance: Math.min(...places.map((at) => Math.abs(at - line.at))) }))
    .sort((x, y) => x.distance - y.distance)
    .map(({ line }) => line);
}

/**
 * Returns the trace index at which startup ends, just before the first operation or fault. Returns -1 if the violation
 * came earlier.
 */
function startOf({ causal, focus }: Choice): number {
  const at = causal.trace.findIndex(({ action }) => action === "client.invoke" || action === "nemesis.strike");
  return at < focus.until ? at - 1 : -1;
}

function runOf(lines: readonly Line[], choice: Choice): Run {
  const { focus, causal } = choice;
  const relevance = relevanceOf(lines, focus);
  // If no server stores or reports anything, treat the messages that a server receives as its changes.
  const isSilent = lines.every(({ changes }) => changes === undefined || causal.clients.has(changes));
  const changedBy = (line: Line): readonly string[] =>
    line.changes !== undefined
      ? [line.changes, ...(line.echoes ?? []).map(({ host }) => host)]
      : isSilent && line.sort === "message"
        ? line.peers
        : [];
  const changes = new Map<string, Line[]>();
  for (const line of lines)
    for (const host of changedBy(line)) {
      if (!changes.has(host)) changes.set(host, []);
      changes.get(host)!.push(line);
    }
  const causes = causesAmong(lines, causal, (host) =>
    (changes.get(host) ?? []).filter((each) => !relevance.isOfOtherKey(each)),
  );
  return { ...choice, ...relevance, lines, changes, causes };
}
