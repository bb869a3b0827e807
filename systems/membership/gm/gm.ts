/**
 * Global membership: every node knows the newest record of every node, and therefore the whole neighbour graph.
 *
 * A record lists a node's neighbours, and is versioned by (epoch, clock). A node makes a new record when its active
 * view changes (subject to a rate limit) and at every periodic refresh. New records are flooded over the overlay with a
 * time to live, and two nodes synchronize when they become neighbours. Records are kept in memory, so a booting node
 * gets them from its first neighbour. Only the epoch is stored on disk.
 *
 * A node ignores records about itself, with one exception: a record that it did not make, and that is at least as new
 * as its own. This means that it lost its epoch with its disk, or was forgotten while it ran. It then moves to a higher
 * epoch, or other nodes would ignore its records forever.
 */
import type { DatagramSocket, Host } from "../../../sim/host.ts";
import { Listeners } from "../listeners.ts";
import { orExit } from "../../kit/files.ts";
import type { GlobalMembership, MemberRecord, RecordChange, RecordVersion } from "../membership.ts";
import type { MembershipRecord } from "../../../checkers/membership/record.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { Throttle } from "../throttle.ts";
import { Ages } from "./ages.ts";
import { loadEpoch, raiseEpoch } from "./epoch.ts";
import { LeaveProtocol } from "./leave-protocol.ts";
import { Flood } from "./flood.ts";
import { type GmMessage, gmCodec, type TableMessage } from "./message.ts";
import type { GmOptions } from "./options.ts";
import { compareVersions, equalViews, leftRecord, makeRecord } from "./record.ts";
import { Sync, type SyncParts } from "./sync.ts";
import { RecordTable } from "./table.ts";

/** Global membership, including the internal methods that only the other layers use. */
export type Gm = Members;

/** Raises the epoch on disk, then starts global membership. A disk failure ends the process. */
export async function startGm(host: Host, overlay: Overlay, options: GmOptions): Promise<Gm> {
  const used = await loadEpoch(host, options.folder);
  const epoch = await raiseEpoch(host, options.folder, used);
  return new Members(host, overlay, options, epoch);
}

class Members implements GlobalMembership {
  readonly #host: Host;
  readonly #overlay: Overlay;
  readonly #options: GmOptions;
  readonly #table: RecordTable;
  readonly #flood: Flood;
  readonly #parts: SyncParts;
  readonly #sync: Sync;
  readonly #ages: Ages;
  readonly #socket: DatagramSocket<GmMessage>;
  readonly #listeners: Listeners<RecordChange>;
  #epoch: number;
  #clock = 0;
  #own: MemberRecord;
  /**
   * The epoch that this node must exceed, because other nodes hold a record of it with that epoch. Null unless the
   * epoch is being raised.
   */
  #epochToExceed: number | null = null;
  readonly #throttle: Throttle;
  #isPublishTimed = false;
  /** The state of this node's leave protocol. Null until `leave` is called. */
  #leaveProtocol: LeaveProtocol | null = null;
  onTags: (message: TableMessage, from: string) => void = () => {};

  constructor(host: Host, overlay: Overlay, options: GmOptions, epoch: number) {
    this.#host = host;
    this.#listeners = new Listeners(host);
    this.#overlay = overlay;
    this.#options = options;
    this.#epoch = epoch;
    const { updateBurst: burst, updateUs: everyUs } = options;
    this.#throttle = new Throttle({ burst, everyUs }, host.clock.monotonicUs());
    this.#table = new RecordTable({ sizeMax: options.nodesMax });
    const neighbours = (): readonly string[] => overlay.activeView();
    const send = (peer: string, message: GmMessage): void => this.send(peer, message);
    this.#flood = new Flood(host, options, neighbours, send);
    this.#socket = host.net.open({
      port: options.port,
      codec: gmCodec,
      onMessage: (message, from) => this.#receive(message, from.host),
      sync: true,
    });
    const parts = { host, options, table: this.#table, neighbours, send };
    this.#parts = parts;
    this.#sync = new Sync(parts);
    this.#ages = new Ages(parts);
    this.#own = this.#publish();
    overlay.onChange(({ kind, peer }) => {
      if (kind === "up") this.#linkUp(peer);
      this.#publishSoon();
    });
    overlay.setSizeSource(() => this.#table.size);
    for (const peer of neighbours()) this.#linkUp(peer);
    this.#scheduleRefresh();
    this.#scheduleTrim();
  }

  get self(): string {
    return this.#host.name;
  }

  get size(): number {
    return this.#table.size;
  }

  record(node: string): MemberRecord | undefined {
    return this.#table.get(node);
  }

  records(): readonly MemberRecord[] {
    return this.#table.records();
  }

  onChange(listener: (change: RecordChange) => void): void {
    this.#listeners.add(listener);
  }

  setReachSource(isReachable: (node: string) => boolean): void {
    this.#ages.isReachable = isReachable;
  }

  /**
   * Starts leaving: from now on, each record of this node marks it as left. Returns the object that obtains the
   * confirmation.
   */
  leave(): LeaveProtocol {
    this.#leaveProtocol ??= new LeaveProtocol(this.#parts);
    if (this.#epochToExceed === null) this.#publish();
    return this.#leaveProtocol;
  }

  /** Marks another node as left for the epoch of `version`, and floods that record. */
  forget(version: RecordVersion): void {
    this.#accept(leftRecord(version), this.#options.ttl, null);
    this.#flood.flush();
  }

  #linkUp(peer: string): void {
    this.#sync.linkUp(peer);
    this.#ages.linkUp(peer);
  }

  /** Creates this node's next membership record, and floods it. */
  #publish(): MemberRecord {
    this.#clock += 1;
    const version = { node: this.self, epoch: this.#epoch, clock: this.#clock };
    const record = this.#leaveProtocol === null ? makeRecord(version, this.#overlay.activeView()) : leftRecord(version);
    this.#own = record;
    this.#accept(record, this.#options.ttl, null);
    this.#flood.flush();
    return record;
  }

  /** Call when the active view changes. Publishes a new record of this node as soon as the rate limit allows. */
  #publishSoon(): void {
    if (this.#isPublishTimed || this.#epochToExceed !== null) return;
    const delayUs = this.#throttle.take(this.#host.clock.monotonicUs());
    // Use a timer even if the delay is 0, so that all view changes of the current event go into one record.
    this.#isPublishTimed = true;
    this.#host.timers.after(
      delayUs,
      () => {
        this.#isPublishTimed = false;
        if (this.#epochToExceed === null && !equalViews(this.#own.activeView, this.#overlay.activeView()))
          this.#publish();
      },
      { sync: true },
    );
  }

  #scheduleRefresh(): void {
    const { refreshUs } = this.#options;
    const delayUs = this.#host.random.between(refreshUs - Math.floor(refreshUs / 10), refreshUs);
    this.#host.timers.after(
      delayUs,
      () => {
        if (this.#epochToExceed === null) this.#publish();
        this.#scheduleRefresh();
      },
      { sync: true },
    );
  }

  /**
   * Handles a received record about this node. If it is newer than this node's own, or conflicts with it, the node
   * moves to a higher epoch.
   */
  #receiveOwnRecord(record: MemberRecord): void {
    const order = compareVersions(record, this.#own);
    if (order < 0 || (order === 0 && equalViews(record.activeView, this.#own.activeView))) return;
    const isRaising = this.#epochToExceed !== null;
    this.#epochToExceed = Math.max(this.#epochToExceed ?? 0, record.epoch);
    if (!isRaising) this.#host.spawn("gm", () => orExit(this.#host, () => this.#exceedEpoch()));
  }

  async #exceedEpoch(): Promise<void> {
    this.#host.mark("gm.epoch-lost");
    while (this.#epochToExceed !== null && this.#epochToExceed >= this.#epoch) {
      this.#epoch = await raiseEpoch(this.#host, this.#options.folder, Math.max(this.#epochToExceed, this.#epoch));
      this.#clock = 0;
    }
    this.#epochToExceed = null;
    this.#publish();
  }

  #receive(message: GmMessage, from: string): void {
    if (message.type === "records") {
      const { records, ttls } = message;
      for (let i = 0; i < records.length; i++) this.#receiveRecord(records[i]!, ttls[i]!, from);
      this.#leaveProtocol?.receive(records, from);
      this.#flood.flush();
    } else if (message.type === "ages") this.#ages.receive(message);
    else if (message.type === "tags") this.onTags(message.message, from);
    else this.#sync.receive(message, from);
  }

  #receiveRecord(record: MemberRecord, ttl: number, from: string): void {
    if (record.node === this.self) this.#receiveOwnRecord(record);
    else this.#accept(record, ttl - 1, from);
  }

  #accept(record: MemberRecord, ttl: number, from: string | null): void {
    const accepted = this.#table.accept(record, this.#host.clock.monotonicUs());
    if (accepted.kind === "new") {
      this.#flood.add(record, ttl, from);
      this.#announce({ before: accepted.before, after: record });
    } else if (accepted.kind === "full") this.#host.mark("gm.table-full");
    else if (from !== null && accepted.kind === "same") this.#flood.receivedAgain(record, ttl, from);
    else if (from === record.node) this.#sendKnown(accepted.known);
  }

  /** Sends a node the version held for it, after it sent an older record of itself, so that it can raise its epoch. */
  #sendKnown(version: RecordVersion): void {
    const { node } = version;
    // If the record was trimmed, send an empty record with its version. That version still blocks older records, and
    // synchronization would not reveal it.
    const known = this.#table.get(node) ?? makeRecord(version, []);
    this.send(node, { type: "records", records: [known], ttls: [1] });
  }

  #announce(change: RecordChange): void {
    const { before, after } = change;
    const { node, epoch, clock } = after ?? before!; // a change has `before` or `after`
    this.#host.observe(
      "membership.record",
      (): MembershipRecord => ({
        host: this.self,
        incarnation: this.#host.boot.incarnation,
        atUs: this.#host.clock.monotonicUs(),
        about: node,
        epoch,
        clock,
        ...(after === null ? { removed: true } : { activeView: after.activeView }),
      }),
    );
    if (before !== null && after !== null) this.#checkEvicted(before, after);
    this.#listeners.notify(change);
  }

  /**
   * Pings any neighbour of this node that another node's new record has dropped, because that neighbour may be dead.
   */
  #checkEvicted(before: MemberRecord, after: MemberRecord): void {
    if (before.activeView === after.activeView || after.node === this.self) return;
    for (const peer of this.#overlay.activeView()) {
      if (before.activeView.includes(peer) && !after.activeView.includes(peer)) this.#overlay.checkNow(peer);
    }
  }

  #scheduleTrim(): void {
    const { trimEveryUs, trimAfterUs } = this.#options;
    this.#host.timers.after(
      trimEveryUs,
      () => {
        const nowUs = this.#host.clock.monotonicUs();
        for (const record of this.#table.trim(this.self, { beforeUs: nowUs - trimAfterUs, nowUs })) {
          this.#announce({ before: record, after: null });
        }
        this.#ages.send(this.#overlay.activeView());
        this.#scheduleTrim();
      },
      { sync: true },
    );
  }

  send(peer: string, message: GmMessage): void {
    this.#socket.send({ host: peer, port: this.#options.port }, message);
  }
}
