/**
 * Sends the stored state (image) of a DurableMachine to followers, bypassing the Raft core.
 *
 * The core's snapshot is only a marker with the metadata. The core keeps sending it to a lagging follower until the
 * follower acknowledges its index. This file sends the whole image instead, in ordinary snapshot chunks, and then the
 * entries that were compacted meanwhile (backlog.ts). The core's retransmissions trigger those of this file.
 */
import type { Host } from "../../sim/host.ts";
import { BACKLOG_PREFIX, Backlog } from "./backlog.ts";
import type { RaftCore } from "./core.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { AppendReply, Message, NodeId, RepairRequest, SnapshotChunk, SnapshotReply } from "./message.ts";
import type { RaftOptions } from "./options.ts";
import { OutgoingImage } from "./outgoing-image.ts";

/** Number of election timeouts without a request after which a transfer is abandoned. */
const IDLE_TIMEOUTS = 8;
/** The value of `Transfer.term` for a transfer that repairs a peer's disk, and so belongs to no leader's term. */
const REPAIR = 0;

export type SenderInit = {
  readonly host: Host;
  readonly core: RaftCore;
  readonly machine: DurableMachine;
  readonly options: RaftOptions;
  readonly directory: string;
  readonly send: (message: Message) => void;
};

type Transfer = {
  readonly to: NodeId;
  readonly term: number;
  /**
   * The state that is being sent. Null once the follower has acknowledged it, or if the follower needs only compacted
   * entries.
   */
  image: OutgoingImage | null;
  /**
   * The index that the follower has acknowledged. `wanted` is the snapshot index that the core waits for it to reach.
   */
  match: number;
  wanted: number;
  /** The time at which the last chunk or batch of entries was sent, or null if nothing awaits a reply. */
  sentUs: number | null;
  requestedUs: number;
};

export class ImageSender {
  /**
   * True while the machine saves or installs a state. Its stored state may then be ahead of the core's snapshot index,
   * so no transfer may begin.
   */
  isStoring: boolean = false;
  readonly #init: SenderInit;
  readonly #transfers: Map<NodeId, Transfer> = new Map();
  // The file of compacted entries that current transfers need, or null. Invariant: unless `isStoring`, it ends at the
  // core's snapshot index.
  #backlog: Backlog | null = null;
  #backlogCount = 0;

  constructor(init: SenderInit) {
    this.#init = init;
  }

  offer({ to, term, snapshotIndex: wanted }: SnapshotChunk): void {
    const transfer = this.#transferTo(to, term, (known) => known.image !== null || this.#hasBacklogFor(known));
    if (transfer === null) return;
    transfer.wanted = wanted;
    const { image, sentUs, requestedUs } = transfer;
    const { transport, heartbeatUs, electionTimeoutUsMin } = this.#init.options;
    // Wait longer before resending over a connection. It seldom loses a message, and duplicates would slow down a busy
    // follower.
    if (sentUs !== null && requestedUs - sentUs < (transport === "datagrams" ? heartbeatUs : electionTimeoutUsMin))
      return;
    if (image === null) this.#sendBacklog(transfer);
    else this.#sendChunk(transfer, image.isSent ? 0 : image.offset);
  }

  sendRepair({ from, index, offset }: RepairRequest): void {
    const transfer = this.#transferTo(from, REPAIR, ({ image }) => image !== null && image.index >= index);
    if (transfer !== null) this.#sendChunk(transfer, offset);
  }

  onSnapshotReply({ from, term, snapshotIndex, nextOffset }: SnapshotReply): void {
    const transfer = this.#transfers.get(from);
    if (transfer?.term !== term || transfer.image?.index !== snapshotIndex) return;
    // Ignore a duplicate or late reply, which would start a second stream of chunks. An offset of 0 means that the
    // follower has lost its partial snapshot.
    const { offset } = transfer.image;
    if (nextOffset === offset || (nextOffset < offset && nextOffset !== 0)) return;
    this.#sendChunk(transfer, nextOffset);
  }

  onAppendReply({ from, term, isSuccess, index }: AppendReply): void {
    const transfer = this.#transfers.get(from);
    if (transfer?.term !== term || !isSuccess || index <= transfer.match || index < (transfer.image?.index ?? 0))
      return;
    transfer.image?.close();
    Object.assign(transfer, { image: null, match: index, sentUs: null });
    if (index < transfer.wanted && this.#hasBacklogFor(transfer)) this.#sendBacklog(transfer);
  }

  /**
   * Copies the entries up to `index` to the backlog file, for followers that still need them. Call this before the core
   * gets the snapshot at `index` and compacts its log up to `compactTo`.
   */
  async keepEntries(index: number, compactTo: number): Promise<void> {
    const { core, options } = this.#init;
    const { baseIndex } = core.log;
    for (const { node: to, index: match } of options.hasEagerBacklog === true ? (core.matches ?? []) : []) {
      if (match < baseIndex || match >= compactTo || this.#transfers.has(to)) continue;
      this.#begin({ to, term: core.term, image: null, match }, baseIndex);
    }
    const backlog = this.#backlog;
    if (backlog === null) return;
    const isKept = await backlog.extend(core.log, index, options);
    if (backlog !== this.#backlog) await backlog.remove();
    else if (!isKept) this.endAll();
  }

  endAll(): void {
    for (const transfer of this.#transfers.values()) this.#end(transfer);
  }

  #hasBacklogFor({ match }: Transfer): boolean {
    return this.#backlog !== null && this.#backlog.baseIndex <= match && match < this.#backlog.lastIndex;
  }

  /**
   * Returns the existing transfer to a node if it is usable, and otherwise starts a new transfer. Returns null if none
   * can start now.
   */
  #transferTo(to: NodeId, term: number, isUsable: (known: Transfer) => boolean): Transfer | null {
    const { host, core, machine, options } = this.#init;
    const requestedUs = host.clock.monotonicUs();
    const known = this.#transfers.get(to);
    if (known?.term === term && isUsable(known)) return Object.assign(known, { requestedUs });
    if (known !== undefined) this.#end(known);
    const marker = core.snapshot;
    if (this.isStoring || marker === null) return null;
    const { chunkBytes } = options;
    const image = new OutgoingImage({ timers: host.timers, marker, image: machine.openImage(), chunkBytes });
    return this.#begin({ to, term, image, match: 0 }, marker.index);
  }

  /**
   * Registers a new transfer. If it needs a backlog file and there is none, creates one for the entries after
   * `baseIndex`.
   */
  #begin(start: Pick<Transfer, "to" | "term" | "image" | "match">, baseIndex: number): Transfer {
    const { host, directory } = this.#init;
    const transfer = { ...start, wanted: 0, sentUs: null, requestedUs: host.clock.monotonicUs() };
    this.#transfers.set(start.to, transfer);
    if (start.term !== REPAIR)
      this.#backlog ??= new Backlog(host, `${directory}/${BACKLOG_PREFIX}${this.#backlogCount++}`, baseIndex);
    this.#endWhenIdle(transfer);
    return transfer;
  }

  #endWhenIdle(transfer: Transfer): void {
    const { host, options } = this.#init;
    const leftUs = transfer.requestedUs + IDLE_TIMEOUTS * options.electionTimeoutUsMax - host.clock.monotonicUs();
    if (leftUs <= 0) this.#end(transfer);
    else if (this.#isCurrent(transfer)) host.timers.after(leftUs, () => this.#endWhenIdle(transfer));
  }

  #isCurrent(transfer: Transfer): boolean {
    return this.#transfers.get(transfer.to) === transfer;
  }

  #end(transfer: Transfer): void {
    if (!this.#isCurrent(transfer)) return;
    this.#transfers.delete(transfer.to);
    transfer.image?.close();
    const backlog = this.#backlog;
    if (this.#transfers.size > 0 || backlog === null) return;
    this.#backlog = null;
    this.#init.host.timers.after(0, () => backlog.remove());
  }

  #sendChunk(transfer: Transfer, offset: number): void {
    const { host, core, send } = this.#init;
    const { to, term, image } = transfer;
    transfer.sentUs = host.clock.monotonicUs();
    image?.request(offset, (part) => {
      if (term === REPAIR) send({ kind: "repair-chunk", from: core.id, to, term: core.term, ...part });
      else if (this.#leads(term)) send({ kind: "snapshot-chunk", from: core.id, to, term, ...part });
    });
  }

  #sendBacklog(transfer: Transfer): void {
    const { host, core, send } = this.#init;
    const { to, term, match } = transfer;
    const backlog = this.#backlog!; // The caller checks that there is a backlog.
    transfer.requestedUs = host.clock.monotonicUs();
    transfer.sentUs = transfer.requestedUs;
    host.timers.after(0, async () => {
      const message = await backlog.read(match);
      if (!this.#isCurrent(transfer) || !this.#leads(term)) return;
      if (message === null) return this.endAll();
      host.mark("raft.backlog-sent");
      send({ ...message, from: core.id, to, term });
    });
  }

  #leads(term: number): boolean {
    return this.#init.core.role === "leader" && this.#init.core.term === term;
  }
}
