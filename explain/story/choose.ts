/**
 * Chooses the few steps that explain a failure. A step counts for more the rarer it is in the run, the more of the
 * violation's terms it has, and the nearer it is to the violation: in time, by its host, and along the chain of causes.
 */
import type { Fact, Sort } from "./facts.ts";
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

const WORTH: { readonly [sort in Sort]: number } = {
  fall: 2.2,
  notice: 1.8,
  switch: 1.6,
  event: 1.2,
  change: 1,
  step: 0.6,
};
const WORTH_OF_MESSAGE = 0.45;
/** Nearness halves over this many steps that report something. */
const NEAR_STEPS = 30;
/** What is left of a step's score for each chosen one of its kind: on its own host, and on another. */
const AGAIN = { own: 0.55, other: 0.45 } as const;
/** What a step gains when the receipt of its message is told. */
const SENDER = 0.2;
const SETUP = 0.45;
const SCORE_MIN = 0.45;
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
    return WORTH[sort] * this.#rarity(host, label) * (isUnusual ? 1.4 : 1) * (isInput ? 0.7 : 1);
  }

  /** The steps worth telling besides those that are told anyway, the best first. */
  *best(told: readonly Step[]): Generator<Step> {
    let left = this.#scored().filter(({ step }) => !told.includes(step));
    const discount = (chosen: Step): void => {
      const kind = this.#kindOf(chosen);
      for (const each of left) {
        if (each.kind === kind) each.score *= each.step.host === chosen.host ? AGAIN.own : AGAIN.other;
        if (each.step.event === chosen.cause && each.score > 0) each.score += SENDER;
      }
    };
    // An earlier step like the violating one is what that one contradicts or repeats.
    for (const step of told) if (step !== this.#steps.at(-1)) discount(step);
    while (left.length > 0) {
      const best = left.reduce((x, y) => (y.score > x.score ? y : x));
      if (best.score < SCORE_MIN) return;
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
      const score = this.#score(step, i, 1 / (1 + distance / NEAR_STEPS)) + (origins.get(step) ?? 0);
      return { step, kind: this.#kindOf(step), score: score * (step.timeUs < this.#focus.setupEndUs ? SETUP : 1) };
    });
    return scored.sort((x, y) => y.score - x.score || y.step.event - x.step.event).slice(0, CANDIDATES_MAX);
  }

  /** Where the state of the hosts that the violation is about came from: the last change of each field. */
  #origins(): ReadonlyMap<Step, number> {
    const { culprit, terms } = this.#focus;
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
          const weight = (step.host === culprit ? 0.4 : 0.25) * (terms.names(detail) ? 2 : 1);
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
      WORTH_OF_MESSAGE * this.#rarity(host, shapeOf(step)),
      ...facts.map((fact) => this.worthOf(host, fact)),
    );
    let named = 0;
    for (const [term, weight] of this.#terms[i]!) named += (weight * 2) / Math.sqrt(this.#times(host, `term ${term}`));
    const isAsked = request !== null && request.timeUs <= workloadEndUs;
    const asked = isAsked && facts.length + sent.length > 0 ? 0.6 : 0;
    const isOpen = culprit === null && terms.hosts.size === 0;
    const where = host === culprit ? 1 : terms.hosts.has(host) || isOpen ? 0.85 : struck.has(host) ? 0.75 : 0.55;
    const substance = facts.some(({ isInput }) => !isInput) || !this.#hasFacts ? 1 : 0.6;
    return (
      (worth + Math.min(3, named) + asked) * where * (0.4 + 0.6 * nearness) * substance +
      lead * (0.45 + 0.4 * Math.min(1, worth))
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
    return 1 / (1 + 0.7 * Math.log(this.#times(host, label)));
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
