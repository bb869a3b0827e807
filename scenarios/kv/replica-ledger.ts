/**
 * What the test knows of a group on `startReplica`: its newest roster, the calls that may still change it, and the
 * replica of each host. The operators of all hosts consult it, as people who share a console would.
 */
import type { RaftRecords } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Control } from "../../sim/control.ts";
import { configurationOf, membersOf } from "../../systems/raft/configuration.ts";
import type { Replica, ReplicaStatus } from "../../systems/raft/index.ts";
import type { Request } from "../../systems/raft/replica/decision.ts";
import type { RosterRecord } from "../../systems/raft/replica/group.ts";
import { firstRoster, type Seat } from "../../systems/raft/replica/roster.ts";
import { foundersOf, type KvFeatures } from "./features.ts";
import type { KvContext } from "./settings.ts";

export type RosterRecords = { readonly "raft.roster": RosterRecord };

/** A call may act on any version of the roster while it is open, and after an unknown end on those until then. */
export type Attempt = Request & { readonly host: string; versionMax: number };

export type Running = {
  readonly incarnation: number;
  readonly replica: Pick<Replica<never, never, unknown>, "status" | "members">;
  /** What each of its lasting listeners has received. */
  readonly notices: readonly (readonly ReplicaStatus[])[];
};

/** With fewer, a lost disk would end the group. */
const VOTERS_MIN = 3;

const ledgers: WeakMap<object, Ledger> = new WeakMap();

export function openLedger(control: Control, context: KvContext): Ledger {
  const ledger = new Ledger(control, context);
  ledgers.set(context, ledger);
  return ledger;
}

export function ledgerOf(context: KvContext): Ledger {
  return ledgers.get(context)!;
}

export class Ledger {
  readonly nodes: readonly string[];
  readonly founders: readonly string[];
  readonly canChange: boolean;
  readonly attempts: Attempt[] = [];
  readonly running: Map<string, Running> = new Map();
  /** The id under which each host's disk last ran. */
  readonly ids: Map<string, number> = new Map();
  /** The ids whose disks an operator has erased. */
  readonly erasedIds: Set<number> = new Set();
  /** The roster before the newest one. */
  previous: RosterRecord["roster"];
  newest: RosterRecord;
  /** After the faults, the leader repairs the group and then stops once. */
  phase: "faults" | "repair" | "handover" | "done" = "faults";
  readonly #control: Control;
  readonly #chaosEndUs: number;
  /** The latest id under which each host has been a voter. */
  readonly #votingIds: Map<string, number> = new Map();
  #discardedId = 0;
  #newcomer: string | undefined;
  /** The leader that is stopping in the phase "handover", and whether another member has died meanwhile. */
  #handover = { host: "", isDisturbed: false };
  /** The latest call that a leader's operator has made in the phase "repair". */
  #repairCall: Request | null = null;

  constructor(control: Control, { nodes, settings }: KvContext) {
    const count = foundersOf(settings as KvFeatures, nodes.length);
    this.#control = control;
    this.#chaosEndUs = chaosEndUs(settings);
    this.nodes = nodes;
    this.founders = nodes.slice(0, count ?? nodes.length);
    this.canChange = count !== null;
    this.previous = firstRoster(this.founders);
    const configuration = configurationOf(this.founders.map((_, i) => i + 1));
    this.newest = { roster: this.previous, configuration, index: 0 };
    for (const [i, name] of this.founders.entries()) this.ids.set(name, i + 1);
    const listeners: Parameters<typeof listenTo<RaftRecords & RosterRecords>>[1] = {
      "raft.state": ({ node }, { host }) => void this.ids.set(host, node),
      "raft.roster": (record, { isQuarantined }) => {
        if (isQuarantined || record.index <= this.newest.index || record.configuration.voters.length === 0) return;
        if (record.roster.version < this.version) return;
        this.previous = this.newest.roster;
        this.newest = record;
        for (const { id, name } of record.roster.seats)
          if (record.configuration.voters.includes(id)) this.#votingIds.set(name, id);
      },
      "host.down": (host) => {
        for (const it of this.attempts) if (it.host === host) it.versionMax = Math.min(it.versionMax, this.version);
        if (this.phase === "handover") this.#noteDeathInHandover(host);
      },
    };
    listenTo(control, listeners, nodes);
  }

  get version(): number {
    return this.newest.roster.version;
  }

  /** The seats that are not leaving. */
  get staying(): readonly Seat[] {
    return this.newest.roster.seats.filter(({ isLeaving }) => !isLeaving);
  }

  /** The names of those that also vote. */
  get voters(): readonly string[] {
    return this.staying.filter(({ id }) => this.newest.configuration.voters.includes(id)).map(({ name }) => name);
  }

  /** Its disk has never had a member, or the operator has erased it. */
  isSpare(host: string): boolean {
    return !this.ids.has(host);
  }

  isUnderFaults(): boolean {
    return this.#control.nowUs < this.#chaosEndUs;
  }

  /** No fault has damaged its disk. */
  isSound(host: string): boolean {
    return !this.#control.host(host).disk.hasLastingHarm;
  }

  isServing(host: string): boolean {
    return this.statusOf(host)?.problem === null;
  }

  /** Whether the host has had a vote under an id from `idMin` on. */
  hasVoted(name: string, idMin: number): boolean {
    return (this.#votingIds.get(name) ?? -1) >= idMin;
  }

  /** The status of the replica of a host that is up and reaches the others. */
  statusOf(host: string): ReplicaStatus | undefined {
    const control = this.#control;
    const running = this.running.get(host);
    if (control.stateOf(host) === "down" || control.quarantined.has(host)) return undefined;
    return running?.incarnation === control.host(host).incarnationNumber ? running.replica.status() : undefined;
  }

  /** Whether enough voters remain without this one, even if every removal that is in doubt takes effect. */
  canSpare(name: string): boolean {
    return this.#countKept(name) >= VOTERS_MIN + Number(this.#hasDiscarded());
  }

  /** Faults may damage one host. The disk of another may be discarded only while the group can survive both. */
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
    const doubtful = this.attempts.filter(({ kind, versionMax }) => kind === "remove" && versionMax >= this.version);
    const isKept = ({ id, name }: Seat): boolean =>
      name !== without && id !== this.#discardedId && !doubtful.some((it) => it.name === name);
    return this.staying.filter((seat) => this.voters.includes(seat.name) && isKept(seat)).length;
  }

  /** The next call of the repair: members that are gone leave, lost disks are replaced, and one more host joins. */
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

  /** Returns false if a member has died meanwhile. It may have been the successor, so the handover is repeated. */
  endHandover(): boolean {
    this.phase = this.#handover.isDisturbed ? "repair" : "done";
    return this.phase === "done";
  }

  /** Describes the step of the repair or the handover that is still missing. Returns null after the last one. */
  missingStep(): string | null {
    if (this.phase === "done") return null;
    const request = this.repair();
    if (this.phase === "handover") return `the leader ${this.#handover.host} has not stopped and started again`;
    if (request === null) return "the group has no leader that could hand over";
    const step = `${request.kind} ${request.name}`;
    const isMade = this.#repairCall?.kind === request.kind && this.#repairCall.name === request.name;
    return isMade ? `the call to ${step} fails` : `the group has no leader that could ${step}`;
  }

  /** A host can die without a fault, for example when it reads a sector that an earlier fault has damaged. */
  #noteDeathInHandover(host: string): void {
    // The host's operator has died too, so the next leader's operator has to take over.
    if (host === this.#handover.host) this.phase = "repair";
    // A damaged host that exits at each boot never takes part, and must not prevent every handover.
    else if (this.running.get(host)?.incarnation === this.#control.host(host).incarnationNumber)
      this.#handover.isDisturbed = true;
  }
}
