/**
 * The duties of a leader towards its group's record (group-record.ts). It replicates the first state of a new group, and
 * regularly polls the members for their facts. From the replies, it upgrades a group of release 0.10.0, and records
 * which founders have taken part.
 *
 * Only replies to the current poll count, because a member may have been rolled back since an earlier one.
 */
import type { Host } from "../../../sim/host.ts";
import { membersOf } from "../configuration.ts";
import { drawNonce, FROM_UPGRADE } from "../group-id.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import type { Affiliation } from "./affiliation.ts";
import type { MemberView } from "./calls.ts";
import type { Deploys } from "./deploys.ts";
import { recordEntry, type Sighting } from "./group-record.ts";
import type { Facts, Hello } from "./hello.ts";
import type { Machine } from "./machine.ts";
import type { Settings } from "./options.ts";
import { presentSeats } from "./roster.ts";

export type Pollster = MemberView & {
  readonly machine: Pick<Machine<unknown, unknown>, "roster" | "record" | "encodeState" | "versions">;
  readonly affiliation: Affiliation;
  readonly deploys: Pick<Deploys, "onFacts">;
  readonly facts: Facts | null;
};

/** Size of the pieces in which the first state enters the log. A piece fits in a datagram. */
const PIECE_BYTES = 32_768;
const DIFFERENT_INITIALS =
  "The members of this upgraded group have started from different results of options.initial, so their states may " +
  "differ. Compare them, and if they do, restore a backup of the right member.";

export class Polls {
  readonly #host: Host;
  readonly #settings: Settings;
  readonly #member: Pollster;
  readonly #facts: Map<NodeId, Facts> = new Map();
  /** The current poll: its random number, the leader's term and `record.isCurrent` at its start, and its end. */
  #poll = { number: 0, term: 0, isCurrent: false, endUs: 0 };
  /** The first state that this member is proposing in `term`, and the number of its next piece. */
  #firstState: { readonly term: number; readonly bytes: Uint8Array; piece: number } | null = null;
  /** The log index of this leader's last proposal of an upgrade or of sightings. The next one waits for it. */
  #proposedIndex = 0;
  #isDue = false;

  constructor(host: Host, settings: Settings, member: Pollster) {
    this.#host = host;
    this.#settings = settings;
    this.#member = member;
  }

  /** Called after each input of the Raft node. On a leader, it starts a poll when one is due. */
  follow(node: RaftNode): void {
    const { machine, affiliation } = this.#member;
    const { isCurrent } = machine.record;
    if (isCurrent) this.#firstState = null;
    if (!this.#isInOffice(node)) return;
    const nowUs = this.#host.clock.monotonicUs();
    const poll = this.#poll;
    if (poll.term === node.term && poll.isCurrent === isCurrent && nowUs < poll.endUs) return;
    if (poll.term !== node.term) this.#proposedIndex = 0;
    const number = this.#host.random.uint32() || 1;
    this.#poll = { number, term: node.term, isCurrent, endUs: nowUs + this.#settings.raft.electionTimeoutUsMin };
    this.#facts.clear();
    for (const seat of presentSeats(machine.roster, node.appliedConfiguration))
      affiliation.sendHello(seat, false, number);
    this.#schedule(node);
  }

  onHello({ name, id, group, ballot, isReply, poll, facts }: Hello): void {
    const { node, machine, affiliation } = this.#member;
    if (node === null || !isReply || poll !== this.#poll.number || facts === null || ballot !== null) return;
    if (!affiliation.admits(group) || !machine.roster.seats.some((it) => it.id === id && it.name === name)) return;
    this.#facts.set(id, facts);
    this.#schedule(node);
  }

  /** Returns true if the node leads a group whose founding is over, and has applied all entries of earlier terms. */
  #isInOffice(node: RaftNode): boolean {
    return node.isLeader && node.appliedTerm === node.term && this.#member.affiliation.founding === null;
  }

  #schedule(node: RaftNode): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#host.timers.after(0, () => {
      this.#isDue = false;
      if (this.#member.problem === null && this.#isInOffice(node) && node.term === this.#poll.term) this.#act(node);
    });
  }

  #act(node: RaftNode): void {
    const { machine, affiliation, facts } = this.#member;
    if (facts === null) return;
    this.#facts.set(node.id, facts);
    if (affiliation.group === null) this.#proposeUpgrade(node);
    else if (!machine.record.isCurrent) this.#proposeFirstState(node);
    else {
      // A crash may have prevented the snapshot that follows the upgrade, or a lagging follower the compaction.
      if (affiliation.group.origin === FROM_UPGRADE) node.compactFirstEntry();
      this.#proposeSightings(node);
      this.#member.deploys.onFacts(node, this.#facts);
    }
  }

  /** Proposes this member's state, which is still the result of its `initial`, as the first state of all members. */
  #proposeFirstState(node: RaftNode): void {
    if (this.#firstState?.term !== node.term)
      this.#firstState = { term: node.term, bytes: this.#member.machine.encodeState(), piece: 0 };
    const state = this.#firstState;
    const version = this.#member.machine.versions.declared;
    const count = Math.max(1, Math.ceil(state.bytes.length / PIECE_BYTES));
    for (; state.piece < count; state.piece++) {
      const { piece } = state;
      const bytes = state.bytes.subarray(piece * PIECE_BYTES, (piece + 1) * PIECE_BYTES);
      const isLast = piece === count - 1;
      if (node.propose(recordEntry({ kind: "first-state", piece, isLast, bytes, version })) === 0) return;
    }
  }

  #proposeUpgrade(node: RaftNode): void {
    const seats = presentSeats(this.#member.machine.roster, node.appliedConfiguration);
    const ids = [...seats.map(({ id }) => id), ...membersOf(node.configuration)];
    if (node.applied < this.#proposedIndex || !ids.every((id) => this.#facts.has(id))) return;
    const group = { origin: FROM_UPGRADE, nonce: drawNonce(this.#host.random) };
    this.#proposedIndex = node.propose(recordEntry({ kind: "upgrade", group }));
    if (this.#proposedIndex === 0) return;
    // The next poll may miss a member, so record now that all have been seen.
    this.#proposeSightings(node, true);
    if (new Set([...this.#facts.values()].flatMap(({ initial }) => initial ?? [])).size > 1)
      this.#host.log(DIFFERENT_INITIALS, undefined, "error");
  }

  #proposeSightings(node: RaftNode, followsUpgrade: boolean = false): void {
    const { roster, record } = this.#member.machine;
    if (node.applied < this.#proposedIndex && !followsUpgrade) return;
    const isFirst = record.founders.length === 0 && roster.version === 0;
    const known = isFirst ? roster.seats.map((): Sighting => "unseen") : record.founders;
    const founders = known.map((sighting, i): Sighting => {
      const facts = this.#facts.get(i + 1);
      if (facts === undefined) return sighting;
      return facts.canChange ? "changeable" : "fixed";
    });
    if (founders.some((sighting, i) => sighting !== record.founders[i]))
      this.#proposedIndex = node.propose(recordEntry({ kind: "founders", founders }));
  }
}
