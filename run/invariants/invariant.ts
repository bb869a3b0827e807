/** Evaluates one invariant during one run, and describes its violation. */
import { showCompactly } from "../../checkers/differences.ts";
import type { Evidence, Invalid } from "../../checkers/verdict.ts";
import { isThenable, showValue, suggestion } from "../../nemesis/issue.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import type { HostGlobals } from "../../sim/engine.ts";
import { nearest } from "../../sim/suggest.ts";
import { globalsOf } from "../definition/under-guards.ts";
import { describeThrown } from "../place.ts";
import { SCENARIO_PROPERTY } from "../verdict/run-error.ts";
import type { ClientCalls } from "./calls.ts";
import type { Copier } from "./copies.ts";
import type { ClientCall, ClusterState, Invariants } from "./definition.ts";
import { describeReads, Reads } from "./reads.ts";

/** The inputs of one evaluation. `hosts` returns the names of all hosts of the run, with or without a state. */
export type Moment = {
  readonly cluster: Omit<ClusterState, "calls">;
  readonly calls: ClientCalls;
  readonly timeUs: number;
  readonly hosts: () => string[];
  /** The copier of the states. It records the invariant's reads of fields that a partial copy has skipped. */
  readonly copier: Pick<Copier, "skippedReads">;
};

type States = ClusterState["states"];

/** An error in the user's invariant. The message completes a sentence that begins with "the invariant NAME". */
class Mistake extends Error {}

/** Stands for the clients' calls among an invariant's inputs, which are otherwise host names. */
export const CALLS = "the calls";
/** Thrown to abort an invariant that reads a host without a state, or reads `calls` in a run that records no calls. */
const TOO_EARLY = new Error("The host has no state yet.");
/**
 * The most reads that are recorded when an invariant is evaluated again: to look for misspelt fields (`audit`), or to
 * show the values that violate it (`failure`).
 */
const READS_MAX = { audit: 300, failure: 1_000_000 };
const MUTATION = /read.only|not extensible|Cannot delete property|only a getter/;

export class Invariant {
  readonly name: string;
  /** How often the invariant has been evaluated and held. Evaluations that read no host's state do not count. */
  evaluations = 0;
  /** The skipped fields (copies.ts) that aborted the latest evaluation. It must be repeated once they are copied. */
  skippedReads: readonly string[] = [];
  /** The name that the invariant has read in `states`, although the run has no such host. Null if there is none. */
  absentHost: string | null = null;
  #nextAudit = 1;
  readonly #holds: Invariants[string];
  readonly #hasCalls: () => boolean;
  readonly #globals: HostGlobals;
  /** The hosts whose states the latest evaluation has read, and `CALLS` if it has read the calls. */
  readonly #inputs: Set<string> = new Set();
  /** The missing input that aborted the latest evaluation: a host's name or `CALLS`. Null if it was not aborted. */
  #awaited: string | null = null;
  readonly #missing: Set<string> = new Set();
  /** The cluster state and the recorder of reads for the current or latest call of the user's invariant function. */
  #running: { readonly moment: Moment; readonly reads: Reads | null } | null = null;
  /** Caches the objects that the invariant gets as `states` and `previous`, until the `hosts` in them change. */
  #views: { readonly hosts: readonly string[]; readonly states: States; readonly previous: States } | null = null;

  /** `hasCalls` returns false if the run records no client calls. An evaluation that reads `calls` is then aborted. */
  constructor(name: string, holds: Invariants[string], hasCalls: () => boolean) {
    this.#hasCalls = hasCalls;
    this.name = name;
    this.#holds = holds;
    this.#globals = globalsOf(`the invariant ${name}`, "", "invariant");
  }

  /** True if the latest evaluation has read `input`, a host name or `CALLS`. No other input can change the result. */
  dependsOn(input: string): boolean {
    return this.#inputs.has(input);
  }

  /** Returns null if the invariant holds, or cannot be evaluated yet. Otherwise returns the failure of the run. */
  evaluate(moment: Moment): Invalid | null {
    this.#inputs.clear();
    this.#awaited = null;
    let result: unknown;
    try {
      result = this.#callOnCurrent(moment);
    } catch (error) {
      if (this.#isAborted) return null;
      if (Object(error).name !== "AssertionError") return this.#mistake(moment, whatWentWrong(error));
      result = (error as Error).message;
    }
    if (this.#isAborted) return null;
    if (result === false || typeof result === "string") return this.#violation(moment, result || "");
    if (result !== true && result !== undefined) {
      const found = isThenable(result) ? "a promise" : showValue(result);
      return this.#mistake(moment, `returned ${found}, but must return true, false, a message or nothing.`);
    }
    if (this.#inputs.size === Number(this.#inputs.has(CALLS))) return null;
    // Look for misspelt fields in evaluations 1, 8, 64 and so on, since some fields may be read only in some states.
    if (++this.evaluations < this.#nextAudit) return null;
    this.#nextAudit *= 8;
    this.audit(moment);
    return null;
  }

  /** Evaluates the invariant again to record the fields that it reads but the states lack, which may be misspelt. */
  audit(moment: Moment): void {
    for (const field of this.#follow(moment, READS_MAX.audit).missing) this.#missing.add(field);
  }

  /** Returns why the invariant has checked nothing in this run, or null. `fields` are the field names of all states. */
  whyIdle(fields: ReadonlySet<string>): string | null {
    const subject = `the invariant ${showValue(this.name)}`;
    if (this.#awaited === CALLS) return `${subject} reads the calls, which only random runs have`;
    if (this.#awaited !== null) return `${subject} reads the state of ${this.#awaited}, which has exposed none`;
    if (this.evaluations === 0) return `${subject} has read no state`;
    const field = [...this.#missing].find((each) => !fields.has(each));
    if (field === undefined) return null;
    const similar = nearest(field, [...fields]);
    const advice = similar === null ? "If it is optional, expose it as null." : `Did you mean "${similar}"?`;
    return `${subject} reads a field "${field}" that no state has. ${advice}`;
  }

  get #isAborted(): boolean {
    return this.#awaited !== null || this.skippedReads.length > 0;
  }

  /** Calls the user's invariant, and aborts it if it reads a field that a partial copy has skipped. */
  #callOnCurrent(moment: Moment): unknown {
    moment.copier.skippedReads = [];
    this.skippedReads = moment.copier.skippedReads;
    try {
      return this.#call(moment, null);
    } finally {
      moment.copier.skippedReads = null;
    }
  }

  /** Calls the user's invariant. If `reads` is given, the invariant gets proxies that record its reads there. */
  #call(moment: Moment, reads: Reads | null): unknown {
    const { cluster, calls } = moment;
    this.#running = { moment, reads };
    const hosts = Object.keys(cluster.states);
    if (this.#views?.hosts.length !== hosts.length || this.#views.hosts.some((host, i) => host !== hosts[i]))
      this.#views = { hosts, states: this.#viewOf(hosts, false), previous: this.#viewOf(hosts, true) };
    const views = this.#views;
    const argument = new Proxy(cluster as ClusterState, {
      get: (_, field) => {
        if (field === "states" || field === "previous") return views[field];
        if (typeof field === "string" && field !== "toJSON") requireField(cluster, field);
        if (field !== "calls") return Reflect.get(cluster, field);
        if (!this.#hasCalls()) return this.#abandon(CALLS);
        this.#inputs.add(CALLS);
        return reads === null ? calls.all : calls.all.map((call, i) => followCall(call, i, reads));
      },
    });
    const result: unknown = runAs(this.#globals, () => this.#holds(argument));
    if (isThenable(result)) result.then(undefined, () => {});
    return result;
  }

  /**
   * Builds the object that the invariant gets as `states` or `previous`. Each host is a getter, which is much faster
   * than a proxy. The object's prototype is a proxy, which handles reads of all other names.
   */
  #viewOf(hosts: readonly string[], isPrevious: boolean): States {
    const others = new Proxy(
      {},
      {
        get: (plain, name) =>
          typeof name === "symbol" || name in plain || name === "toJSON"
            ? Reflect.get(plain, name)
            : this.#lacksState(name),
      },
    );
    const stateOf = (host: string): unknown => {
      const { moment, reads } = this.#running!; // A view is used only during a call.
      const state = (isPrevious ? moment.cluster.previous : moment.cluster.states)[host];
      this.#inputs.add(host);
      return reads === null ? state : reads.follow(state, { host, isPrevious, path: "" });
    };
    const getters = hosts.map((host) => [host, { enumerable: true, get: () => stateOf(host) }]);
    return Object.freeze(Object.create(others, Object.fromEntries(getters)));
  }

  #lacksState(host: string): never {
    const { moment } = this.#running!; // A view is used only during a call.
    const hosts = moment.hosts();
    if (hosts.includes(host)) return this.#abandon(host);
    this.absentHost = host;
    throw new Mistake(`reads the state of ${showValue(host)}, which is no host. ${suggestion(host, hosts, "Hosts")}`);
  }

  #abandon(awaited: string): never {
    if (this.#running?.reads === null) this.#awaited = awaited;
    throw TOO_EARLY;
  }

  /** Evaluates the invariant again, to learn what it reads. Its result is already known. */
  #follow(moment: Moment, readsMax: number): Reads {
    const reads = new Reads(readsMax);
    try {
      this.#call(moment, reads);
    } catch {
      // Ignore the error, whether it comes from the invariant or from the limit on reads. Only the reads matter.
    }
    return reads;
  }

  #violation(moment: Moment, message: string): Invalid {
    const complaint = message.replace(/\s+/g, " ").trim().slice(0, 300);
    const sentence = `the invariant does not hold${complaint && `: ${complaint}`}`;
    return this.#failure(moment, this.name, sentence);
  }

  #mistake(moment: Moment, what: string): Invalid {
    return this.#failure(moment, SCENARIO_PROPERTY, `the invariant ${showValue(this.name)} ${what}`);
  }

  #failure(moment: Moment, property: string, sentence: string): Invalid {
    const { timeUs, cluster } = moment;
    const reads = this.#follow(moment, READS_MAX.failure);
    const states = reads.last(
      this.#follow({ ...moment, cluster: { ...cluster, states: cluster.previous } }, READS_MAX.failure),
    );
    const call = moment.calls.all[reads.lastCall];
    const lines = [sentence, ...states.map((each) => describeReads(each, cluster.down))];
    if (call !== undefined) lines.push(describeCall(call));
    const values = states.flat().map(({ value, ...place }) => ({ ...place, value: showCompactly(value) }));
    const details = { invariant: this.name, values, down: cluster.down, ...(call && { call: reads.lastCall }) };
    const evidence: Evidence = { property, sort: "safety", sentence, lines, proof: [], timeUs, details };
    return { kind: "invalid", checker: property, operations: this.evaluations + 1, evidence };
  }
}

function whatWentWrong(error: unknown): string {
  if (error instanceof Mistake) return error.message;
  const isMutation = error instanceof TypeError && MUTATION.test(error.message);
  return `threw ${describeThrown(error)}${isMutation ? ". States are read-only, so sort or change a copy." : ""}`;
}

function requireField(record: object, field: string): void {
  if (field in record || field === "calls") return;
  throw new Mistake(
    `reads "${field}" of its argument. ${suggestion(field, [...Object.keys(record), "calls"], "The fields")}`,
  );
}

function followCall(call: ClientCall, index: number, reads: Reads): ClientCall {
  const get = (target: ClientCall, field: string | symbol): unknown => {
    reads.lastCall = index;
    return Reflect.get(target, field);
  };
  return new Proxy(call, { get });
}

function describeCall({ host, f, key, input, output, status }: ClientCall): string {
  const words = [f, key, input === null ? undefined : showCompactly(input)].filter((word) => word !== undefined);
  const result = status === "ok" && output !== null && showCompactly(output) !== showCompactly(input);
  return `last call read: ${host} ${words.join(" ")} ${result ? `-> ${showCompactly(output)}` : status}`;
}
