/**
 * Records the results of a run's properties: violations of safety properties (`always`), reachability properties
 * (`sometimes`), marks and uncaught errors.
 *
 * A violation is recorded and never thrown, because a bug in the system under test must lead to a verdict, not to an
 * exception in Seedbed.
 */
import { Agreement } from "./agreement.ts";
import type { Refusal } from "./engine.ts";
import type { PlainData } from "./host.ts";

export type Violation = {
  readonly property: string;
  readonly host: string | null;
  readonly timeUs: number;
  readonly eventIndex: number;
  readonly details: PlainData;
};

export type Uncaught = {
  readonly host: string;
  readonly incarnation: number;
  readonly timeUs: number;
  readonly eventIndex: number;
  /** The error's text, for display only. Error messages differ between engines, so they never enter a digest. */
  readonly error: string;
};

/** A native add-on or API that Seedbed refused to provide to a guest, or a host name that did not resolve. */
export type Denial = {
  /** The type of denial. "optional" is a refused add-on that its importer lists among its optional dependencies. */
  readonly kind: "refused" | "optional" | "unresolved";
  /** The message of the refusal, or the name that did not resolve. */
  readonly what: string;
  readonly host: string;
  readonly refusal?: Refusal | undefined;
  /** The number of the last event in which this denial occurred. */
  readonly eventIndex: number;
  readonly firstUs?: number | undefined;
  readonly lastUs?: number | undefined;
  /** The start time of the boot in which this denial last occurred. */
  readonly bootUs?: number | undefined;
};

/** Maximum number of violations, of uncaught errors and of denials that a run records. */
export const VIOLATIONS_MAX = 100;

export class Properties {
  readonly violations: Violation[] = [];
  readonly uncaught: Uncaught[] = [];
  readonly agreement: Agreement = new Agreement();
  /** Whether each reachability property was ever true in this run. */
  readonly sometimes: Map<string, boolean> = new Map();
  /** The smallest distance reported for each reachability property. */
  readonly distances: Map<string, number> = new Map();
  readonly marks: Map<string, number> = new Map();
  /** The refused add-ons and APIs, and the unresolved names, with one entry for each host and message. */
  readonly denials: Map<string, Denial> = new Map();
  /** Descriptions of what this run could not test because of limitations of Seedbed or its emulated servers. */
  readonly leftOut: Set<string> = new Set();
  /** True if a program has called `host.always` for one of its own properties. */
  hasAssertions = false;
  /** Called after each violation, so that the run can stop early. */
  onViolation: () => void = () => {};
  /** Called at each recorded uncaught error. */
  onUncaught: () => void = () => {};

  violate(violation: Violation): void {
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push(violation);
    this.onViolation();
  }

  recordUncaught(uncaught: Uncaught): void {
    if (this.uncaught.length < VIOLATIONS_MAX) this.uncaught.push(uncaught);
    this.onUncaught();
  }

  deny(denial: Denial): void {
    const key = `${denial.host} ${denial.what}`;
    const earlier = this.denials.get(key);
    if (earlier === undefined && this.denials.size >= VIOLATIONS_MAX) return;
    const refusal = denial.refusal ?? earlier?.refusal;
    this.denials.set(key, { ...denial, refusal, firstUs: earlier?.firstUs ?? denial.lastUs });
  }

  see(name: string, isTrue: boolean, distance: number = Number.NaN): void {
    if (Number.isFinite(distance)) this.distances.set(name, Math.min(distance, this.distances.get(name) ?? distance));
    if (isTrue) this.sometimes.set(name, true);
    else if (!this.sometimes.has(name)) this.sometimes.set(name, false);
  }

  mark(name: string): void {
    this.marks.set(name, (this.marks.get(name) ?? 0) + 1);
  }
}
