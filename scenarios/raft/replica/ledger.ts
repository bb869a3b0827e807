/**
 * The test's shared record of a group that runs on `startReplica`: its newest roster (the intended membership), the
 * calls that may still change the roster, and each host's replica. The simulated operators of all hosts use it to
 * coordinate.
 */
import type { RaftRecords } from "../../../checkers/raft/record.ts";
import { listenTo } from "../../../run/monitors.ts";
import { stateOf } from "../../../run/scenario-extension.ts";
import { chaosEndUs } from "../../../run/timeline.ts";
import type { Control } from "../../../sim/control.ts";
import { configurationOf, membersOf } from "../../../systems/raft/configuration.ts";
import { type Replica, ReplicaError, type ReplicaStatus } from "../../../systems/raft/index.ts";
import type { Request } from "../../../systems/raft/replica/decision.ts";
import type { RosterRecord } from "../../../systems/raft/replica/group.ts";
import { firstRoster, type Seat } from "../../../systems/raft/replica/roster.ts";
import { foundersOf } from "../features.ts";
import { Changes } from "./changes.ts";
import { Releases } from "./deploys.ts";
import { History } from "./history.ts";
import type { ReplicaContext } from "../settings.ts";

export type RosterRecords = { readonly "raft.roster": RosterRecord };

export type Running = {
  readonly incarnation: number;
  readonly replica: Pick<Replica<unknown, never, unknown>, "status" | "members" | "readLocal" | "health">;
  readonly checked: { missingEvent(): string | null };
  /** The statuses that each of the replica's two recording listeners has received, in order. */
  readonly notices: readonly (readonly ReplicaStatus[])[];
};

/** Minimum number of voters that the operators keep. With fewer, one lost disk would cost the group its quorum. */
const VOTERS_MIN = 3;

const OPENED = { state: (): { ledger?: Ledger } => ({}) };

export function openLedger(control: Control, context: ReplicaContext): Ledger {
  return (stateOf(OPENED, context).ledger = new Ledger(control, context));
}

/** Returns the run's ledger, or undefined if no operator has opened one. */
export function ledgerOf(context: ReplicaContext): Ledger | undefined {
  return stateOf(OPENED, context).ledger;
}

export class Ledger {
  readonly nodes: readonly string[];
  readonly founders: readonly string[];
  readonly canChange: boolean;
  readonly releases: Releases;
  readonly history: History = new History();
  readonly changes: Changes = new Changes(this);
  readonly running: Map<string, Running> = new Map();
  /**
   * The member id under which each host last ran. A host has no entry if it was never a member, or if its disk was
   * erased since.
   */
  readonly ids: Map<string, number> = new Map();
  /** The member ids whose disks an operator has erased. */
  readonly erasedIds: Set<number> = new Set();
  newest: RosterRecord;
  /**
   * The phase of the test. After the faults, the leader's operator repairs the group, and then stops the leader once to
   * test the handover.
   */
  phase: "faults" | "repair" | "handover" | "done" = "faults";
  readonly #control: Control;
  readonly #chaosEndUs: number;
  /** The most recent member id under which each host was a voter. */
  readonly #votingIds: Map<string, number> = new Map();
  #discardedId = 0;
  #newcomer: string | undefined;
  /**
   * The host of the leader that is stopping in the phase "handover", and whether another member has crashed meanwhile.
   */
  #handover = { host: "", isDisturbed: false };
  /**
   * The last membership change that the leader's operator requested in the phase "repair", or null before the first.
   */
  #repairCall: Request | null = null;

  constructor(control: Control, { nodes, settings }: ReplicaContext) {
    const count = foundersOf(settings, nodes.length);
    this.#control = control;
    this.#chaosEndUs = chaosEndUs(settings);
    this.nodes = nodes;
    this.founders = nodes.slice(0, count ?? nodes.length);
    this.canChange = count !== null;
    this.releases = new Releases(this, settings);
    const configuration = configurationOf(this.founders.map((_, i) => i + 1));
    this.newest = { roster: firstRoster(this.founders), configuration, index: 0 };
    for (const [i, name] of this.founders.entries()) this.ids.set(name, i + 1);
    const listeners: Parameters<typeof listenTo<RaftRecords & RosterRecords>>[1] = {
      "raft.state": ({ node }, { host }) => void this.ids.set(host, node),
      "raft.roster": (record, { isQuarantined }) => {
        if (isQuarantined || record.index <= this.newest.index || record.configuration.voters.length === 0) return;
        if (record.roster.version < this.version) return;
        if (record.roster.version > this.version) this.changes.noteRoster(this.newest.roster, record.roster);
        this.newest = record;
        for (const { id, name } of record.roster.seats)
          if (record.configuration.voters.includes(id)) this.#votingIds.set(name, id);
      },
      "host.down": (host) => {
        for (const it of this.changes.attempts)
          if (it.host === host) it.versionMax = Math.min(it.versionMax, this.version);
        if (this.phase === "handover") this.#noteDeathInHandover(host);
      },
    };
    listenTo(control, listeners, nodes);
  }

  get version(): number {
    return this.newest.roster.version;
  }

  /** The members in the newest roster that are not marked as leaving. */
  get staying(): readonly Seat[] {
    return this.newest.roster.seats.filter(({ isLeaving }) => !isLeaving);
  }

  /** The host names of the voters that are not marked as leaving. */
  get voters(): readonly string[] {
    return this.staying.filter(({ id }) => this.newest.configuration.voters.includes(id)).map(({ name }) => name);
  }

  /** Returns true if the host has never been a member, or if an operator has erased its disk since. */
  isSpare(host: string): boolean {
    return !this.ids.has(host);
  }

  isUnderFaults(): boolean {
    return this.#control.nowUs < this.#chaosEndUs;
  }

  /**
   * Returns true if the host's disk has no permanent damage, and the host is not quarantined. Both are checked, because
   * a host is quarantined as soon as a damaging fault begins, even if that fault then damages nothing.
   */
  isSound(host: string): boolean {
    return !this.#control.host(host).disk.hasLastingHarm && !this.#control.quarantined.has(host);
  }

  isServing(host: string): boolean {
    return this.statusOf(host)?.problem === null;
  }

  /** Returns true if the host has been a voter under a member id of at least `idMin`. */
  hasVoted(name: string, idMin: number): boolean {
    return (this.#votingIds.get(name) ?? -1) >= idMin;
  }

  /**
   * Returns the status of a host's replica. Returns undefined if the host is down or quarantined, or has not started
   * its replica in this boot.
   */
  statusOf(host: string): ReplicaStatus | undefined {
    const control = this.#control;
    const running = this.running.get(host);
    if (control.stateOf(host) === "down" || control.quarantined.has(host)) return undefined;
    return running?.incarnation === control.host(host).incarnationNumber ? running.replica.status() : undefined;
  }

  /**
   * Returns true if enough voters remain without the host `name`, even if all removals with an unknown outcome take
   * effect.
   */
  canSpare(name: string): boolean {
    return this.#countKept(name) >= VOTERS_MIN + Number(this.#hasDiscarded());
  }

  /**
   * Returns true if the operator may erase this host's disk, and records that. An undamaged disk may be erased only if
   * the group can also survive a fault that damages one more host.
   */
  tryToDiscard(host: string): boolean {
    if (!this.isSound(host)) return true;
    if (this.#hasDiscarded() || this.#countKept(host) <= VOTERS_MIN) return false;
    this.#discardedId = this.ids.get(host)!;
    return true;
  }

  #hasDiscarded(): boolean {
    const id = this.#discardedId;
    return this.staying.some((seat) => seat.id === id) || membersOf(this.newest.configuration).includes(id);
  }

  #countKept(without: string): number {
    const doubtful = this.changes.attempts.filter(
      ({ kind, versionMax }) => kind === "remove" && versionMax >= this.version,
    );
    const isKept = ({ id, name }: Seat): boolean =>
      name !== without && id !== this.#discardedId && !doubtful.some((it) => it.name === name);
    return this.staying.filter((seat) => this.voters.includes(seat.name) && isKept(seat)).length;
  }

  /**
   * Returns the next membership change of the phase "repair", or null if none is left. It removes unavailable members,
   * then replaces lost disks, and finally adds one more host.
   */
  repair(): Request | null {
    if (!this.canChange) return null;
    const isWaiting = (name: string): boolean => this.statusOf(name)?.role === "waiting";
    const gone = this.staying.find(({ name }) => this.statusOf(name) === undefined);
    if (gone !== undefined) return { kind: "remove", name: gone.name };
    const lost = this.staying.find(({ name }) => isWaiting(name));
    if (lost !== undefined) return { kind: "replace", name: lost.name };
    const name = (this.#newcomer ??= this.nodes.find(isWaiting));
    const isDue = name !== undefined && !this.voters.includes(name) && this.statusOf(name) !== undefined;
    return isDue ? { kind: "add", name } : null;
  }

  noteRepairCall(request: Request): void {
    this.#repairCall = request;
  }

  beginHandover(host: string): void {
    this.phase = "handover";
    this.#handover = { host, isDisturbed: false };
  }

  /**
   * Ends the test of the leader's handover. Returns false, and schedules a repetition, if a member crashed during it,
   * because that member may have been the successor.
   */
  endHandover(): boolean {
    this.phase = this.#handover.isDisturbed ? "repair" : "done";
    return this.phase === "done";
  }

  /**
   * Describes the next step of the repair or the handover that has not happened yet. Returns null when all steps are
   * done.
   */
  missingStep(): string | null {
    if (this.phase === "done") return null;
    const request = this.repair();
    if (this.phase === "handover") return `the leader ${this.#handover.host} has not stopped and started again`;
    if (request === null) return "the group has no leader that could hand over";
    const step = `${request.kind} ${request.name}`;
    const isMade = this.#repairCall?.kind === request.kind && this.#repairCall.name === request.name;
    return isMade ? `the call to ${step} fails` : `the group has no leader that could ${step}`;
  }

  /**
   * Called when a host crashes during the leader's handover. That can happen after the faults have ended, for example
   * when the host reads a damaged sector.
   */
  #noteDeathInHandover(host: string): void {
    // The old leader's operator crashed with its host, so the next leader's operator must start over.
    if (host === this.#handover.host) this.phase = "repair";
    // Count the crash only if the host had started its replica. A damaged host that exits at each boot must not
    // invalidate every handover.
    else if (this.running.get(host)?.incarnation === this.#control.host(host).incarnationNumber)
      this.#handover.isDisturbed = true;
  }
}

/** Handles the rejection of a call whose outcome does not matter. Any error but a ReplicaError is a bug. */
export function ignoreReplicaError(error: unknown): undefined {
  if (!(error instanceof ReplicaError)) throw error;
}
