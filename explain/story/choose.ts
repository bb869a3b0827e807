/**
 * Chooses the steps of a system that observes its state. Those that mention the violation's keys and values come first,
 * changes before reads. Others count for more the rarer they are, and the nearer to the violation.
 */
import { wordsIn } from "./carriers.ts";
import type { Fact } from "./facts.ts";
import { groupedBy } from "./habits.ts";
import { isChange, type Step } from "./steps.ts";
import type { Terms } from "./terms.ts";

export type Focus = {
  readonly terms: Terms;
  readonly values: readonly string[];
  /** The node that gave the wrong answer or took the wrong step, if there is one. */
  readonly culprit: string | null;
  /** Events that led to the violation or to the state that it contradicts, each with how directly: up to 1. */
  readonly leads: ReadonlyMap<number, number>;
  /** The index of the step that nearness is measured from. */
  readonly anchor: number;
};

const WEIGHTS = {
  /** The less often a correct run has a sort of fact, the more it is worth. */
  sort: { fall: 2.2, notice: 1.8, switch: 1.6, event: 1.2, change: 1, step: 0.6 },
  /** A log of inputs only repeats the messages. */
  input: 0.7,
  /** For each key or value, on any host. One that more than `stepsMax` steps mention counts for less. */
  value: { change: 3, read: 1.5, stepsMax: 12 },
  /** A detail has a name or a number of the violation. */
  term: 1,
  bystander: 0.6,
  /** A cause may be old, so a distant step keeps this share. The rest halves over `nearSteps`. */
  far: 0.4,
  nearSteps: 60,
  /** How fast a fact becomes routine, by the logarithm of its count. */
  routineSlope: 0.7,
  /** For each better step of its kind. Variety shows more of a mechanism. */
  again: 0.6,
  /** Below this, a step distracts more than it explains, even if more steps would fit. */
  scoreMin: 0.3,
} as const;

export type Ranking = { readonly worthOf: (fact: Fact) => number; readonly best: readonly Step[] };

export function rankingOf(steps: readonly Step[], { terms, values, culprit, leads, anchor }: Focus): Ranking {
  const all = steps.flatMap(({ facts }) => facts);
  const labels = groupedBy(all, ({ label }) => label);
  const worthOf = ({ label, sort, isInput }: Fact): number =>
    (WEIGHTS.sort[sort] * (isInput ? WEIGHTS.input : 1)) /
    (1 + WEIGHTS.routineSlope * Math.log(labels.get(label)?.length ?? 1));
  const mentions = steps.map(({ facts, sent, request }) => {
    const said = facts.map(({ head, details }) => [head, details.map(({ name, value }) => [name.split("."), value])]);
    const words = wordsIn(JSON.stringify([said, sent.map(({ text, content }) => text ?? content), request?.data]));
    return values.filter((value) => words.has(value));
  });
  const counts = groupedBy(mentions.flat(), (value) => value);
  const scored = steps.map((step, i) => {
    const { host, facts, event, sent } = step;
    const { value, far } = WEIGHTS;
    const shares = mentions[i]!.map((each) => Math.min(1, Math.sqrt(value.stepsMax / counts.get(each)!.length)));
    const carried = shares.reduce((x, y) => x + y, 0) * (isChange(step) ? value.change : value.read);
    const named = facts.some(({ details }) => details.some((each) => terms.names(each))) ? WEIGHTS.term : 0;
    const where = host === culprit || culprit === null || terms.hosts.has(host) ? 1 : WEIGHTS.bystander;
    const nearness = far + (1 - far) / (1 + Math.abs(i - anchor) / WEIGHTS.nearSteps);
    const [main] = facts.toSorted((x, y) => worthOf(y) - worthOf(x));
    const score = (carried + (main ? worthOf(main) + named : 0) * where) * nearness + (leads.get(event) ?? 0);
    const kind = `${host} ${main?.label ?? sent[0]?.text?.split(" ")[0] ?? sent[0]?.type} ${mentions[i]}`;
    return { step, score, kind };
  });
  const bestFirst = (some: typeof scored): typeof scored => some.sort((x, y) => y.score - x.score);
  for (const same of groupedBy(bestFirst(scored), ({ kind }) => kind).values())
    for (const [i, each] of same.entries()) each.score *= WEIGHTS.again ** i;
  return { worthOf, best: bestFirst(scored).flatMap(({ step, score }) => (score < WEIGHTS.scoreMin ? [] : step)) };
}
