/** The phase of a replica's life, which decides whether it serves calls, and which role and problem it reports. */
import type { ReplicaStatus } from "./notices.ts";

export type Phase =
  /** The replica reads its folder, or waits for the disk space that it needs to start. */
  | "starting"
  /** The founders agree on the identity of a new group. Calls wait for that. */
  | "founding"
  | "serving"
  /** The replica has no member id, and waits for a group to give it one. */
  | "waiting"
  /** The replica cannot use its folder, and has no Raft node. */
  | "refused"
  /** The state machine cannot go on, or is known to be wrong. Only a restart ends this phase. */
  | "halted"
  | "removed"
  | "stopped";

type ActivePhase = "founding" | "serving";

const NEXT: { readonly [phase in Phase]: readonly Phase[] } = {
  starting: ["starting", "founding", "serving", "waiting", "refused", "halted", "stopped"],
  founding: ["serving", "refused", "halted", "stopped"],
  serving: ["refused", "halted", "removed", "stopped"],
  waiting: ["serving", "waiting", "halted", "stopped"],
  refused: ["waiting", "stopped"],
  halted: ["stopped"],
  removed: ["halted", "stopped"],
  stopped: [],
};

export class MemberState {
  /**
   * A temporary reason to refuse calls, such as that the peers belong to another group, or null. The replica stays in
   * its phase meanwhile, and keeps its Raft node.
   */
  objection: string | null = null;
  #phase: Phase = "starting";
  // Invariant: `#problem` is null in the phases "founding" and "serving", and in no other phase.
  #problem: string | null = "This member stays out of the cluster. Its disk has failed.";

  get phase(): Phase {
    return this.#phase;
  }

  /** The reason why the replica accepts no calls, or null if it does. */
  get problem(): string | null {
    return this.#isFinal() ? this.#problem : (this.objection ?? this.#problem);
  }

  /** The role to report, or null if the Raft node determines it. */
  get role(): ReplicaStatus["role"] | null {
    const phase = this.#phase;
    if (phase === "stopped") return phase;
    if (phase === "starting" || phase === "halted" || this.objection !== null) return "refused";
    return phase === "founding" || phase === "serving" ? null : phase;
  }

  /** Moves to a phase, unless that transition is not allowed. For example, a stopped replica stays stopped. */
  enter(phase: ActivePhase): void;
  enter(phase: Exclude<Phase, ActivePhase>, problem: string): void;
  enter(phase: Phase, problem: string | null = null): void {
    if (!NEXT[this.#phase].includes(phase)) return;
    this.#phase = phase;
    this.#problem = problem;
  }

  #isFinal(): boolean {
    return this.#phase === "halted" || this.#phase === "stopped";
  }
}
