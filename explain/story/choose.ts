/**
 * Chooses the few steps that explain a failure. A step counts for more the rarer it is in the run, the more of the
 * violation's terms it has, and the nearer it is to the violation: in time, by its host, and along the chain of causes.
 */
import type { Fact } from "./facts.ts";
import type { Step } from "./steps.ts";
import type { Terms } from "./terms.ts";

export type Focus = {
  readonly terms: Terms;
  /** The node that gave the wrong answer or took the wrong step, if there is one. */
  readonly culprit: string | null;
  /** Hosts that a needed fault struck. */
  readonly struck: ReadonlySet<string>;
  readonly clients: ReadonlySet<string | null>;
  /** Events that led to the violation or to the state that it contradicts, each with how directly: up to 1. */
  readonly leads: ReadonlyMap<number, number>;
  /** The labels of the facts in a run that passes without a needed fault; null if there is no such run. */
  readonly usual: ReadonlySet<string> | null;
  /** Operations invoked up to this time are the workload, which a shrinker has cut down to what the failure needs. */
  readonly workloadEndUs: number;
  /** Steps before this time only form the cluster, as in every run. */
  readonly setupEndUs: number;
  /** The index of the step that nearness is measured from. */
  readonly anchor: number;
};

const WEIGHTS = {
  /** The less often a correct run has a sort of fact, the more it is worth. A bare message says least. */
  sort: { fall: 2.2, notice: 1.8, switch: 1.6, event: 1.2, change: 1, step: 0.6, message: 0.45 },
  /** The run without the fault lacks the fact, so the fault led to it. */
  unusual: 1.4,
  /** A log of inputs only repeats the messages, and so does a step that reports nothing. */
  input: 0.7,
  silent: 0.6,
  /** The violation's terms count most, but a step that has many of them does not outweigh everything. */
  term: 2,
  termsMax: 3,
  /** Shrinking has left only the operations that matter. */
  asked: 0.6,
  /** The last change of a field is where the wrong state came from, most of all if the violation names it. */
  origin: { culprit: 0.4, other: 0.25, named: 2 },
  /** By how closely the host is involved. */
  host: { culprit: 1, named: 0.85, struck: 0.75, other: 0.55 },
  /** A cause along messages counts even if it is routine. */
  lead: { any: 0.45, worthy: 0.4 },
  /** A cause may be old, so a distant step keeps this share. The rest halves over `nearSteps` that report something. */
  far: 0.4,
  nearSteps: 30,
  /** How fast a fact becomes routine, by the logarithm of its count. */
  routineSlope: 0.7,
  /** For each chosen step of its kind, on its own host and on another. Variety shows more of a mechanism. */
  again: { own: 0.55, other: 0.45 },
  /** The receipt of its message is shown, and makes sense only with it. */
  sender: 0.2,
  /** Every run forms its cluster in the same way. */
  setup: 0.45,
  /** Below this, a step distracts more than it explains, even if more steps would fit. */
  scoreMin: 0.45,
} as const;
const CANDIDATES_MAX = 2000;

export class Ranking {
  readonly #steps: readonly Step[];
  readonly #focus: Focus;
  /** How many steps have a label or a term: in the run, and under "host label" on one host. */
  readonly #counts: Map<string, number> = new Map();
  readonly #terms: readonly ReadonlyMap<string, number>[];
  readonly #hasFacts: boolean;

  constructor(steps: readonly Step[], focus: Focus) {
    this.#steps = steps;
    this.#focus = focus;
    this.#hasFacts = steps.some(({ facts }) => facts.some(({ sort }) => sort !== "notice"));
    this.#terms = steps.map((step) => focus.terms.in(step));
    steps.forEach((step, i) => {
      const terms = [...this.#terms[i]!.keys()].map((term) => `term ${term}`);
      for (const label of [...new Set(step.facts.map(({ label }) => label)), shapeOf(step), ...terms])
        for (const key of [label, `${step.host} ${label}`]) this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    });
  }

  worthOf(host: string, { label, sort, isInput }: Fact): number {
    const isUnusual = this.#focus.usual?.has(label) === false;
    return (
      WEIGHTS.sort[sort] * this.#rarity(host, label) * (isUnusual ? WEIGHTS.unusual : 1) * (isInput ? WEIGHTS.input : 1)
    );
  }

  /** The steps worth telling besides those that are told anyway, the best first. */
  *best(told: readonly Step[]): Generator<Step> {
    let left = this.#scored().filter(({ step }) => !told.includes(step));
    const discount = (chosen: Step): void => {
      const kind = this.#kindOf(chosen);
      for (const each of left) {
        if (each.kind === kind) each.score *= each.step.host === chosen.host ? WEIGHTS.again.own : WEIGHTS.again.other;
        if (each.step.event === chosen.cause && each.score > 0) each.score += WEIGHTS.sender;
      }
    };
    // An earlier step like the violating one is what that one contradicts or repeats.
    for (const step of told) if (step !== this.#steps.at(-1)) discount(step);
    while (left.length > 0) {
      const best = left.reduce((x, y) => (y.score > x.score ? y : x));
      if (best.score < WEIGHTS.scoreMin) return;
      yield best.step;
      left = left.filter((each) => each !== best);
      discount(best.step);
    }
  }

  #scored(): { readonly step: Step; readonly kind: string; score: number }[] {
    let reporting = 0;
    const places = this.#steps.map(({ facts }) => (facts.some(({ isInput }) => !isInput) ? ++reporting : reporting));
    const origins = this.#origins();
    const scored = this.#steps.map((step, i) => {
      const distance = Math.abs(places[i]! - (places[this.#focus.anchor] ?? reporting));
      const score = this.#score(step, i, 1 / (1 + distance / WEIGHTS.nearSteps)) + (origins.get(step) ?? 0);
      return {
        step,
        kind: this.#kindOf(step),
        score: score * (step.timeUs < this.#focus.setupEndUs ? WEIGHTS.setup : 1),
      };
    });
    return scored.sort((x, y) => y.score - x.score || y.step.event - x.step.event).slice(0, CANDIDATES_MAX);
  }

  /** Where the state of the hosts that the violation is about came from: the last change of each field. */
  #origins(): ReadonlyMap<Step, number> {
    const { culprit, terms } = this.#focus;
    const { origin } = WEIGHTS;
    const origins = new Map<Step, number>();
    const seen = new Set<string>();
    // The violating step is told anyway, and what it changed is of interest as it was before.
    for (const step of this.#steps.slice(0, -1).reverse()) {
      if (step.host !== culprit && !terms.hosts.has(step.host)) continue;
      for (const { head, details, isNamed } of step.facts)
        for (const detail of details) {
          const key = `${step.host} ${isNamed ? "" : head} ${detail.name}`;
          if (detail.before === null || seen.has(key)) continue;
          seen.add(key);
          const weight =
            (step.host === culprit ? origin.culprit : origin.other) * (terms.names(detail) ? origin.named : 1);
          origins.set(step, Math.max(weight, origins.get(step) ?? 0));
        }
    }
    return origins;
  }

  #score(step: Step, i: number, nearness: number): number {
    const { terms, culprit, struck, clients, leads, workloadEndUs } = this.#focus;
    const { host, facts, sent, request } = step;
    const lead = leads.get(step.event) ?? 0;
    // A request is told where it arrives.
    if (clients.has(host) && facts.every(({ sort }) => sort !== "notice")) return 0;
    if (facts.length === 0 && sent.length === 0 && step.received === null) return 0;
    const worth = Math.max(
      WEIGHTS.sort.message * this.#rarity(host, shapeOf(step)),
      ...facts.map((fact) => this.worthOf(host, fact)),
    );
    let named = 0;
    for (const [term, weight] of this.#terms[i]!)
      named += (weight * WEIGHTS.term) / Math.sqrt(this.#times(host, `term ${term}`));
    const isAsked = request !== null && request.timeUs <= workloadEndUs;
    const asked = isAsked && facts.length + sent.length > 0 ? WEIGHTS.asked : 0;
    const isOpen = culprit === null && terms.hosts.size === 0;
    const role = terms.hosts.has(host) || isOpen ? "named" : struck.has(host) ? "struck" : "other";
    const where = WEIGHTS.host[host === culprit ? "culprit" : role];
    const substance = facts.some(({ isInput }) => !isInput) || !this.#hasFacts ? 1 : WEIGHTS.silent;
    return (
      (worth + Math.min(WEIGHTS.termsMax, named) + asked) *
        where *
        (WEIGHTS.far + (1 - WEIGHTS.far) * nearness) *
        substance +
      lead * (WEIGHTS.lead.any + WEIGHTS.lead.worthy * Math.min(1, worth))
    );
  }

  /** What a reader would call the step: its worthiest fact, or else its messages. */
  #kindOf(step: Step): string {
    const [first, ...others] = step.facts;
    if (first === undefined) return shapeOf(step);
    const worth = (fact: Fact): number => this.worthOf(step.host, fact);
    const { label, details } = others.reduce((x, y) => (worth(y) > worth(x) ? y : x), first);
    return `${label} ${details.find(({ before }) => before !== null)?.name ?? ""}`;
  }

  #rarity(host: string, label: string): number {
    return 1 / (1 + WEIGHTS.routineSlope * Math.log(this.#times(host, label)));
  }

  /** Between how often it is in the run and how often on this host, because replicas repeat each other. */
  #times(host: string, label: string): number {
    return Math.sqrt((this.#counts.get(label) ?? 1) * (this.#counts.get(`${host} ${label}`) ?? 1));
  }
}

/** What came in and what went out. A message that is usually answered, and once is not, has a rare shape. */
function shapeOf({ received, sent, facts }: Step): string {
  return `${received?.type ?? ""}>${[...new Set(sent.map(({ type }) => type))].join()}${facts.some(({ isInput }) => !isInput) ? "!" : ""}`;
}
