/**
 * A replica for etcd's own clients, which expect a member to wait out an election. It retries requests that were
 * refused without effect, until the request timeout. Reads that arrive in the same event-loop turn share one read
 * confirmation.
 */
import type { Host } from "../../../sim/host.ts";
import type { RaftNode } from "../../raft/node.ts";
import { type ErrorName, EtcdError } from "../errors.ts";
import type { Command, Message } from "../messages.ts";
import { type AppliedListener, Replica, type ReplicaOptions } from "../replica.ts";
import type { Answers, CommandKind, Store } from "../store.ts";

const PAUSE_US = 50_000;
export const ELECTION_ERRORS: readonly ErrorName[] = ["not-the-leader", "leader-changed"];

/** Retries `attempt` while it is refused for one of `reasons`. Rejects with a "timeout" EtcdError after `timeoutUs`. */
export async function repeat<T>(
  host: Pick<Host, "clock" | "timers">,
  timeoutUs: number,
  reasons: readonly ErrorName[],
  attempt: () => Promise<T>,
): Promise<T> {
  const deadlineUs = host.clock.monotonicUs() + timeoutUs;
  do {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof EtcdError && reasons.includes(error.reason))) throw error;
    }
    await host.timers.sleep(PAUSE_US);
  } while (host.clock.monotonicUs() < deadlineUs);
  throw new EtcdError("timeout");
}

export class RetryingReplica extends Replica {
  readonly #host: Host;
  readonly #timeoutUs: number;
  #node: RaftNode | null = null;
  /**
   * The read confirmation that is scheduled but not yet started, or null. Every read that arrives before it starts can
   * share it.
   */
  #nextConfirmation: Promise<void> | null = null;

  constructor(host: Host, store: Store, options: ReplicaOptions, onApplied: AppliedListener) {
    super(host, store, options, onApplied);
    this.#host = host;
    this.#timeoutUs = options.requestTimeoutUs;
  }

  override join(node: RaftNode): void {
    super.join(node);
    this.#node = node;
  }

  override submit<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>> {
    return repeat(this.#host, this.#timeoutUs, ELECTION_ERRORS, () =>
      this.#node?.isTransferring === true
        ? Promise.reject(new EtcdError("leader-changed"))
        : super.submit(kind, command),
    );
  }

  override confirm(): Promise<void> {
    this.#nextConfirmation ??= this.#host.timers.sleep(0).then(() => {
      this.#nextConfirmation = null;
      return repeat(this.#host, this.#timeoutUs, ELECTION_ERRORS, () => super.confirm());
    });
    return this.#nextConfirmation;
  }
}
