/** The types of invariants, which are conditions on the states of all hosts. See docs/guide/invariants.md. */
import type { Untyped } from "../../checkers/linearizability/plain/model.ts";

/** A call that a client has made, as an invariant sees it. */
export type ClientCall = {
  /** The host of the client. */
  readonly host: string;
  /** The name of the operation, such as "write". */
  readonly f: string;
  /** The key of the operation, in a workload that has keys, such as `keyValue`. */
  readonly key: string | undefined;
  /** The operation's argument. If a function of `workload` was called with several arguments, this is their list. */
  readonly input: Untyped;
  /** The result of a call that is `ok`, and otherwise null. */
  readonly output: Untyped;
  /**
   * The call is still in progress (`open`), was acknowledged (`ok`), had no effect (`fail`), or has an unknown outcome
   * (`info`).
   */
  readonly status: "open" | "ok" | "fail" | "info";
};

/** The argument of an invariant. All its values are read-only copies. `State` is the type of the hosts' states. */
export type ClusterState<State = Untyped> = {
  /**
   * The state of each host that has exposed its state with `observe("state", …)`. A host that is down keeps its last
   * state. If an invariant reads a host that has no state yet, the evaluation is postponed until that host has a state.
   */
  readonly states: { readonly [host: string]: State };
  /**
   * The states at the previous evaluation, which may be from before a restart. For a host's first state, and for the
   * first state after a boot from a damaged disk, `previous` equals `states`.
   */
  readonly previous: { readonly [host: string]: State };
  /** The hosts whose state is from a boot that has ended: they are down, or have not yet exposed a state again. */
  readonly down: readonly string[];
  /** The hosts whose disk a fault has wiped or permanently damaged, so that they may have lost durable data. */
  readonly damaged: readonly string[];
  /** The calls that clients have made so far, in the order in which they began. */
  readonly calls: readonly ClientCall[];
};

/**
 * Conditions on the whole cluster that must be true after every event, by name. A condition holds if it returns true or
 * nothing. It is violated if it returns false, returns a message, or fails an assertion of `node:assert`. It must
 * depend only on its argument.
 *
 * @example
 * ```ts
 * import type { Invariants } from "seedbed";
 *
 * // Each replica calls host.observe("state", () => ({ term })) when it has loaded its data.
 * export const invariants: Invariants<{ term: number }> = {
 *   "terms-never-fall": ({ states, previous }) =>
 *     Object.entries(states).every(([host, { term }]) => term >= previous[host]!.term),
 * };
 * ```
 */
export type Invariants<State = Untyped> = {
  // biome-ignore lint/suspicious/noConfusingVoidType: an invariant that only asserts has the return type void.
  readonly [name: string]: (cluster: ClusterState<State>) => boolean | string | undefined | void;
};
