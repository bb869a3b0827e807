/**
 * Checks replicas at every change of their state, not only when a client reads. It requires that:
 *
 * - replicas with the same updates of an object, and the same trimmed history, have the same state at any time;
 * - within one boot, the sets of contained updates and of durable updates only grow;
 * - every durable update is also contained in the state.
 */
import { bootNames } from "../boot-names.ts";
import type { Violation } from "../monitor.ts";
import { type Contents, describeContents, firstMissing, keyOfContents, nameOf, namesOf } from "./contents.ts";

export type ReplicaStep = {
  readonly replica: string;
  readonly incarnation: number;
  /** The object's key; "" if the replica has a single object. */
  readonly key: string;
  readonly holds: Contents;
  /** The updates that would survive a power loss now. */
  readonly durable: Contents;
  /** Identifies how much history the replica has trimmed. States are compared only if they agree on this. */
  readonly trimmed: string;
  /** A digest of the state. */
  readonly state: string;
  /** Returns the replica's state, or a string that says why it cannot be shown. Called only to report a difference. */
  readonly inspect?: () => unknown;
};

export class ReplicaMonitor {
  readonly violations: Violation[] = [];
  readonly #last: Map<string, ReplicaStep> = new Map();
  readonly #states: Map<string, ReplicaStep> = new Map();

  observe(step: ReplicaStep): void {
    const { replica, key, holds, durable } = step;
    const place = `${replica} ${key}`;
    const before = this.#last.get(place);
    this.#last.set(place, step);
    if (before !== undefined && before.incarnation === step.incarnation) {
      this.#demandAll(holds, before.holds, `${replica} no longer contains`);
      this.#demandAll(durable, before.durable, `${replica} no longer has a durable copy of`);
    }
    this.#demandAll(holds, durable, `${replica} has a durable copy of an update that its state lacks:`);
    const name = `${key} ${keyOfContents(holds)} | ${step.trimmed}`;
    const twin = this.#states.get(name);
    if (twin === undefined) this.#states.set(name, step);
    else if (twin.state !== step.state) {
      const of = key === "" ? "" : ` of ${key}`;
      const actual = step.inspect?.();
      const expected = twin.inspect?.();
      const flaw = [actual, expected].find((each) => typeof each === "string");
      const [mine, other] = bootNames({ ...step, host: replica }, { ...twin, host: twin.replica });
      const why = flaw === undefined ? "" : `; the state of ${flaw === actual ? mine : other} is ${flaw}`;
      const sides = [`at ${mine}`, `at ${other}`] as const;
      this.violations.push({
        message: `${other} and ${mine} contain the same updates but have different states: ${describeContents(holds)}${why}`,
        differences: flaw === undefined ? [{ about: `state${of}`, actual, expected, sides }] : [],
        about: [`value${of}`, `state${of}`, ...namesOf(holds)],
      });
    }
  }

  #demandAll(whole: Contents, part: Contents, lacks: string): void {
    const missing = firstMissing(whole, part);
    if (missing !== null) this.violations.push({ message: `${lacks} ${nameOf(missing)}.` });
  }
}
