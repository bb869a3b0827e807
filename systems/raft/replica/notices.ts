/**
 * Notifies a replica's listeners of its status. Listeners run in separate events, so that they may call the replica.
 */
import type { Host } from "../../../sim/host.ts";
import { demand } from "../../kit/demands.ts";
import { inLaterEvent } from "../../kit/host-end.ts";

/** A replica's current view of itself and its group. */
export type ReplicaStatus = {
  /**
   * The member's role. A "learner" has been added, but does not vote yet. In the last four roles, the member serves no
   * calls: a "waiting" member can be added or replaced, and a "refused" member cannot use its disk with these options,
   * or cannot trust its state. A member is "stopped" from the call of `stop` on, and once its host has ended.
   */
  readonly role: "leader" | "follower" | "learner" | "waiting" | "refused" | "removed" | "stopped";
  /**
   * The host name of the leader, or null if this member knows none. A leader that is cut off may not know of its
   * successor.
   */
  readonly leader: string | null;
  /** This member's current Raft term. Each term has at most one leader. */
  readonly term: number;
  /** The index of the last log entry that this member has applied. Some entries are not commands. */
  readonly applied: number;
  /**
   * The reason why this member serves no calls, with the remedy, or null if it is serving. It also reports a full disk,
   * with which a running member keeps its role, and serves the calls that need no write of its own.
   */
  readonly problem: string | null;
  /** The version of the group's state machine, as far as this member knows. It is 0 until the group has moved to one. */
  readonly version: number;
  /**
   * Names the members whose state may differ from this member's, because a command threw on one side only. It is null
   * while no such difference is known. The member keeps serving only if a quorum agrees with it.
   */
  readonly divergence: string | null;
  /**
   * The identity of this member's group, which is the same on all its members. It is null while the member is founding
   * a group or has an empty disk, and in a group of release 0.10.0 until that has elected a leader.
   */
  readonly group: string | null;
};

type Subscription = { readonly listener: (status: ReplicaStatus) => unknown; readonly pending: ReplicaStatus[] };

export class Notices {
  readonly #host: Host;
  readonly #statusOf: () => ReplicaStatus;
  readonly #subscriptions: Set<Subscription> = new Set();
  #last: ReplicaStatus | null = null;
  #isDue = false;

  constructor(host: Host, statusOf: () => ReplicaStatus) {
    this.#host = host;
    this.#statusOf = statusOf;
  }

  subscribe(listener: Subscription["listener"]): () => void {
    demand(typeof listener === "function", "listener", "a function", listener);
    this.update();
    this.#last = this.#statusOf();
    const subscription = { listener, pending: [this.#last] };
    this.#subscriptions.add(subscription);
    this.#schedule();
    return () => void this.#subscriptions.delete(subscription);
  }

  /** Queues a notification if the status has changed. Call it whenever that may have happened. */
  update(): void {
    if (this.#subscriptions.size === 0) return;
    const status = this.#statusOf();
    if (isAlike(status, this.#last!) && status.applied === this.#last!.applied) return;
    this.#last = status;
    for (const { pending } of this.#subscriptions) {
      // Merge notifications only if just `applied` differs. A listener must see a leadership that was lost and won
      // again.
      if (pending.length > 0 && isAlike(status, pending.at(-1)!)) pending.pop();
      pending.push(status);
    }
    this.#schedule();
  }

  /** Calls the listeners with their queued notifications. Do not call this from a synchronous handler. */
  deliver(): void {
    for (const subscription of [...this.#subscriptions])
      for (const status of subscription.pending.splice(0))
        if (this.#subscriptions.has(subscription)) void callListener(this.#host, subscription.listener, { ...status });
  }

  #schedule(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    inLaterEvent(this.#host, () => {
      this.#isDue = false;
      this.deliver();
    });
  }
}

/**
 * Calls a listener, and logs any error that it throws or rejects with. Returns null, or a promise that never rejects if
 * the listener has returned a promise.
 */
export function callListener<T>(host: Host, listener: (event: T) => unknown, event: T): Promise<unknown> | null {
  try {
    const result = listener(event) as PromiseLike<unknown> | undefined;
    if (typeof result?.then === "function") return Promise.resolve(result).catch((it) => logListenerError(host, it));
  } catch (error) {
    logListenerError(host, error);
  }
  return null;
}

function logListenerError(host: Host, error: unknown): void {
  const text = error instanceof Error ? error.message : "It threw a value that is not an Error.";
  host.log(`A listener of the replica has failed: ${text}`, undefined, "error");
}

function isAlike(a: ReplicaStatus, b: ReplicaStatus): boolean {
  if (a.version !== b.version || a.divergence !== b.divergence) return false;
  return (
    a.role === b.role && a.leader === b.leader && a.term === b.term && a.problem === b.problem && a.group === b.group
  );
}
