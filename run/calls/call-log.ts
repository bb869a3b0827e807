/**
 * The calls of participants' functions in one run. A history cannot replace this log: an operation may call several
 * functions, some calls belong to no operation, and a timeout hides whether its call ever returned.
 */
import { hasBuggified } from "../../sim/buggify.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Run } from "../run.ts";
import type { Eventually } from "../scenario.ts";
import { Activity } from "./activity.ts";

/** What a ready workload demands of the calls of its participants. */
export type CallRules = {
  /** Whether a call that throws or never returns fails a run without faults. */
  readonly isStrict: boolean;
  /** From edition "0.9" on: words alone excuse no error, and calls must also end well once the faults are over. */
  readonly needsFacts: boolean;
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
  /** When a call last ended with an error that does not count as a response. */
  failedUs: number;
  /** The functions that have returned, or thrown an expected error. The others may still wait for a dependency. */
  readonly started: Set<string>;
  /** For each function, its latest error that the test does not expect. */
  readonly lastErrors: Map<string, string>;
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
  /** Whether its function was not yet among those that its boot has `started`. */
  readonly isEarly: boolean;
  /** How many calls had ended when it began. This orders the calls of one moment. */
  readonly endedBefore: number;
  /** Whether it has waited and thrown a timeout, even one that the test expects. */
  hasGivenUp?: boolean;
  /** `number` counts the ends of a run from 0. */
  end?: { readonly how: Ending; readonly timeUs: number; readonly number: number };
};

/**
 * "timed-out": the participant has waited and given up, which is no response of the system. "threw": any other error
 * that the test does not expect. "ended": an expected error, or a result that says nothing about the system.
 */
export type Ending = "succeeded" | "refused" | "timed-out" | "threw" | "ended";

/** An unexpected error before any fault. throws.ts decides whether its call is to blame. */
export type LoggedError = {
  readonly call: LoggedCall;
  /** They begin with the error itself. */
  readonly lines: readonly string[];
  /** The excuse that its words ask for. */
  readonly claim: "load" | "conflict" | null;
  /** Whether it came about as soon as a reply does. */
  readonly isPrompt: boolean;
  /** The add-ons and APIs that Seedbed has refused during the call. */
  readonly refusals: readonly string[];
};

/** Wrappers copy a Host, but keep its `boot`. */
const logs: WeakMap<Host["boot"] | Control, CallLog> = new WeakMap();

export function callLogOf(owner: Host["boot"] | Control): CallLog | undefined {
  return logs.get(owner);
}

export class CallLog {
  /** The functions that have succeeded. */
  readonly succeeded: Set<string> = new Set();
  /** In the order in which they began. */
  readonly all: LoggedCall[] = [];
  readonly errors: LoggedError[] = [];
  /** With `needsFacts`: the unexpected errors since the first fault. */
  readonly errorsAfterFaults: { readonly call: LoggedCall; readonly error: string }[] = [];
  /** The texts of all errors that calls with `needsFacts` threw. */
  readonly judged: Set<string> = new Set();
  readonly activity: Activity;
  /** What must come true after healing if no call is open, before any new operation. */
  readonly atRest: Eventually[] = [];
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
  /** By function and error, because a stack trace is slow to read. */
  readonly #lines: Map<string, readonly string[]> = new Map();
  #hasFaults = false;

  constructor(run: Run) {
    const { control, scenario } = run;
    this.#run = run;
    this.activity = new Activity(run);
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
    const boot: Boot = {
      ...caller,
      host,
      open: new Set(),
      answeredUs: new Map(),
      failedUs: 0,
      started: new Set(),
      lastErrors: new Map(),
      isServing: false,
    };
    this.#boots.set(host, boot);
    return boot;
  }

  /** Those that are running. */
  get boots(): Boot[] {
    return [...this.#boots.values()];
  }

  get needsFacts(): boolean {
    return this.boots.some(({ rules }) => rules.needsFacts);
  }

  /** Whether the run has had no fault and no action so far. */
  get isCalm(): boolean {
    const { nemesis, unplanned, input } = this.#run;
    this.#hasFaults ||= nemesis.windows({ hasActions: true }).length + unplanned.length + input.choices.length > 0;
    return !this.#hasFaults;
  }

  begin(boot: Boot, f: string, args: readonly unknown[]): LoggedCall {
    const isWarm = boot.participants.every((host) => this.#boots.get(host)?.isServing === true);
    const startUs = this.#run.control.nowUs;
    const call = { f, args, boot, startUs, isWarm, isEarly: !boot.started.has(f), endedBefore: this.endedCount };
    this.activity.began(call);
    this.all.push(call);
    boot.open.add(call);
    return call;
  }

  end(call: LoggedCall, how: Ending): void {
    const { f, boot, startUs } = call;
    call.end = { how, timeUs: this.#run.control.nowUs, number: this.endedCount++ };
    boot.open.delete(call);
    this.activity.ended(call);
    if (how === "timed-out" || (how === "threw" && boot.rules.needsFacts)) boot.failedUs = call.end.timeUs;
    else boot.answeredUs.set(f, Math.max(startUs, boot.answeredUs.get(f) ?? 0));
    if (how !== "timed-out" && how !== "threw") boot.started.add(f);
    if (how === "timed-out" || this.#isOld(call)) this.#slow.add(f);
    if (how === "succeeded") this.succeeded.add(f);
    // A follower may refuse every call, so its refusal counts once another participant has had a success.
    boot.isServing ||= how === "succeeded" || (how === "refused" && this.succeeded.size > 0);
  }

  /** For an error that the test does not expect. `details` is called only for the first one with its text. */
  threw(call: LoggedCall, error: string, claim: LoggedError["claim"], details: () => readonly string[]): void {
    const { nowUs: timeUs, world } = this.#run.control;
    // A guest's `process.exit` unwinds its stack with an error.
    if (this.#boots.get(call.boot.host) !== call.boot) return;
    if (call.boot.rules.needsFacts && claim === null && !this.isCalm) this.errorsAfterFaults.push({ call, error });
    const mayBeJudged = call.isWarm || (call.isEarly && call.boot.rules.needsFacts);
    if (!mayBeJudged || !this.isCalm || timeUs >= this.calmUntilUs || hasBuggified(world)) return;
    const key = `${call.f} ${error}`;
    const lines = this.#lines.get(key) ?? [error, ...details()];
    this.#lines.set(key, lines);
    this.errors.push({
      call,
      lines,
      claim,
      isPrompt: this.activity.isPrompt(call),
      refusals: this.refusalsDuring(call),
    });
  }

  /** An operation may put the name of its step before the error, and cut it short. */
  hasJudged(error: string): boolean {
    const text = error.replace(/^\w+\(\): /, "");
    return this.judged.has(text) || [...this.judged].some((each) => each.startsWith(text));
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
