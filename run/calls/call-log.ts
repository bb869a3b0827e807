/**
 * The calls of participants' functions in one run. A history cannot replace this log: an operation may call several
 * functions, some calls belong to no operation, and a timeout hides whether its call ever returned.
 */
import { hasBuggified } from "../../sim/buggify.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Run } from "../run.ts";
import { errorKind } from "../verdict/text-kinds.ts";

/** What a ready workload demands of the calls of its participants. */
export type CallRules = {
  /** Whether a call that throws or never returns fails a run without faults. */
  readonly isStrict: boolean;
  readonly timeoutUs: number;
  /** The functions that need not return. */
  readonly mayWait: readonly string[];
};

/** One boot of a participant, or of a server that is asked for its state. */
export type Caller = {
  readonly rules: CallRules;
  /** The hosts of all participants of its workload. */
  readonly participants: readonly string[];
  /** For each function that writes, an operation that calls it. `id` is unique in the run. */
  readonly writes: ReadonlyMap<string, (id: number) => Promise<unknown>>;
};

export type Boot = Caller & {
  readonly host: string;
  readonly open: Set<LoggedCall>;
  /** For each function, when the latest of its calls began that has had a response. */
  readonly answeredUs: Map<string, number>;
  /** When a call last threw a timeout. */
  timedOutUs: number;
  /** Whether it has had a success. */
  isServing: boolean;
};

export type LoggedCall = {
  readonly f: string;
  readonly args: readonly unknown[];
  readonly boot: Boot;
  readonly startUs: number;
  /** Whether every participant had had a success when it began. */
  readonly isWarm: boolean;
};

/** The first error of one kind that a function threw without a fault. `lines` begin with the error itself. */
export type Throw = {
  readonly call: LoggedCall;
  readonly timeUs: number;
  readonly lines: readonly string[];
  readonly overlapping: readonly LoggedCall[];
  times: number;
  /** The add-ons and APIs that Seedbed has refused during every call that threw it. */
  refusals: readonly string[];
};

/** Errors may have words that differ in each call. */
const KINDS_MAX = 10;

/** Wrappers copy a Host, but keep its `boot`. */
const logs: WeakMap<Host["boot"] | Control, CallLog> = new WeakMap();

export function callLogOf(owner: Host["boot"] | Control): CallLog | undefined {
  return logs.get(owner);
}

export class CallLog {
  /** The functions that have succeeded. */
  readonly succeeded: Set<string> = new Set();
  /** By kind of failure. */
  readonly throws: Map<string, Throw> = new Map();
  /** The errors that the test expects, and that a call threw. */
  readonly expected: Set<string> = new Set();
  /** The writes that had no response at the deadline for the last writes. */
  unanswered: readonly string[] = [];
  /** When a host was first stopped on purpose, or crashed in a test that tolerates that. It excuses later calls. */
  calmUntilUs: number = Number.POSITIVE_INFINITY;
  endedCount = 0;
  readonly #run: Run;
  readonly #boots: Map<string, Boot> = new Map();
  readonly #slow: Set<string> = new Set();
  #hasFaults = false;

  constructor(run: Run) {
    const { control, scenario } = run;
    this.#run = run;
    logs.set(control, this);
    control.onLifecycle((host, change) => {
      if (change !== "down") return;
      this.#boots.delete(host);
      if (control.host(host).isHeldDown || (scenario.uncaughtIsFailure === false && this.succeeded.size > 0))
        this.calmUntilUs = Math.min(this.calmUntilUs, control.nowUs);
    });
  }

  /** Makes `callLogOf` find this log for a client's boot. */
  attach(host: Host): void {
    logs.set(host.boot, this);
  }

  enrol(host: string, caller: Caller): Boot {
    const boot: Boot = { ...caller, host, open: new Set(), answeredUs: new Map(), timedOutUs: 0, isServing: false };
    this.#boots.set(host, boot);
    return boot;
  }

  /** Those that are running. */
  get boots(): Boot[] {
    return [...this.#boots.values()];
  }

  /** Whether the run has had no fault and no action so far. */
  get isCalm(): boolean {
    const { nemesis, unplanned, input } = this.#run;
    this.#hasFaults ||= nemesis.windows({ hasActions: true }).length + unplanned.length + input.choices.length > 0;
    return !this.#hasFaults;
  }

  begin(boot: Boot, f: string, args: readonly unknown[]): LoggedCall {
    const isWarm = boot.participants.every((host) => this.#boots.get(host)?.isServing === true);
    const call = { f, args, boot, startUs: this.#run.control.nowUs, isWarm };
    boot.open.add(call);
    return call;
  }

  /** "timed-out": the participant has given up by itself, which is no response of the system. */
  end(call: LoggedCall, how: "succeeded" | "refused" | "timed-out" | "ended"): void {
    const { f, boot, startUs } = call;
    this.endedCount++;
    boot.open.delete(call);
    if (how === "timed-out") boot.timedOutUs = this.#run.control.nowUs;
    else boot.answeredUs.set(f, Math.max(startUs, boot.answeredUs.get(f) ?? 0));
    if (how === "timed-out" || this.#isOld(call)) this.#slow.add(f);
    if (how === "succeeded") this.succeeded.add(f);
    // A follower may refuse every call, so its refusal counts once another participant has had a success.
    boot.isServing ||= how === "succeeded" || (how === "refused" && this.succeeded.size > 0);
  }

  /** For an error that the test does not expect. `details` is called only for the first one of its kind. */
  threw(call: LoggedCall, error: string, details: () => readonly string[]): void {
    const { nowUs: timeUs, world } = this.#run.control;
    // A guest's `process.exit` unwinds its stack with an error.
    if (this.#boots.get(call.boot.host) !== call.boot) return;
    if (!call.isWarm || !this.isCalm || timeUs >= this.calmUntilUs || hasBuggified(world)) return;
    const kind = `${call.f}() threw ${errorKind(error, [])}`;
    const refusals = this.refusalsDuring(call);
    const first = this.throws.get(kind);
    if (first !== undefined) {
      first.times++;
      first.refusals = first.refusals.filter((what) => refusals.includes(what));
    } else if (this.throws.size < KINDS_MAX) {
      const lines = [error, ...details()];
      this.throws.set(kind, { call, timeUs, lines, overlapping: this.open(), times: 1, refusals });
    }
  }

  /** What Seedbed has refused to any program since the call began. */
  refusalsDuring({ startUs }: LoggedCall): string[] {
    const denials = [...this.#run.control.world.properties.denials.values()];
    return denials.filter(({ lastUs = -1 }) => lastUs >= startUs).map(({ what }) => what);
  }

  /** The open calls of the functions that must return, the oldest first. */
  open(): LoggedCall[] {
    const calls = this.boots.flatMap(({ open, rules }) => [...open].filter(({ f }) => !rules.mayWait.includes(f)));
    return calls.sort((x, y) => x.startUs - y.startUs);
  }

  /** The open calls that have passed their timeout. */
  overdue(): LoggedCall[] {
    return this.open().filter((call) => this.#isOld(call));
  }

  /** Whether a call of this function has passed its timeout, or has thrown one. */
  hasWaited(f: string): boolean {
    return this.#slow.has(f) || this.overdue().some((call) => call.f === f);
  }

  #isOld({ startUs, boot }: LoggedCall): boolean {
    return this.#run.control.nowUs - startUs > boot.rules.timeoutUs;
  }
}
