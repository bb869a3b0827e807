/**
 * The reference model of a group on `startReplica`: one sequence of commands, which all members apply, and the calls
 * that submitted them. model.ts compares each replica with this model. The model learns the order from the
 * first member that applies a command, so it allows any order, batching and timing.
 */
import type { Host, PlainData } from "../../../sim/host.ts";
import type { ReplicaErrorCode } from "../../../systems/raft/index.ts";

/**
 * A position in the group's history: the number of applied commands, the state's schema version, and a tag that
 * identifies the initial state.
 */
export type Position = { readonly count: number; readonly schema: number; readonly founder: string };

export type Call = {
  /** The name under which the call appears in explanations and violation reports, such as "call 7". */
  readonly name: string;
  /**
   * The deduplication key, which all attempts to submit one command share: the client id and sequence number, or `name`
   * for a call without them.
   */
  readonly identity: string;
  /**
   * All calls with this `identity`, in order. Each retry must submit the same command as the first call, whose `name`
   * that command contains.
   */
  readonly attempts: Call[];
  /** The code with which the call has failed, or null if it has not. */
  code: ReplicaErrorCode | null;
  /** The results and errors of the call's command or query on all members, as texts. */
  readonly outcomes: Set<string>;
};

/** A command in the group's history. Its log index is known once a listener has received it. */
type Applied = { readonly call: Call; readonly before: Position; index?: number };

export class History {
  readonly commands: Applied[] = [];
  readonly calls: Map<string, Call> = new Map();
  /** The applied commands by the `identity` of their calls. */
  readonly applied: Map<string, Applied> = new Map();
  /**
   * The length of the longest prefix of the history that a completed call has observed. Every later read must see at
   * least this many commands.
   */
  acknowledged = 0;

  readonly #attempts: Map<string, Call[]> = new Map();

  begin(identity?: string): Call {
    const name = `call ${this.calls.size + 1}`;
    const attempts = this.#attempts.get(identity ?? name) ?? [];
    const call: Call = { name, identity: identity ?? name, attempts, code: null, outcomes: new Set() };
    attempts.push(call);
    if (identity !== undefined) this.#attempts.set(identity, attempts);
    this.calls.set(name, call);
    return call;
  }

  /** Checks that a member may apply the command of this call at this position. */
  apply(host: Host, call: Call, before: Position): void {
    const applied = (this.commands[before.count] ??= { call, before });
    const first = this.applied.get(call.identity) ?? applied;
    this.applied.set(call.identity, first);
    expectEqual(host, "replica-applies-once", call.name, { position: before.count }, { position: first.before.count });
    const expected = { call: applied.call.name, ...applied.before };
    expectEqual(host, "replica-one-history", call.name, { call: call.name, ...before }, expected);
    this.checkEffect(host, call);
  }

  /**
   * Checks that a command was not applied if each attempt to submit it has failed with an error that promises no
   * effect.
   */
  checkEffect(host: Host, call: Call): void {
    const actual = { code: call.code, isApplied: this.applied.has(call.identity) };
    if (call.attempts.every(deniesEffect))
      expectEqual(host, "replica-no-effect", call.name, actual, { ...actual, isApplied: false });
  }
}

export function deniesEffect({ code }: Call): boolean {
  return code !== null && code !== "indeterminate";
}

export function positionOf(state: unknown): Position {
  const {
    count = 0,
    schema,
    founder = "",
  } = state as { count?: number; schema?: { version: number }; founder?: string };
  return { count, schema: schema?.version ?? 0, founder };
}

/** Asserts that two values have the same JSON. A violation shows the fields that differ. */
export function expectEqual(host: Host, property: string, about: string, actual: unknown, expected: unknown): void {
  const isEqual = actual === expected || JSON.stringify(actual) === JSON.stringify(expected);
  host.always(isEqual, property, () => ({ about, actual, expected }) as PlainData);
}
