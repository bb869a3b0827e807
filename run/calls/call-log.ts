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

/** The checks of calls that an edition selects (workloads/editions.ts). */
export type CallChecks = {
  /** A call that throws or never returns fails a run without faults. */
  readonly checksCalls: boolean;
  /** The words of an error do not excuse it, unless the run has the load or the overlap that they claim. */
  readonly excusesNeedFacts: boolean;
  /** After healing, the open calls must end before any new call begins. */
  readonly awaitsOpenCalls: boolean;
  /** A last write that throws an unexpected error has had no response. */
  readonly errorIsNoResponse: boolean;
  /** The start of the system does not excuse a programming error. */
  readonly blamesEarlyMistakes: boolean;
};

/** What a ready workload demands of the calls of its participants. */
export type CallRules = CallChecks & {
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
  /** The functions that have returned, or thrown an expected error. Any other function may still wait for a dependency. */
  readonly started: Set<string>;
  /** For each function, its latest error that the test does not expect. */
  readonly lastErrors: Map<string, string>;
  /** Whether any call of this boot has succeeded. */
  isServing: boolean;
};

export type LoggedCall = {
  readonly f: string;
  readonly args: readonly unknown[];
  readonly boot: Boot;
  readonly startUs: number;
  /** Whether every participant had had a success when the call began. */
  readonly isWarm: boolean;
  /** Whether the call's function was not yet in its boot's `started`. */
  readonly isEarly: boolean;
  /** How many calls had ended when this one began. This orders the calls of one moment. */
  readonly endedBefore: number;
  /** Whether the call has given up waiting, as its error or its timer shows, even if the test expects that. */
  hasTimedOut?: boolean;
  /** `number` counts the ends of a run from 0. */
  end?: { readonly how: Ending; readonly timeUs: number; readonly number: number };
};

/**
 * "timed-out": the call has waited, and its error names a timeout, which is no response of the system. "threw": any other error
 * that the test does not expect. "ended": an expected error, or a result that says nothing about the system.
 */
export type Ending = "succeeded" | "refused" | "timed-out" | "threw" | "ended";

/** What a workload knows about an error from the error itself and from the test's definition. */
export type ErrorFacts = {
  /** The first line of the error, with its code. */
  readonly text: string;
  /** The test lists the error in `expectedErrors`. */
  readonly isExpected: boolean;
  /** The workload gives its own meaning to the error, or the function may wait and has timed out. */
  readonly isAllowed: boolean;
  /** The cause that the error points to. The run must confirm it. */
  readonly claim: "load" | "conflict" | null;
};

/** An error of a call, with the state of the run when it was thrown. excuses.ts decides whether the call is to blame. */
export type LoggedError = ErrorFacts & {
  readonly call: LoggedCall;
  /** The error's stack frames and causes. Empty for an expected error, and after the first fault. */
  readonly details: readonly string[];
  /** The error came about as soon as a reply does. */
  readonly isPrompt: boolean;
  /** The caller's process had ended. Seedbed unwinds the stack of such a guest with an error. */
  readonly isAfterExit: boolean;
  readonly isAfterFault: boolean;
  /** The error came after `CallLog.calmUntilUs`. */
  readonly isAfterOutage: boolean;
  readonly isAfterBuggify: boolean;
  /** The add-ons and APIs that Seedbed has refused during the call. */
  readonly refusals: readonly string[];
};

/** Wrappers copy a Host, but keep its `boot`. */
const logs: WeakMap<Host["boot"] | Control, CallLog> = new WeakMap();

/** Returns the log of the run that has this `Control` or this boot of a client, or undefined outside of a run. */
export function callLogOf(owner: Host["boot"] | Control): CallLog | undefined {
  return logs.get(owner);
}

export class CallLog {
  readonly run: Run;
  /** The functions that have succeeded. */
  readonly succeeded: Set<string> = new Set();
  /** The calls, in the order in which they began. */
  readonly all: LoggedCall[] = [];
  /** Every error that a call has thrown. */
  readonly errors: LoggedError[] = [];
  /** With `excusesNeedFacts`: the texts of those errors, as an operation reports them. */
  readonly thrownTexts: Set<string> = new Set();
  readonly activity: Activity;
  /** What must come true after healing if no call is open, before any new operation. */
  readonly atRest: Eventually[] = [];
  /** The errors that the test expects, and that a call threw. */
  readonly expected: Set<string> = new Set();
  /** The errors that their words do not show to be timeouts, and with which a call's own timer has ended it. */
  readonly timeouts: Set<string> = new Set();
  /** The errors that followed a reply in which a server reported a conflict. */
  readonly conflicts: Set<string> = new Set();
  /** The functions that only threw expected errors after healing, so that liveness was not tested. */
  declined: readonly string[] = [];
  /** What `atRest()` has reported in its latest round. */
  restProblems: readonly string[] = [];
  /** The writes that had no response at the deadline for the last writes. */
  unanswered: readonly string[] = [];
  /** When a host was first stopped on purpose, or crashed in a test that tolerates that. */
  calmUntilUs: number = Number.POSITIVE_INFINITY;
  endedCount = 0;
  /** Whether any participant or server has registered. Only a ready workload does that. */
  hasCallers = false;
  readonly #boots: Map<string, Boot> = new Map();
  readonly #slow: Set<string> = new Set();
  /** The details of each error, by its function and text. */
  readonly #details: Map<string, readonly string[]> = new Map();
  #hasFaults = false;

  constructor(run: Run) {
    const { control, scenario } = run;
    this.run = run;
    this.activity = new Activity(this);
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

  register(host: string, caller: Caller): Boot {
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
    this.hasCallers = true;
    return boot;
  }

  /** The boots that are running. */
  get boots(): Boot[] {
    return [...this.#boots.values()];
  }

  /** Whether the edition of any running participant has this check. */
  requires(check: keyof CallChecks): boolean {
    return this.boots.some(({ rules }) => rules[check]);
  }

  /** Whether the run has had no fault and no action so far. */
  get isCalm(): boolean {
    const { nemesis, unplanned, input } = this.run;
    this.#hasFaults ||= nemesis.windows({ hasActions: true }).length + unplanned.length + input.choices.length > 0;
    return !this.#hasFaults;
  }

  begin(boot: Boot, f: string, args: readonly unknown[]): LoggedCall {
    const isWarm = boot.participants.every((host) => this.#boots.get(host)?.isServing === true);
    const startUs = this.run.control.nowUs;
    const call = { f, args, boot, startUs, isWarm, isEarly: !boot.started.has(f), endedBefore: this.endedCount };
    this.activity.began(call);
    this.all.push(call);
    boot.open.add(call);
    return call;
  }

  end(call: LoggedCall, how: Ending): void {
    const { f, boot, startUs } = call;
    call.end = { how, timeUs: this.run.control.nowUs, number: this.endedCount++ };
    boot.open.delete(call);
    this.activity.ended(call);
    if (how === "timed-out" || (how === "threw" && boot.rules.errorIsNoResponse)) boot.failedUs = call.end.timeUs;
    else boot.answeredUs.set(f, Math.max(startUs, boot.answeredUs.get(f) ?? 0));
    if (how !== "timed-out" && how !== "threw") boot.started.add(f);
    if (how === "timed-out" || this.#isOld(call)) this.#slow.add(f);
    if (how === "succeeded") this.succeeded.add(f);
    // A follower may refuse every call, so its refusal counts once another participant has had a success.
    boot.isServing ||= how === "succeeded" || (how === "refused" && this.succeeded.size > 0);
  }

  /** Logs the error of a call. `readDetails` is slow, and is called only for the first error with its text. */
  threw(call: LoggedCall, facts: ErrorFacts, readDetails: () => readonly string[]): void {
    const { nowUs, world } = this.run.control;
    const key = `${call.f} ${facts.text}`;
    const isAfterFault = !this.isCalm;
    const isAfterExit = this.#boots.get(call.boot.host) !== call.boot;
    const mayBeShown = !facts.isExpected && !isAfterFault && !isAfterExit;
    if (mayBeShown && !this.#details.has(key)) this.#details.set(key, readDetails());
    this.errors.push({
      ...facts,
      call,
      details: mayBeShown ? this.#details.get(key)! : [],
      isPrompt: this.activity.isPrompt(call),
      isAfterExit,
      isAfterFault,
      isAfterOutage: nowUs >= this.calmUntilUs,
      isAfterBuggify: hasBuggified(world),
      refusals: this.refusalsDuring(call),
    });
  }

  /** Whether the error of an operation is that of a call. An operation may put its step before it, and cut it short. */
  wasThrownByCall(error: string): boolean {
    const text = error.replace(/^\w+\(\): /, "");
    return this.thrownTexts.has(text) || [...this.thrownTexts].some((each) => each.startsWith(text));
  }

  /** What Seedbed has refused to any program since the call began. */
  refusalsDuring({ startUs }: LoggedCall): string[] {
    const denials = [...this.run.control.world.properties.denials.values()];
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
    return this.run.control.nowUs - startUs > boot.rules.timeoutUs;
  }
}

/** When a call ended, or Infinity while it is open. */
export function endUsOf({ end }: LoggedCall): number {
  return end?.timeUs ?? Infinity;
}

/** Whether `call` began before `other` had ended. */
export function beganBeforeEndOf(call: LoggedCall, other: LoggedCall): boolean {
  return call.endedBefore <= (other.end?.number ?? Infinity);
}
