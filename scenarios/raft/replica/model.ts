/**
 * Wraps a replica of `seedbed/raft`, and checks its calls and callbacks against the documented guarantees. The KV store
 * calls the replica through this wrapper, so each call is checked, and appears in the explanation of a failed run.
 *
 * The wrapper adds the name of the submitting call to each command, and the number of applied commands to the state.
 * An applied command thus identifies its call, and a state shows its position in the group's history
 * (history.ts).
 */
import { showCompactly } from "../../../checkers/differences.ts";
import type { Host } from "../../../sim/host.ts";
import * as raft from "../../../systems/raft/index.ts";
import type { Request } from "../../../systems/raft/replica/decision.ts";
import { type Outcome, resultOf } from "../../../systems/raft/replica/outcome.ts";
import type { Definition } from "./deploys.ts";
import { type Call, expectEqual, type Position, positionOf } from "./history.ts";
import type { Ledger } from "./ledger.ts";
import { isServing } from "./serving.ts";

/** The options of a replica that set its time limits. */
export type Timing = { readonly raft: raft.RaftOptions; readonly timeoutUs: number };
type Named<Command> = { readonly call: string; readonly command: Command };
/**
 * Describes a call of an asynchronous method of the replica. `argument` is shown in the explanation of a failed run.
 */
type Invocation = raft.SubmitOptions & { readonly call: Call; readonly method: string; readonly argument?: unknown };

/**
 * Number of election timeouts within which a call must settle after its timeout or abort. `stop` has a longer limit.
 */
const LATE_TIMEOUTS = { call: 2, stop: 4 };
const TICKS_PER_TIMEOUT = 5;
/** The number of waiting calls at which a member refuses further calls, as the manual states it. */
export const CALLS_MAX = 4_096;

export class CheckedReplica<State, Command, Result> {
  /**
   * The wrapped replica, without checks. It is for methods that only report the replica's status, and for code that
   * runs outside the replica's host.
   */
  unchecked!: raft.Replica<State, Named<Command>, Result>;
  readonly #host: Host;
  readonly #ledger: Ledger;
  readonly #timing: Timing;
  readonly #open: Set<string> = new Set();
  /** The values that `apply` and queries have returned. Callers and listeners must get copies. */
  readonly #originals: WeakSet<object> = new WeakSet();
  /** For each listener of `onApplied`, the position of the next command, or null if that is unknown. */
  readonly #watchers: Map<Call, Position | null> = new Map();
  #isInCall = false;
  /** True once a call has ended as "indeterminate". Its command may still be pending, and delay later commands. */
  #hasAbandoned = false;

  constructor(host: Host, ledger: Ledger, timing: Timing) {
    this.#host = host;
    this.#ledger = ledger;
    this.#timing = timing;
  }

  async start(options: Definition<State, Command, Result>): Promise<void> {
    const { history } = this.#ledger;
    const apply = (state: State, named: Named<Command>, context?: raft.ApplyContext): Result => {
      const call = history.calls.get(named.call)!;
      const before = positionOf(state);
      history.apply(this.#host, call, before);
      Object.assign(state as object, { count: before.count + 1 });
      return this.#recorded(call, () => options.apply(state, named.command, context));
    };
    // The run decides whether the options have a version or `join`, so the compiler cannot choose an overload.
    const given = { ...options, apply } as unknown as raft.ReplicaOptions<State, Named<Command>, Result>;
    this.unchecked = await raft.startReplica(this.#host, given);
    this.#step(history.begin(), () => `gets a replica with the role ${this.status().role} from startReplica`);
  }

  status(): raft.ReplicaStatus {
    return this.unchecked.status();
  }

  submit(command: Command, options: raft.SubmitOptions = {}): Promise<Result> {
    const { history } = this.#ledger;
    const call = history.begin(options.client && JSON.stringify([options.client, options.sequence]));
    const start = (): Promise<Result> => this.unchecked.submit({ call: call.attempts[0]!.name, command }, options);
    return this.#invoke({ ...options, call, method: "submit", argument: command }, start, (outcome) => {
      history.checkEffect(this.#host, call);
      if (call.code !== null) return;
      const applied = history.applied.get(call.identity);
      this.#checkOutcome(applied?.call ?? call, outcome);
      history.acknowledged = Math.max(history.acknowledged, (applied?.before.count ?? -1) + 1);
    });
  }

  read<T>(query: (state: State) => T, options: raft.CallOptions = {}): Promise<T> {
    const { history } = this.#ledger;
    const { acknowledged } = history;
    const call = history.begin();
    let count = 0;
    const checked = (state: State): T => {
      count = positionOf(state).count;
      this.#expect("replica-reads", call, { commands: count }, { commands: Math.max(count, acknowledged) });
      return this.#recorded(call, () => query(state));
    };
    const start = (): Promise<T> => this.unchecked.read(checked, options);
    return this.#invoke({ ...options, call, method: "read" }, start, (outcome) => {
      if (call.code !== null) return;
      this.#checkOutcome(call, outcome);
      history.acknowledged = Math.max(history.acknowledged, count);
    });
  }

  readLocal<T>(query: (state: State) => T): T {
    const call = this.#ledger.history.begin();
    const expected = { code: isServing(this.status()) ? null : "unavailable" };
    const outcome = outcomeOf(() => this.unchecked.readLocal((state) => this.#recorded(call, () => query(state))));
    this.#end(call, () => "readLocal()", outcome);
    this.#expect("replica-errors", call, { code: call.code }, expected);
    if (call.code === null) this.#checkOutcome(call, outcome);
    return resultOf(outcome) as T;
  }

  /** Takes a backup, and checks its position in the log. generations.ts checks the contents of backups. */
  backup(): Promise<raft.ReplicaBackup> {
    const { history } = this.#ledger;
    const call = history.begin();
    const indexMin = history.commands[history.acknowledged - 1]?.index ?? 1;
    return this.#invoke({ call, method: "backup" }, this.unchecked.backup, (outcome) => {
      if ("error" in outcome) return;
      const { group, index } = outcome.result as raft.ReplicaBackup;
      const expected = {
        group: this.status().group,
        index: Math.min(Math.max(index, indexMin), this.status().applied),
      };
      this.#expect("replica-reads", call, { group, index }, expected);
    });
  }

  change({ kind, name }: Request, options: raft.CallOptions = {}): Promise<void> {
    const call = this.#ledger.history.begin();
    const method = `${kind}Member` as const;
    const check = this.#ledger.changes.begin(this.#host, call, { kind, name });
    const start = (): Promise<void> => this.unchecked[method](name, options);
    return this.#invoke({ ...options, call, method, argument: name }, start, check);
  }

  transferLeadership(to: string): void {
    const call = this.#ledger.history.begin();
    const mayStart = this.status().role !== "follower" && to !== this.#host.name;
    const result = this.unchecked.transferLeadership(to);
    this.#end(call, () => `transferLeadership("${to}")`, { result });
    this.#expect("replica-results", call, result, result && mayStart);
  }

  stop(): Promise<void> {
    const call = this.#ledger.history.begin();
    const earlier = this.status().role === "stopped" ? [] : [...this.#open];
    const stopped = this.#invoke({ call, method: "stop" }, this.unchecked.stop, () =>
      this.#expect("replica-settles", call, { open: earlier.filter((name) => this.#open.has(name)) }, { open: [] }),
    );
    this.#expect("replica-results", call, { role: this.status().role }, { role: "stopped" });
    return stopped;
  }

  subscribe(listener: (status: raft.ReplicaStatus) => unknown): () => void {
    const call = this.#ledger.history.begin();
    let first: raft.ReplicaStatus | null = this.status();
    return this.#listen(call, this.unchecked.subscribe, (status: raft.ReplicaStatus) => {
      // The first notification may be merged with later ones that differ only in `applied`.
      if (first !== null) this.#expect("replica-notifies", call, status, { ...first, applied: status.applied });
      first = null;
      return listener(status);
    });
  }

  /**
   * Registers a listener of applied commands. Do not call this inside `apply`, where it is ambiguous which command the
   * listener should receive first.
   */
  onApplied(listener: () => Promise<void> | undefined): () => void {
    const call = this.#ledger.history.begin();
    let isBusy = false;
    this.#watchers.set(call, this.#position());
    return this.#listen(call, this.unchecked.onApplied, (event: raft.AppliedEvent<Named<Command>, Result>) => {
      this.#expect("replica-watches", call, { isBusy }, { isBusy: false });
      this.#watchers.set(call, this.#checkEvent(call, event));
      const stall = listener();
      isBusy = stall !== undefined;
      return stall?.then(() => (isBusy = false));
    });
  }

  /** Describes a listener of `onApplied` that has not received all applied commands, or returns null. */
  missingEvent(): string | null {
    const count = this.#position()?.count;
    const behind = [...this.#watchers.values()].find((next) => next !== null && next.count !== (count ?? next.count));
    return behind ? `a listener on ${this.#host.name} has received ${behind.count} of ${count} commands` : null;
  }

  /**
   * Checks an `onApplied` event for the listener that `call` has registered. Returns the position in the group's
   * history at which the next event must continue.
   */
  #checkEvent(call: Call, event: raft.AppliedEvent<Named<Command>, Result>): Position | null {
    const { index } = event;
    if (event.isSnapshot) {
      this.#host.mark("kv.watcher-skipped");
      this.#expect("replica-watches", call, { index }, { index: this.status().applied });
      return this.#position();
    }
    const { history } = this.#ledger;
    const applied = history.applied.get(history.calls.get(event.command.call)!.identity)!;
    const { before } = applied;
    const expected = {
      call: applied.call.name,
      index: (applied.index ??= index),
      ...(this.#watchers.get(call) ?? before),
    };
    this.#expect("replica-watches", call, { call: event.command.call, index, ...before }, expected);
    this.#checkOutcome(applied.call, event);
    return { ...before, count: before.count + 1 };
  }

  /** Registers a listener with `add`, and checks that it runs neither inside a call nor after it has unsubscribed. */
  #listen<T>(call: Call, add: (checked: typeof listener) => () => void, listener: (event: T) => unknown): () => void {
    let isCancelled = false;
    this.#step(call, () => `calls ${add.name}`);
    this.#isInCall = true;
    const cancel = add((event) => {
      const actual = { isCancelled, isInCall: this.#isInCall };
      this.#expect("replica-notifies", call, actual, { isCancelled: false, isInCall: false });
      return listener(event);
    });
    this.#isInCall = false;
    return () => {
      isCancelled = true;
      this.#watchers.delete(call);
      cancel();
    };
  }

  /** Makes a call that returns a promise, and checks when and with which code it ends. `check` gets its outcome. */
  #invoke<T>(invocation: Invocation, start: () => Promise<T>, check: (outcome: Outcome) => void): Promise<T> {
    const { call, method, argument, signal, ...options } = invocation;
    const text = (): string => `${method}(${argument === undefined ? "" : showCompactly(argument)})`;
    const given = (): string => showCompactly({ ...options, isAborted: signal?.aborted });
    this.#step(call, () => `calls ${text()}${given() === "{}" ? "" : ` with ${given()}`}`);
    const checkCode = method === "stop" ? null : this.#codeCheck(invocation);
    const cancel = this.#watchTime(invocation);
    const end = (outcome: Outcome): void => {
      cancel();
      this.#end(call, text, outcome);
      checkCode?.(outcome);
      check(outcome);
    };
    this.#open.add(call.name);
    this.#isInCall = true;
    const promise = start();
    this.#isInCall = false;
    promise.then(
      (result) => end({ result }),
      (error: unknown) => end({ error }),
    );
    return promise;
  }

  #end(call: Call, text: () => string, outcome: Outcome): void {
    this.#open.delete(call.name);
    if ("error" in outcome && outcome.error instanceof raft.ReplicaError) call.code = outcome.error.code;
    this.#hasAbandoned ||= call.code === "indeterminate";
    this.#step(call, () => `gets ${showCompactly({ ...outcome, code: call.code ?? undefined })} from ${text()}`);
  }

  /**
   * Returns a function that checks the error code of a call when that call ends. Call this at the start of the call,
   * because the allowed codes depend on the replica's state at that time.
   */
  #codeCheck({ call, method, signal, timeoutUs = this.#timing.timeoutUs }: Invocation): (outcome: Outcome) => void {
    const startUs = this.#host.clock.monotonicUs();
    const state = this.#state();
    const isChange = method.endsWith("Member");
    const isFull = this.#open.size >= CALLS_MAX;
    const mayBeHeld = (isChange || method === "submit") && (this.#open.size > 0 || this.#hasAbandoned);
    let codes = ["none", "unavailable"];
    if (isChange && !this.#ledger.canChange) codes = ["refused"];
    else if (state === null || signal?.aborted) codes = ["unavailable"];
    else if (isChange) codes.push("indeterminate", "refused");
    else if (method === "submit") codes.push("indeterminate");
    return (outcome) => {
      const code = call.code ?? "none";
      this.#expect("replica-errors", call, { code }, { code: codes.includes(code) ? code : codes.join(" or ") });
      // Two events may end a call early as "indeterminate": an installed snapshot ends the commands that were already
      // sent, and another call can end a membership change that has begun.
      const isOvertaken = code === "indeterminate" && (isChange || this.#state() !== state);
      if (code === "none" || code === "refused" || isOvertaken || state === null || this.#state() === null) return;
      // Check that any other failure of a serving member is caused by the call's timeout or abort signal, or by
      // overload. Overload means that too many calls are open, or that earlier commands have delayed this call for half
      // its timeout.
      const afterUs = this.#host.clock.monotonicUs() - startUs;
      if (afterUs + this.#timing.raft.heartbeatUs >= timeoutUs) return;
      if (code === "unavailable" && (isFull || (mayBeHeld && 2 * afterUs >= timeoutUs))) return;
      const { cause } = (outcome as { error: Error }).error;
      if (signal?.aborted) this.#expect("replica-errors", call, { cause }, { cause: signal.reason });
      else this.#expect("replica-errors", call, { code, afterUs }, { code, afterUs: timeoutUs });
    };
  }

  /**
   * Asserts that a call settles in time, and returns the function to call when it has. The check counts timer ticks
   * instead of elapsed time, so that a pause of the host does not use up the limit.
   */
  #watchTime({ call, method, signal, timeoutUs = this.#timing.timeoutUs }: Invocation): () => void {
    const { electionTimeoutUsMax } = this.#timing.raft;
    const tickUs = Math.ceil(electionTimeoutUsMax / TICKS_PER_TIMEOUT);
    const lateUs = LATE_TIMEOUTS[method === "stop" ? "stop" : "call"] * electionTimeoutUsMax;
    let leftUs = timeoutUs + lateUs;
    const tick = (): void => {
      // `stop` has no time limit while faults are injected, because it must wait for a disk that may be slow.
      if (method !== "stop" || !this.#ledger.isUnderFaults()) leftUs -= tickUs;
      if (signal?.aborted) leftUs = Math.min(leftUs, lateUs);
      if (leftUs >= 0) timer = this.#host.timers.after(tickUs, tick);
      else this.#expect("replica-settles", call, "open", `settled ${lateUs} µs after its timeout or abort`);
    };
    let timer = this.#host.timers.after(tickUs, tick);
    return () => timer.cancel();
  }

  /** Runs the command or the query of a call, and records its result or error. */
  #recorded<T>(call: Call, callback: () => T): T {
    const outcome = outcomeOf(callback);
    call.outcomes.add(textOf(outcome));
    if ("result" in outcome) this.#originals.add(Object(outcome.result));
    return resultOf(outcome) as T;
  }

  /**
   * Checks that the outcome which a caller or listener received equals one that the call's command or query produced. A
   * result must be a copy, and not the original object.
   */
  #checkOutcome(call: Call, outcome: Outcome): void {
    const text = textOf(outcome);
    const expected = call.outcomes.has(text) ? text : [...call.outcomes].join(" or ") || "none, because nothing ran";
    const isCopy = !("result" in outcome && this.#originals.has(Object(outcome.result)));
    this.#expect("replica-results", call, { outcome: text, isCopy }, { outcome: expected, isCopy: true });
  }

  /**
   * Returns the replica's state object, or null if the member serves no calls. Installing a snapshot replaces that
   * object, so its identity reveals an installation.
   */
  #state(): State | null {
    let found: State | null = null;
    if (isServing(this.status())) this.unchecked.readLocal((state) => void (found = state));
    return found;
  }

  #position(): Position | null {
    return isServing(this.status()) ? this.unchecked.readLocal(positionOf) : null;
  }

  #step({ name }: Call, text: () => string): void {
    this.#host.observe("replica.call", () => ({ text: `${text()} (${name})`, about: [name] }));
  }

  #expect(property: string, { name }: Call, actual: unknown, expected: unknown): void {
    expectEqual(this.#host, property, name, actual, expected);
  }
}

function outcomeOf(callback: () => unknown): Outcome {
  try {
    return { result: callback() };
  } catch (error) {
    return { error };
  }
}

/** Returns the parts of an outcome that a copy must preserve, as JSON. */
function textOf(outcome: Outcome): string {
  if ("result" in outcome) return String(JSON.stringify(outcome.result));
  const { name, message, ...properties } = outcome.error as Error;
  return JSON.stringify({ name, message, properties });
}
