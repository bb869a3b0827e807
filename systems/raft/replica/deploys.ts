/**
 * Moves a group to a new version of its state machine (versions.ts). The leader proposes the lowest version that the
 * voters have reported, once all of them have replied to the same poll.
 *
 * Safety does not depend on those reports. A voter may be rolled back just after its report, and a learner is not
 * waited for. Either halts when it reaches the entry.
 */
import type { Host } from "../../../sim/host.ts";
import type { LimitedLog } from "../../kit/limited-log.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import type { Facts } from "./hello.ts";
import type { Machine } from "./machine.ts";
import { textOf, versionEntry } from "./versions.ts";

type Owner = {
  readonly machine: Pick<Machine<unknown, unknown>, "versions" | "tryMigration">;
  readonly log: LimitedLog;
};

/** Time before a migration that threw is tried again. A command may have repaired the state by then. */
const RETRY_US = 60_000_000;

export class Deploys {
  readonly #host: Host;
  readonly #owner: Owner;
  /**
   * The version whose migration this member last tried on a copy of the state, and the time from which to try again.
   * That time is null if the trial succeeded.
   */
  #trial: { readonly to: number; readonly retryUs: number | null } = { to: 0, retryUs: null };
  #proposal = { to: 0, term: 0 };
  #loggedVersion = 0;

  constructor(host: Host, owner: Owner) {
    this.#host = host;
    this.#owner = owner;
  }

  /**
   * Proposes a new version of the state machine if the code of all voters supports it. Called on a leader that has
   * applied all entries of earlier terms. `facts` has the members' replies to the leader's current poll.
   */
  onFacts(node: RaftNode, facts: ReadonlyMap<NodeId, Facts>): void {
    const { voters, outgoing } = node.configuration;
    const to = Math.min(...[...voters, ...outgoing].map((id) => facts.get(id)?.version ?? 0));
    if (to <= this.#owner.machine.versions.current) return;
    if (to <= this.#proposal.to && node.term === this.#proposal.term) return;
    if (this.#passesTrial(to) && node.propose(versionEntry(to)) !== 0) this.#proposal = { to, term: node.term };
  }

  /**
   * Tries the migration on a copy of the state. A migration that throws at the committed entry halts every member,
   * whereas one that throws here leaves the group serving, and can still be rolled back.
   */
  #passesTrial(to: number): boolean {
    const { machine, log } = this.#owner;
    const nowUs = this.#host.clock.monotonicUs();
    const { retryUs } = this.#trial;
    if (this.#trial.to === to && (retryUs === null || nowUs < retryUs)) return retryUs === null;
    try {
      machine.tryMigration(to);
      this.#trial = { to, retryUs: null };
      return true;
    } catch (error) {
      this.#trial = { to, retryUs: nowUs + RETRY_US };
      const cause = `the migration to version ${to} failed on a copy of the state: ${textOf(error)}`;
      log.write("version", "error", `The group stays at version ${machine.versions.current}, because ${cause}`);
      return false;
    }
  }

  /** Logs each change of the state machine's version. Call it after each input of the Raft node. */
  follow(): void {
    const { log, machine } = this.#owner;
    const { current } = machine.versions;
    if (current > this.#loggedVersion) log.write("version", "info", `The group is at version ${current}.`);
    this.#loggedVersion = current;
  }
}
