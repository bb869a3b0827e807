/**
 * Watches replicas step by step: at every change of what one contains, not only where a client reads.
 *
 * Demanded: replicas that contain the same updates of an object, and have forgotten the same history, have the same
 * state, whenever and wherever that is; within one boot what is contained and what is durable only grow; what is
 * durable is contained.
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
  /** Identifies the history that was trimmed. */
  readonly trimmed: string;
  /** A digest of the state. */
  readonly state: string;
  /** The state itself, or a string that says why it cannot be shown. Called only to show a difference. */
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
