/**
 * Checks that each granted administrative request took effect, and that ranges split, merge or move only on request or
 * through an enabled policy.
 */
import type { Monitor } from "../monitor.ts";
import type { RangeFacts, RangeLayout } from "./layout.ts";
import type { RangeStepRecord } from "./record.ts";
import { Findings, isWithin, type RangeRecords, type RequestRecord } from "./records.ts";

/**
 * The kinds of change that the range store may make without an operator's request. Only `repairs`, which follow faults,
 * justify abandoning a replica move.
 */
export type Automatic = { readonly [policy in "splits" | "merges" | "moves" | "repairs"]: boolean };

export class RequestMonitor extends Findings implements Monitor<RangeRecords> {
  readonly name = "ranges-requests";
  readonly listens: Monitor<RangeRecords>["listens"] = {
    "ranges.request": (request) => {
      this.#asked.add(request.kind).add(`${request.kind} ${request.key}`);
      this.#unmet.add(request);
    },
    "ranges.answer": ({ request, isGranted }) => {
      this.#dropMet();
      const { kind, key } = request;
      const isUnmet = this.#unmet.delete(request);
      this.require(
        !isGranted || !isUnmet,
        () => `a ${kind} of ${JSON.stringify(key)} was granted, but never happened.`,
      );
    },
    "ranges.step": (step) => this.#step(step),
  };
  readonly #layout: RangeLayout;
  readonly #automatic: Automatic;
  readonly #asked: Set<string> = new Set();
  /** The unanswered requests whose intended result has not held at any time since they were sent. */
  readonly #unmet: Set<RequestRecord> = new Set();
  /** The ranges whose members are changing. */
  readonly #changing: Set<number> = new Set();

  constructor(layout: RangeLayout, automatic: Automatic) {
    super();
    this.#layout = layout;
    this.#automatic = automatic;
  }

  #step(step: RangeStepRecord): void {
    if (this.#layout.before(step) === undefined) return;
    this.#dropMet();
    this.require(this.#hasCause(step), () => `range ${step.descriptor.id} took the step ${step.kind} without a cause.`);
    if (step.kind === "begin-change") this.#changing.add(step.descriptor.id);
    if (step.kind === "end-change") this.#changing.delete(step.descriptor.id);
  }

  #hasCause(step: RangeStepRecord): boolean {
    const { splits, merges, moves, repairs } = this.#automatic;
    const mayMove = moves || repairs || this.#asked.has("move") || this.#asked.has("leave");
    if (step.kind === "split") return splits || this.#asked.has(`split ${step.right.start}`);
    if (step.kind === "freeze") return merges || this.#asked.has(`merge ${step.descriptor.start}`);
    if (step.kind === "release") return mayMove || this.#asked.has("lease");
    return step.kind !== "begin-change" || (this.#changing.has(step.descriptor.id) ? repairs : mayMove);
  }

  #dropMet(): void {
    const ranges = [...this.#layout.ranges.values()];
    for (const request of this.#unmet) {
      const span = { start: request.key, end: `${request.key}\0` };
      const owner = ranges.find(({ descriptor }) => isWithin(span, descriptor));
      if (owner === undefined || isMet(request, owner)) this.#unmet.delete(request);
    }
  }
}

function isMet({ kind, key, node }: RequestRecord, { descriptor, lease }: RangeFacts): boolean {
  const member = descriptor.members.find((each) => each.node === node);
  if (kind === "split" || kind === "merge") return (descriptor.start === key) === (kind === "split");
  return kind === "leave" || (member !== undefined && (kind === "move" || lease.member === member.id));
}
