/**
 * The log of all calls to participants' functions in one run. The history cannot replace this log: an operation may
 * call several functions, some calls belong to no operation, and a timeout hides whether its call ever returned.
 */
import { hasBuggified } from "../../sim/buggify.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Run } from "../../run/run.ts";
import type { Eventually, PlannedOperation } from "../../run/scenario.ts";
import { Activity } from "./activity.ts";

/** The requirements that a ready workload places on the calls of its participants. */
export type CallRules = {
  readonly timeoutUs: number;
  /** The names of the functions that are allowed to block forever. */
  readonly mayWait: readonly string[];
};

/** Describes a process whose calls are logged: one boot of a participant, or of a server whose `state()` is read. */
export type Caller = {
  readonly rules: CallRules;
  /** The host names of all participants in the caller's workload. */
  readonly participants: readonly string[];
  /** Maps the name of each write function to an operation that calls it. The argument `id` is unique in the run. */
  readonly writes: ReadonlyMap<string, (id: number) => Pick<PlannedOperation, "f" | "key" | "value">>;
};

export type Boot = Caller & {
  readonly host: string;
  readonly open: Set<LoggedCall>;
  /** Maps each function's name to the start time of its latest call that got a response. */
  readonly answeredUs: Map<string, number>;
  /** The latest time at which a call ended with an error that does not count as a response, or 0. */
  failedUs: number;
  /**
   * The names of the functions that have returned, or thrown an expected error. Any other function may still be waiting
   * for a dependency to start.
   */
  readonly started: Set<string>;
  /** Maps each function's name to the text of its latest unexpected error. */
  readonly lastErrors: Map<string, string>;
  /** True once a call of this boot has succeeded, or was refused after some participant's call had succeeded. */
  isServing: boolean;
};

export type LoggedCall = {
  /** The call's position in `CallLog.all`. */
  readonly index: number;
  readonly f: string;
  readonly args: readonly unknown[];
  readonly boot: Boot;
  readonly startUs: number;
  /** The number of the event in which the call began. */
  readonly startEvent: number;
  /** True if every participant was serving (`Boot.isServing`) when the call began. */
  readonly isWarm: boolean;
  /** True if the function had not yet returned, or thrown an expected error, in this boot when the call began. */
  readonly isEarly: boolean;
  /** The number of calls that had ended when this call began. It orders starts and ends with equal timestamps. */
  readonly endedBefore: number;
  /** True if the call timed out, as its error text or its own timer shows, even if the test expects that error. */
  hasTimedOut?: boolean;
  /** When the call's own code last sent a message after healing. It is recorded only where lost-calls.ts needs it. */
  sentUs?: number;
  /**
   * How and when the call ended; absent while it is open. `number` is its position among the run's ended calls, from 0.
   */
  end?: { readonly how: Ending; readonly timeUs: number; readonly event: number; readonly number: number };
};

/**
 * How a call ended.
 * - "refused": the participant declined the call, as a follower does.
 * - "timed-out": the call waited and then threw a timeout, which does not count as a response of the system.
 * - "threw": the call threw any other unexpected error.
 * - "ended": the call threw an expected error, or returned a result that says nothing about the system.
 */
export type Ending = "succeeded" | "refused" | "timed-out" | "threw" | "ended";

/** The classification of a call's error, based only on the error itself and on the test's definition. */
export type ErrorFacts = {
  /** The first line of the error, with its code. */
  readonly text: string;
  /** True if the test lists the error in `expectedErrors`. */
  readonly isExpected: boolean;
  /** True if the workload handles this error itself, or if the function is in `mayWait` and has timed out. */
  readonly isAllowed: boolean;
  /** The cause that the error suggests, or null. It excuses the error only as the rules in excuses.ts allow. */
  readonly claim: "load" | "conflict" | null;
};

/** An error of a call, with the state of the run when it was thrown. excuses.ts decides whether the call is to blame. */
export type LoggedError = ErrorFacts & {
  readonly call: LoggedCall;
  /** The error's stack frames and causes. Empty for an expected error, and after the first fault. */
  readonly details: readonly string[];
  /** True if the call threw within about the time of an ordinary reply. */
  readonly isPrompt: boolean;
  /**
   * True if the caller's process had already ended. Seedbed unwinds the stack of such a guest program with an error.
   */
  readonly isAfterExit: boolean;
  readonly isAfterFault: boolean;
  /**
   * True if the error came after a host was stopped on purpose or had a tolerated crash (`CallLog.firstOutageUs`).
   */
  readonly isAfterOutage: boolean;
  readonly isAfterBuggify: boolean;
  /** The native add-ons and APIs that the simulator refused to provide during the call. */
  readonly refusals: readonly string[];
};

/**
 * Finds the call log by a run's `Control` or by a host's `boot`. The key is `boot` and not the Host, because wrappers
 * copy a Host but keep its `boot`.
 */
const logs: WeakMap<Host["boot"] | Control, CallLog> = new WeakMap();

/**
 * Returns the call log of the run to which this `Control` or this client's boot belongs, or undefined outside a run.
 */
export function callLogOf(owner: Host["boot"] | Control): CallLog | undefined {
  return logs.get(owner);
}

export class CallLog {
  readonly run: Run;
  /** The names of the functions with at least one successful call. */
  readonly succeeded: Set<string> = new Set();
  /** All calls of the run, in the order in which they began. */
  readonly all: LoggedCall[] = [];
  /** Every error that a call has thrown. */
  readonly errors: LoggedError[] = [];
  /** The texts of all errors that calls have thrown, in the form in which the history records them. */
  readonly thrownTexts: Set<string> = new Set();
  readonly activity: Activity;
  /**
   * Liveness conditions to await after healing, before any new operation begins. They are skipped if a call is still
   * open.
   */
  readonly atRest: Eventually[] = [];
  /** The texts of the errors that calls threw and that the test expects. */
  readonly expected: Set<string> = new Set();
  /** The texts of errors that do not read like timeouts, but that a call threw because its own timer fired. */
  readonly timeouts: Set<string> = new Set();
  /** The texts of errors that were thrown after a server's reply reported a conflict. */
  readonly conflicts: Set<string> = new Set();
  /** The names of the functions that threw only expected errors after healing, so that liveness was not tested. */
  declined: readonly string[] = [];
  /** The problems that the participants' `atRest()` functions reported in the latest round of polling. */
  restProblems: readonly string[] = [];
  /** The names of the write functions that gave no response by the deadline of `writes-answer`. */
  unanswered: readonly string[] = [];
  /**
   * The time at which a host was first stopped on purpose, or had a crash that the run continued after. Infinity if
   * neither has happened.
   */
  firstOutageUs: number = Number.POSITIVE_INFINITY;
  endedCount = 0;
  /** True once a participant or server has registered, which happens only in a ready workload. */
  hasCallers = false;
  readonly #boots: Map<string, Boot> = new Map();
  /** Caches the stack frames and causes of each error, keyed by function name and error text. */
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
      const isTolerated = scenario.uncaughtIsFailure === false && this.succeeded.size > 0;
      if (control.host(host).isHeldDown || isTolerated || run.uncaught.hasContinued)
        this.firstOutageUs = Math.min(this.firstOutageUs, control.nowUs);
    });
  }

  /** Makes `callLogOf(host.boot)` return this log. */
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

  /** The registered callers whose processes are still running. */
  get boots(): Boot[] {
    return [...this.#boots.values()];
  }

  /** True if a registered caller is still running. Only then are the calls checked. */
  get hasRunningCallers(): boolean {
    return this.#boots.size > 0;
  }

  /** The time within which an open call must return, once the faults have ended. */
  get returnWithinUs(): number {
    return Math.max(this.run.limits.livenessUsMax, ...this.boots.map(({ rules }) => rules.timeoutUs));
  }

  /** True if the run has had no fault and no action so far. */
  get isFaultFree(): boolean {
    const { nemesis, unplanned, input } = this.run;
    this.#hasFaults ||= nemesis.windows({ hasActions: true }).length + unplanned.length + input.choices.length > 0;
    return !this.#hasFaults;
  }

  begin(boot: Boot, f: string, args: readonly unknown[]): LoggedCall {
    const isWarm = boot.participants.every((host) => this.#boots.get(host)?.isServing === true);
    const { nowUs: startUs, eventCount: startEvent } = this.run.control.world;
    const call = {
      index: this.all.length,
      f,
      args,
      boot,
      startUs,
      startEvent,
      isWarm,
      isEarly: !boot.started.has(f),
      endedBefore: this.endedCount,
    };
    this.activity.began(call);
    this.all.push(call);
    boot.open.add(call);
    return call;
  }

  end(call: LoggedCall, how: Ending): void {
    const { f, boot, startUs } = call;
    const { control } = this.run;
    // On a shared machine, blocking calls advance a thread's own time beyond the simulation's. A call ends at the
    // thread's time.
    const { incarnation } = control.host(boot.host);
    const timeUs = Math.max(control.nowUs, incarnation?.holds ? (incarnation.busyUntilUs ?? 0) : 0);
    call.end = { how, timeUs, event: control.world.eventCount, number: this.endedCount++ };
    boot.open.delete(call);
    this.activity.ended(call);
    if (how === "timed-out" || how === "threw") boot.failedUs = call.end.timeUs;
    else {
      boot.answeredUs.set(f, Math.max(startUs, boot.answeredUs.get(f) ?? 0));
      boot.started.add(f);
    }
    if (how === "succeeded") this.succeeded.add(f);
    // A follower may refuse every call, so its refusal counts as serving once any participant's call has succeeded.
    boot.isServing ||= how === "succeeded" || (how === "refused" && this.succeeded.size > 0);
  }

  /** Logs the error of a call. `readDetails` is slow, so it is called at most once per function and error text. */
  threw(call: LoggedCall, facts: ErrorFacts, readDetails: () => readonly string[]): void {
    const { nowUs, world } = this.run.control;
    const key = `${call.f} ${facts.text}`;
    const isAfterFault = !this.isFaultFree;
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
      isAfterOutage: nowUs >= this.firstOutageUs,
      isAfterBuggify: hasBuggified(world),
      refusals: this.refusalsDuring(call),
    });
  }

  /**
   * True if an operation's error was thrown by a logged call. The operation may have prefixed the text with the name of
   * its step, and truncated it.
   */
  wasThrownByCall(error: string): boolean {
    const text = error.replace(/^\w+\(\): /, "");
    return this.thrownTexts.has(text) || [...this.thrownTexts].some((each) => each.startsWith(text));
  }

  /** Returns the native add-ons and APIs that the simulator has refused to any program since the call began. */
  refusalsDuring({ startUs }: LoggedCall): string[] {
    const denials = [...this.run.control.world.properties.denials.values()];
    return denials.filter(({ lastUs = -1 }) => lastUs >= startUs).map(({ what }) => what);
  }

  /** Returns the open calls, oldest first, except those of functions in `mayWait`. */
  open(): LoggedCall[] {
    const calls = this.boots.flatMap(({ open, rules }) => [...open].filter(({ f }) => !rules.mayWait.includes(f)));
    return calls.sort((x, y) => x.startUs - y.startUs);
  }

  /** Returns the open calls that have passed their timeout, except those of functions in `mayWait`. */
  overdue(): LoggedCall[] {
    return this.open().filter((call) => this.#isOld(call));
  }

  #isOld({ startUs, boot }: LoggedCall): boolean {
    return this.run.control.nowUs - startUs > boot.rules.timeoutUs;
  }
}

/** Returns the time at which a call ended, or Infinity while it is open. */
export function endUsOf({ end }: LoggedCall): number {
  return end?.timeUs ?? Infinity;
}

/** Whether `call` began before `other` had ended. */
export function beganBeforeEndOf(call: LoggedCall, other: LoggedCall): boolean {
  return call.endedBefore <= (other.end?.number ?? Infinity) || call.startUs < endUsOf(other);
}
