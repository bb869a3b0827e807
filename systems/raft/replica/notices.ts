/** Delivers a replica's status to its listeners, in events of their own, so that a listener may call the replica. */
import type { Host } from "../../../sim/host.ts";
import { demand } from "../../kit/demands.ts";

/** What a member knows of itself and its group. */
export type ReplicaStatus = {
  /**
   * A "learner" has been added, and does not vote yet. The last four roles serve no calls: a member that is "waiting"
   * can be added or replaced, and one that is "refused" cannot use its disk with these options.
   */
  readonly role: "leader" | "follower" | "learner" | "waiting" | "refused" | "removed" | "stopped";
  /** The name of the leader, as far as this member knows. A leader that is cut off may not know of its successor. */
  readonly leader: string | null;
  /** Raft's term, which has at most one leader. */
  readonly term: number;
  /** The index of the last log entry that this member has applied. Some entries are not commands. */
  readonly applied: number;
  /** Why this member serves no calls, with the remedy; null if it does. */
  readonly problem: string | null;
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

  /** To be called whenever the status may have changed. */
  update(): void {
    if (this.#subscriptions.size === 0) return;
    const status = this.#statusOf();
    if (isAlike(status, this.#last!) && status.applied === this.#last!.applied) return;
    this.#last = status;
    for (const { pending } of this.#subscriptions) {
      // Only progress is merged. A listener must see a leadership that was lost and won again.
      if (pending.length > 0 && isAlike(status, pending.at(-1)!)) pending.pop();
      pending.push(status);
    }
    this.#schedule();
  }

  /** Not to be called from a synchronous handler. */
  deliver(): void {
    const report = (error: unknown): void => {
      const text = error instanceof Error ? error.message : "It threw a value that is not an Error.";
      this.#host.log(`A listener of the replica has failed: ${text}`, undefined, "error");
    };
    for (const subscription of [...this.#subscriptions]) {
      const { listener, pending } = subscription;
      for (const status of pending.splice(0)) {
        if (!this.#subscriptions.has(subscription)) break;
        try {
          const result = listener({ ...status });
          if (result !== undefined) Promise.resolve(result).catch(report);
        } catch (error) {
          report(error);
        }
      }
    }
  }

  #schedule(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#host.timers.after(0, () => {
      this.#isDue = false;
      this.deliver();
    });
  }
}

function isAlike(a: ReplicaStatus, b: ReplicaStatus): boolean {
  return a.role === b.role && a.leader === b.leader && a.term === b.term && a.problem === b.problem;
}
