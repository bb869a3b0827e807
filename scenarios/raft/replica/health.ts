/**
 * Checks the figures of `Replica.health` against what the simulator has seen: the inputs of each Raft node, the entries
 * that leaders have sent, and the files on each disk.
 */
import type { RaftRecords, RaftStateRecord, RaftTurnRecord } from "../../../checkers/raft/record.ts";
import { listenTo } from "../../../run/monitors.ts";
import type { Control } from "../../../sim/control.ts";
import type { Host } from "../../../sim/host.ts";
import { membersOf } from "../../../systems/raft/configuration.ts";
import type { MemberHealth, Replica, ReplicaStatus } from "../../../systems/raft/index.ts";
import type { Entry, Message } from "../../../systems/raft/message.ts";
import { firstRoster, type Seat } from "../../../systems/raft/replica/roster.ts";
import { HEADER_BYTES, snapshotName } from "../../../systems/raft/snapshot-file.ts";
import { expectEqual } from "./history.ts";
import type { Ledger, RosterRecords } from "./ledger.ts";
import { isServing, SERVING_ROLES } from "./serving.ts";

/** The simulator's knowledge of the Raft node that a host has started last. */
type Known = {
  readonly bootUs: number;
  turn: RaftTurnRecord;
  seats: readonly Seat[];
  lastLeader: number;
  leaderChanges: number;
  /** The index of the first entry in `checksums`, which has the checksums of the log's entries. */
  firstIndex: number;
  checksums: number[];
  /** The highest index that each member has acknowledged to this node during its current leadership. */
  readonly acknowledged: Map<number, number>;
  /** The interval in which each member's last message has arrived, on the node's clock. */
  readonly contacts: Map<number, { readonly fromUs: number; readonly toUs: number }>;
};

/**
 * The kinds of messages that a node also sends while it receives nothing. They do not count as contact with their
 * sender.
 */
const ONE_WAY_KINDS: readonly string[] = ["vote", "pre-vote", "forward"];

/** Asserts the property "replica-health" for a host's replica. Call it at the start of an event of that host. */
export function checkHealth(
  check: HealthCheck,
  host: Host,
  replica: Pick<Replica<never, never, unknown>, "status" | "health" | "leader" | "members">,
): void {
  const { role, problem, applied, term, leader } = replica.status();
  checkProblem(host, replica.status());
  const { members, ...figures } = replica.health();
  if (!isServing({ role, problem })) return void expectEqual(host, "replica-health", "health().members", members, []);
  const expected = { ...figures, members, applied, ...check.expected(host, members) };
  expectEqual(host, "replica-health", "health()", { ...figures, members }, expected);
  const listed = members.map(({ name, isVoter }) => ({ name, isVoter }));
  expectEqual(host, "replica-health", "members()", replica.members(), listed);
  const view = { term, isLeader: role === "leader", leaders: [leader, replica.leader()] };
  expectEqual(host, "replica-health", "status()", view, check.expectedStatus(host.name, leader));
}

/** Asserts that the status has a `problem` if the member's role serves no calls, and otherwise at most a full disk. */
export function checkProblem(host: Host, { role, problem }: ReplicaStatus): void {
  if (problem !== null && isServing({ role, problem })) return;
  const expected = SERVING_ROLES.includes(role) ? null : problem || "the reason and the remedy";
  expectEqual(host, "replica-health", "status()", { role, problem }, { role, problem: expected });
}

export class HealthCheck {
  readonly #control: Control;
  readonly #ledger: Ledger;
  readonly #nodes: Map<string, Known> = new Map();
  /** The entry that a leader has most recently sent for each index. */
  readonly #sent: Map<number, Entry> = new Map();

  constructor(control: Control, ledger: Ledger) {
    this.#control = control;
    this.#ledger = ledger;
    listenTo<RaftRecords & RosterRecords>(control, {
      "raft.turn": (turn, { host }) => this.#observeTurn(host, turn),
      "raft.state": (state, { host }) => this.#observeLog(this.#nodes.get(host)!, state),
      "raft.roster": ({ roster }, { host }) => void (this.#nodes.get(host)!.seats = roster.seats),
    });
  }

  #observeTurn(host: string, turn: RaftTurnRecord): void {
    const { input, after, nowUs, sent } = turn;
    if (input.kind === "boot") {
      const empty = { lastLeader: 0, leaderChanges: 0, firstIndex: 0, checksums: [] };
      const { seats } = firstRoster(this.#ledger.founders);
      this.#nodes.set(host, { ...empty, bootUs: nowUs, turn, seats, acknowledged: new Map(), contacts: new Map() });
    }
    const known = this.#nodes.get(host)!;
    const { acknowledged, contacts } = known;
    // A fault can suspend the host while it handles a message, so the message may have arrived before `nowUs`.
    if ("from" in input && !ONE_WAY_KINDS.includes(input.kind))
      contacts.set(input.from, { fromUs: known.turn.nowUs, toUs: nowUs });
    if (after.role !== "leader") acknowledged.clear();
    else if (input.kind === "append-reply" && input.isSuccess && input.term === after.term)
      acknowledged.set(input.from, Math.max(input.index, acknowledged.get(input.from) ?? 0));
    if (after.leader !== 0 && after.leader !== known.lastLeader) known.leaderChanges += 1;
    known.lastLeader = after.leader || known.lastLeader;
    known.turn = turn;
    for (const message of sent as readonly Message[])
      if (message.kind === "append") for (const entry of message.entries) this.#sent.set(entry.index, entry);
  }

  #observeLog(known: Known, { change }: RaftStateRecord): void {
    if (change === null) return;
    if (change.kind !== "suffix") known.firstIndex = change.baseIndex + 1;
    known.checksums.length = change.kind === "suffix" ? change.from - known.firstIndex : 0;
    for (const { hash } of change.entries) known.checksums.push(hash);
  }

  /**
   * Returns the term and leader that a host's replica should report. If the node knows no name for the leader's id, the
   * `reported` name is accepted.
   */
  expectedStatus(host: string, reported: string | null): object {
    const { turn, seats } = this.#nodes.get(host)!;
    const { term, role, leader } = turn.after;
    const name = leader === 0 ? null : (seats.find(({ id }) => id === leader)?.name ?? reported);
    return { term, isLeader: role === "leader", leaders: [name, name] };
  }

  /**
   * Returns the expected values of those fields of `health()` that the simulator can derive. A member's reported
   * `silentUs` is accepted if it fits the observed arrival of its last message.
   */
  expected(host: Host, members: readonly MemberHealth[]): object {
    const known = this.#nodes.get(host.name)!;
    const { commit, baseIndex, lastIndex, snapshotIndex } = known.turn.after;
    const logBytes = this.#logBytes(known);
    const snapshotBytes = snapshotIndex === 0 ? 0 : this.#snapshotBytes(host.name, snapshotIndex);
    return {
      commit,
      logEntries: lastIndex - baseIndex,
      snapshotIndex,
      leaderChanges: known.leaderChanges,
      members: members.map((member) => expectedMember(known, member, host.clock.monotonicUs())),
      ...(logBytes !== null && { logBytes }),
      ...(snapshotBytes !== null && { snapshotBytes }),
    };
  }

  /** Returns the size of the entries in a node's log, or null if the simulator has not seen all of them being sent. */
  #logBytes({ turn, firstIndex, checksums }: Known): number | null {
    let bytes = 0;
    for (let index = turn.after.baseIndex + 1; index <= turn.after.lastIndex; index++) {
      const entry = this.#sent.get(index);
      if (entry === undefined || entry.checksum !== checksums[index - firstIndex]) return null;
      bytes += entry.data.length;
    }
    return bytes;
  }

  /** Returns the size of the data in a snapshot's file, or null if the file was replaced or may be damaged. */
  #snapshotBytes(host: string, index: number): number | null {
    const files = this.#ledger.isSound(host) ? this.#control.host(host).disk.fileSizes() : [];
    const file = files.find(({ path }) => path === `/raft/${snapshotName(index)}`);
    return file === undefined ? null : file.bytes - HEADER_BYTES;
  }
}

function expectedMember(known: Known, member: MemberHealth, nowUs: number): MemberHealth {
  const { node, after } = known.turn;
  // A host that is being replaced has several member ids. `health().members` describes the id that is not leaving, if
  // there is one.
  const seats = known.seats.filter(({ name }) => name === member.name);
  const seat = seats.length === 1 ? seats[0] : seats.find(({ isLeaving }) => !isLeaving);
  if (seat === undefined) return member;
  const { id } = seat;
  const acknowledged = membersOf(after.configuration).includes(id) ? (known.acknowledged.get(id) ?? 0) : 0;
  const stored = id === node ? after.durableIndex : acknowledged;
  const lag = after.role === "leader" && stored > 0 ? Math.max(0, after.commit - stored) : null;
  if (id === node) return { ...member, lag, silentUs: 0 };
  const contact = known.contacts.get(id);
  const reportedUs = nowUs - (member.silentUs ?? Infinity);
  // A joining member can receive messages before its node starts.
  if (contact === undefined) return { ...member, lag, silentUs: reportedUs <= known.bootUs ? member.silentUs : null };
  const isPossible = reportedUs >= contact.fromUs && reportedUs <= contact.toUs;
  return { ...member, lag, silentUs: isPossible ? member.silentUs : nowUs - contact.toUs };
}
