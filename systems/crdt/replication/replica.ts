/**
 * A durable replica of one CRDT, which exchanges updates with its peers over datagrams. This file has the code that
 * both modes share. Their protocols are in deltas.ts (`Replica`) and operations.ts (`OpReplica`).
 *
 * - An update is applied, made durable, and then sent to the peers in rounds until each has acknowledged it, within a
 *   byte budget per peer and round. It is acknowledged to the caller once it is durable locally and on `copies` peers.
 * - A replica always contains a gapless prefix of every actor's updates. A peer acknowledges only durable updates, and
 *   must acknowledge them again after it restarts.
 * - In each round, one random peer is sent a summary of the replica's contents. A replica that lacks updates which
 *   normal sending will not deliver gets the whole state in pieces. This repairs late joiners, disks that were rolled
 *   back, and updates that a crashed replica had sent to only some peers.
 * - A message names the boot for which it is meant, and other boots ignore its content. So once a boot's successor is
 *   known, no delayed message of the ended boot is accepted, even if the receiver restarts in between.
 * - Every boot writes under a new actor name, so no dot is reused even if the disk has lost data. The cost is one entry
 *   in the causal contexts for each boot that wrote.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Host } from "../../../sim/host.ts";
import type { Actor, Clock } from "../causal/clock.ts";
import { demandFit } from "../crdt.ts";
import { Contents, type ContentsOptions, type LoadedContents, loadContents } from "./contents.ts";
import { Deltas } from "./deltas.ts";
import type { Boots, Part, Report } from "./message.ts";
import type { Mode, ModeKind } from "./mode.ts";
import { actorOf, observeUpdate, type UpdateId } from "./observation.ts";
import { Peers, repeatRounds } from "./peers.ts";
import { decodeRecord, type StoreRecord } from "./record.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { Succession } from "./succession.ts";
import { Inbox, Outbox } from "./transfer.ts";
import { BASE_NAMES, integerOf, limitOf, type RequiredOptions, startWith } from "./options.ts";

/** The options that `Replica` and `OpReplica` share. */
export type CommonOptions<S, O> = ContentsOptions<S, O>;

export type ReplicaOptions<S, O> = CommonOptions<S, O> & {
  /** Maximum deltas buffered for unresponsive peers. Default: 1,000. */
  readonly deltaCountMax: number;
};

type Waiter = { readonly sequence: number; readonly copies: number; readonly done: () => void };

/** Maximum size in bytes of a state that the replica accepts in a transfer from a peer. */
const STATE_BYTES_MAX = 1 << 30;
/**
 * The name under which peers confirm this replica's whole state. `Succession` tracks confirmations for named parts of a
 * replica, and a replica of one object has only this part.
 */
const WHOLE = "";

/**
 * A replica of one CRDT on a host. It stores its updates on disk, and sends them to its peers as deltas.
 *
 * @example
 * ```ts
 * import type { Program } from "seedbed/host";
 * import { orSet, Replica, textCodec } from "seedbed/crdt";
 *
 * const tags = orSet(textCodec);
 *
 * export const node: Program = async (host) => {
 *   const replica = await Replica.start(host, { type: tags, peers: ["n1", "n2", "n3"], port: 7900 });
 *   // Resolves once the update is durable here and on one peer.
 *   await replica.update((state, actor) => tags.add(state.seen, actor, "urgent"), 1);
 *   host.log(`The tags are ${tags.values(replica.state.store).join(", ")}.`);
 * };
 * ```
 */
export class Replica<S, O> {
  /** The actor name that this boot of the replica uses for its updates. */
  readonly actor: Actor;
  readonly #host: Host;
  readonly #options: CommonOptions<S, O>;
  readonly #isCausal: boolean;
  readonly #contents: Contents<S, O>;
  readonly #peers: Peers;
  readonly #outbox: Outbox = new Outbox();
  readonly #inbox: Inbox = new Inbox(STATE_BYTES_MAX);
  readonly #mode: Mode<O>;
  readonly #succession: Succession<S, O> | null;
  /**
   * True if the loaded state has resources of this host's earlier boots, such as the rights of a bounded counter, that
   * this boot has not taken over yet.
   */
  #awaitsInheritance: boolean;
  #waiters: Waiter[] = [];
  /**
   * True from the call of `prepare` until its update is in the journal. An update that the user's callbacks make in
   * that time must wait, or both could get the same dot, or be stored in the wrong order.
   */
  #isUpdating = false;

  protected constructor(host: Host, options: CommonOptions<S, O>, kind: ModeKind<S, O>, loaded: LoadedContents<S>) {
    this.actor = actorOf(host);
    this.#host = host;
    this.#options = options;
    this.#isCausal = kind.name === "operations";
    this.#peers = new Peers(host, options, (peer) => this.#forget(peer));
    this.#contents = new Contents(host, options, { mode: kind.name, peers: this.#peers, loaded });
    this.#succession = Succession.create(host, options);
    this.#awaitsInheritance = (this.#succession?.inheritanceOf(loaded.state).length ?? 0) > 0;
    this.#mode = kind.create({
      host,
      port: options.port,
      roundBytesMax: options.roundBytesMax,
      contents: this.#contents,
      loaded: loaded.operations,
      peers: this.#peers,
      outbox: this.#outbox,
      admit: (peer, boots) => this.#admit(peer, boots),
      acknowledge: (before, through) => this.#acknowledge(before, through),
      takePart: (peer, part) => this.#takePart(peer, part),
      takeReport: (peer, report) => this.#takeReport(peer, report),
      askForState: (peer) => {
        if (!this.#inbox.isBusy) this.#sendWant(peer, 0, 0);
      },
      sendPiece: (peer, transfer, offset) => this.#sendPiece(peer, transfer, offset),
    });
    this.#contents.observe("start");
  }

  /**
   * Recovers from disk and starts replicating by deltas.
   *
   * @throws {RangeError} If an option is invalid, or the folder is already in use on this host.
   * @throws {Error} If the replica has no peers, and its files are damaged or have vanished. See `skipsDamage`.
   */
  static async start<S, O>(
    host: ReplicaHost,
    options: RequiredOptions<S, O> & Partial<ReplicaOptions<S, O>>,
  ): Promise<Replica<S, O>> {
    refuseUnknown("Replica", options, { names: `${BASE_NAMES} trimming deltaCountMax` });
    const countMax = limitOf("deltaCountMax", options.deltaCountMax ?? 1_000);
    return await Replica.startIn(host, options, {
      name: "deltas",
      create: (parts) => new Deltas(parts, { peers: parts.peers.names, countMax }),
    });
  }

  /** Recovers from disk and starts replicating in the given mode. */
  static startIn<S, O>(
    host: ReplicaHost,
    options: RequiredOptions<S, O> & Partial<CommonOptions<S, O>>,
    kind: ModeKind<S, O>,
  ): Promise<Replica<S, O>> {
    return Replica.load(host as Host, options, (loaded, all) => new Replica(host as Host, all, kind, loaded));
  }

  protected static load<S, O>(
    host: Host,
    options: RequiredOptions<S, O> & Partial<CommonOptions<S, O>>,
    create: (loaded: LoadedContents<S>, options: CommonOptions<S, O>) => Replica<S, O>,
  ): Promise<Replica<S, O>> {
    return startWith(host, options, async (all) => {
      const replica = create(await loadContents(host, all), all);
      replica.#inherit();
      repeatRounds(host, all.roundUs, () => replica.#round());
      return replica;
    });
  }

  /** The current state. Change it only through `update`. */
  get state(): S {
    return this.#contents.state;
  }

  /** How many of each actor's updates the state contains. Do not modify the clock. */
  get seen(): Clock {
    return this.#contents.seen;
  }

  /** The subset of `seen` that is synced to disk. Do not modify the clock. */
  get durable(): Clock {
    return this.#contents.durable;
  }

  /** The number of received updates or states that were rejected because they conflict with the local state. */
  get refusedCount(): number {
    return this.#contents.refusedCount;
  }

  /**
   * The number of updates that some peer has not acknowledged. In operations mode this includes other replicas'
   * updates.
   */
  get unacknowledgedCount(): number {
    return this.#mode.unacknowledgedCount;
  }

  /** The number of operations waiting for their dependencies. Always 0 in deltas mode. */
  get heldBackCount(): number {
    return this.#mode.heldBackCount;
  }

  /**
   * Applies the operation that `prepare` returns. The update is visible immediately. Resolves to its id once it is
   * durable locally and on `copies` peers, or to null if `prepare` returned null. An update that `prepare` makes is
   * applied after this one.
   *
   * @throws {CrdtError} With the code "out-of-range" for an invalid operation. In operations mode, with "missing-dots"
   * if the operation depends on updates that this replica lacks.
   * @throws {RangeError} If there are fewer peers than `copies`.
   */
  async update(prepare: (state: S, actor: Actor) => O | null, copies = 0): Promise<UpdateId | null> {
    integerOf("copies", copies, [0, this.#peers.names.length]);
    while (this.#awaitsInheritance && this.#succession!.isStarting) await this.#succession!.whenChanged();
    const { trimmer } = this.#contents;
    if (trimmer?.isCaughtUp === false) await trimmer.whenCaughtUp;
    if (this.#isUpdating) await Promise.resolve();
    const made = this.#make(prepare);
    if (made === null) return null;
    const { sequence } = made;
    await made.written;
    observeUpdate(this.#host, { key: "", sequence, stage: "durable", copies: 0 });
    if (copies > 0 && this.#mode.countAcked(sequence) < copies) {
      await new Promise<void>((done) => this.#waiters.push({ sequence, copies, done }));
    }
    return { actor: this.actor, sequence };
  }

  /** Applies the operation that `prepare` returns, and starts to write the update to the journal. */
  #make(prepare: (state: S, actor: Actor) => O | null): { sequence: number; written: Promise<void> } | null {
    const { type, state, seen } = this.#contents;
    this.#isUpdating = true;
    try {
      const op = prepare(state, this.actor);
      if (op === null) return null;
      demandFit(type, state, op, this.#isCausal);
      const sequence = seen.get(this.actor) + 1;
      const record = this.#mode.make(op, sequence);
      this.#contents.add(record);
      const { describe } = this.#options;
      observeUpdate(this.#host, { key: "", sequence, stage: "made", copies: 0 }, () => describe?.(op) ?? null);
      this.#contents.observe("update");
      return { sequence, written: this.#contents.write(record) };
    } finally {
      this.#isUpdating = false;
    }
  }

  #acknowledge(before: number, through: number): void {
    for (let sequence = before + 1; sequence <= Math.min(through, this.seen.get(this.actor)); sequence++) {
      observeUpdate(this.#host, { key: "", sequence, stage: "copies", copies: this.#mode.countAcked(sequence) });
    }
    if (through <= before || this.#waiters.length === 0) return;
    const isDone = ({ sequence, copies }: Waiter): boolean => this.#mode.countAcked(sequence) >= copies;
    const done = this.#waiters.filter(isDone);
    this.#waiters = this.#waiters.filter((waiter) => !isDone(waiter));
    for (const waiter of done) waiter.done();
  }

  #round(): void {
    const { peers } = this.#options;
    const { trimmer, seen } = this.#contents;
    this.#peers.beginRound();
    this.#mode.beginRound();
    this.#outbox.endRound();
    for (const peer of peers) {
      if (!(this.#outbox.isSending(peer) && this.#peers.isForPieces)) this.#mode.sendUpdates(peer);
    }
    if (peers.length > 0) this.#mode.sendSummary(this.#host.random.pick(peers));
    for (const { peer, transfer, offset } of this.#inbox.endRound()) this.#sendWant(peer, transfer, offset);
    const report = trimmer?.nextReport(seen) ?? null;
    if (report !== null) for (const peer of peers) this.#mode.send(peer, report);
    this.#contents.trim();
    if (this.#succession !== null) this.#supportSuccession(this.#succession);
  }

  /**
   * Sends this replica's version vector to one peer per gossip round. A restarted peer needs these reports before it
   * can take over what its earlier boots own, such as the rights of a bounded counter.
   */
  #supportSuccession(succession: Succession<S, O>): void {
    const { names } = this.#peers;
    succession.endRound();
    const report = { type: "report", seen: this.seen.copy(), boots: this.#peers.boots(), time: 0 } as const;
    if (names.length > 0) this.#mode.send(names[succession.rounds % names.length]!, report);
    // Look again for rights to take over, because a peer may still transfer some to an earlier boot of this host. That
    // scans the whole state, so do it only in rounds 1, 2, 4, 8 and so on.
    if (Number.isInteger(Math.log2(succession.rounds))) this.#inherit();
  }

  #takeReport(peer: string, report: Report): void {
    this.#contents.trimmer?.takeReport(peer, report, this.durable);
    const succession = this.#succession;
    if (succession === null || succession.isConfirmed([WHOLE])) return;
    // Count the report as a confirmation only if this replica has all updates of its earlier boots that the peer has.
    // The peer must also know the same boots as this replica, or it might still accept updates from earlier ones.
    if (!report.boots.equals(this.#peers.boots()) || !succession.covers(this.seen, report.seen)) return;
    // A takeover is sent as a delta, without the updates that justify it. If the peer lacked those and this disk were
    // then lost, the peers could hold states that together overspend, and refuse each other forever.
    if (!succession.covers(report.seen, this.seen)) return;
    succession.confirm(peer, WHOLE);
    this.#inherit();
  }

  /**
   * Transfers to this boot what the host's earlier boots own, such as the rights of a bounded counter. It does nothing
   * until all peers have confirmed that this replica has every update of those boots (succession.ts).
   */
  #inherit(): void {
    if (this.#succession?.isConfirmed([WHOLE]) !== true) return;
    this.#awaitsInheritance = false;
    for (const op of this.#succession.inheritanceOf(this.state)) void this.update(() => op);
  }

  #admit(peer: string, boots: Boots): boolean {
    const admission = this.#peers.admit(peer, boots);
    if (admission === "stale") this.#mode.sendAck(peer);
    return admission === "taken";
  }

  #forget(peer: string): void {
    this.#succession?.forgetUnfinished();
    this.#mode.forget(peer);
    this.#outbox.forget(peer);
    this.#inbox.forget(peer);
  }

  #takePart(peer: string, part: Part): StoreRecord | null {
    const bytes = this.#inbox.add(peer, part);
    if (bytes !== null) {
      const record = decodeRecord(bytes);
      return record.kind === "state" ? record : null;
    }
    const next = this.#inbox.next(peer);
    if (next !== null) this.#sendWant(peer, next.transfer, next.offset);
    return null;
  }

  #sendWant(peer: string, transfer: number, offset: number): void {
    this.#mode.send(peer, { type: "want", seen: this.seen.copy(), transfer, offset });
  }

  #sendPiece(peer: string, transfer: number, offset: number): void {
    const piece = this.#outbox.piece(peer, transfer, offset, this.#peers.bytesLeft(peer));
    if (piece === null) return;
    this.#peers.spend(peer, piece.bytes.length);
    this.#mode.send(peer, piece);
  }
}
