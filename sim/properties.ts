/**
 * What code under test and monitors claim about a run: safety (always), reachability (sometimes), marks, uncaught
 * errors.
 *
 * A violation is recorded, never thrown: the system's bugs end in a verdict, not in an exception of ours.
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
  /** For display only. Error messages differ between engines, so they never enter a digest. */
  readonly error: string;
};

/** An add-on or API that Seedbed refused, or a name that did not resolve. */
export type Denial = {
  /** "optional": a refused add-on that its importer lists among its optional dependencies. */
  readonly kind: "refused" | "optional" | "unresolved";
  /** The message of the refusal, or the name. */
  readonly what: string;
  readonly host: string;
  readonly refusal?: Refusal | undefined;
  /** The latest event in which it happened. */
  readonly eventIndex: number;
  readonly firstUs?: number | undefined;
  readonly lastUs?: number | undefined;
  /** When the boot began in which it happened last. */
  readonly bootUs?: number | undefined;
};

const VIOLATIONS_MAX = 100;

export class Properties {
  readonly violations: Violation[] = [];
  readonly uncaught: Uncaught[] = [];
  readonly agreement: Agreement = new Agreement();
  /** Whether each reachability property was ever true in this run. */
  readonly sometimes: Map<string, boolean> = new Map();
  /** The smallest distance reported for each reachability property. */
  readonly distances: Map<string, number> = new Map();
  readonly marks: Map<string, number> = new Map();
  /** One for each host and subject. */
  readonly denials: Map<string, Denial> = new Map();
  /** What the limits of Seedbed and its servers keep this run from testing. */
  readonly leftOut: Set<string> = new Set();
  /** Whether a program has called `always` for a property of its own. */
  hasAssertions = false;
  /** Called at each recorded violation; the run may want to stop. */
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
