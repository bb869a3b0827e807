/**
 * Global membership: every node knows the newest record of every node, and through it who is whose neighbour.
 *
 * A record says, under (epoch, clock), which neighbours its node has. Its own node makes one when its active view
 * changes (a burst at once, then at a bounded rate) and at every refresh. News is flooded over the overlay with a time
 * to live; links that come up are synced. Records live in memory: a node that boots hears them from its first
 * neighbour. Only the epoch is on the disk.
 *
 * A node does not believe others about itself, with one exception: somebody holds a record of it that is as new as its
 * own or newer, and which it has not made. Then its epoch was lost with its disk, and it goes above that one, or nobody
 * would ever listen to it again. It does the same if it was forgotten while it ran.
 */
import type { DatagramSocket, Host } from "../../../sim/host.ts";
import { orExit } from "../../kit/files.ts";
import type { GlobalMembership, MemberRecord, RecordChange, RecordVersion } from "../membership.ts";
import type { MembershipRecord } from "../../../checkers/membership/record.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { Throttle } from "../throttle.ts";
import { Ages } from "./ages.ts";
import { loadEpoch, raiseEpoch } from "./epoch.ts";
import { Farewell } from "./farewell.ts";
import { Flood } from "./flood.ts";
import { type GmMessage, gmCodec, type TableMessage } from "./message.ts";
import type { GmOptions } from "./options.ts";
import { compareVersions, equalViews, leftRecord, makeRecord } from "./record.ts";
import { Sync, type SyncParts } from "./sync.ts";
import { RecordTable } from "./table.ts";

/** Global membership with the methods that only the other layers use. */
export type Gm = Members;

/** Raises the epoch on the disk, then joins the flooding. A disk that fails ends the process. */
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
  readonly #listeners: ((change: RecordChange) => void)[] = [];
  #epoch: number;
  #clock = 0;
  #own: MemberRecord;
  /** The epoch that others hold and that must be exceeded; null unless it is being done. */
  #lostTo: number | null = null;
  readonly #throttle: Throttle;
  #isTellTimed = false;
  /** Null unless this node has left. */
  #farewell: Farewell | null = null;
  onTags: (message: TableMessage, from: string) => void = () => {};

  constructor(host: Host, overlay: Overlay, options: GmOptions, epoch: number) {
    this.#host = host;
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
    this.#own = this.#tell();
    overlay.onChange(({ kind, peer }) => {
      if (kind === "up") this.#linkUp(peer);
      this.#tellSoon();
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
    this.#listeners.push(listener);
  }

  setReachSource(isReachable: (node: string) => boolean): void {
    this.#ages.isReachable = isReachable;
  }

  /** From now on, each record of this node says that it has left. */
  leave(): Farewell {
    this.#farewell ??= new Farewell(this.#parts);
    if (this.#lostTo === null) this.#tell();
    return this.#farewell;
  }

  /** Ends this epoch of another node. */
  forget(version: RecordVersion): void {
    this.#accept(leftRecord(version), this.#options.ttl, null);
    this.#flood.flush();
  }

  #linkUp(peer: string): void {
    this.#sync.linkUp(peer);
    this.#ages.linkUp(peer);
  }

  // The own record

  /** Makes the next record of this node and floods it. */
  #tell(): MemberRecord {
    this.#clock += 1;
    const version = { node: this.self, epoch: this.#epoch, clock: this.#clock };
    const record = this.#farewell === null ? makeRecord(version, this.#overlay.activeView()) : leftRecord(version);
    this.#own = record;
    this.#accept(record, this.#options.ttl, null);
    this.#flood.flush();
    return record;
  }

  /** The view changed: tells it now, or with the next token. */
  #tellSoon(): void {
    if (this.#isTellTimed || this.#lostTo !== null) return;
    const delayUs = this.#throttle.take(this.#host.clock.monotonicUs());
    // Also without delay in an event of its own: what the overlay changes in the present event goes into one record.
    this.#isTellTimed = true;
    this.#host.timers.after(
      delayUs,
      () => {
        this.#isTellTimed = false;
        if (this.#lostTo === null && !equalViews(this.#own.activeView, this.#overlay.activeView())) this.#tell();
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
        if (this.#lostTo === null) this.#tell();
        this.#scheduleRefresh();
      },
      { sync: true },
    );
  }

  /** News about this node that it has not made: the epoch it was made in was lost. */
  #hearOfSelf(record: MemberRecord): void {
    const order = compareVersions(record, this.#own);
    if (order < 0 || (order === 0 && equalViews(record.activeView, this.#own.activeView))) return;
    const isRaising = this.#lostTo !== null;
    this.#lostTo = Math.max(this.#lostTo ?? 0, record.epoch);
    if (!isRaising) this.#host.spawn("gm", () => orExit(this.#host, () => this.#exceed()));
  }

  async #exceed(): Promise<void> {
    this.#host.mark("gm.epoch-lost");
    while (this.#lostTo !== null && this.#lostTo >= this.#epoch) {
      this.#epoch = await raiseEpoch(this.#host, this.#options.folder, Math.max(this.#lostTo, this.#epoch));
      this.#clock = 0;
    }
    this.#lostTo = null;
    this.#tell();
  }

  // Records of others

  #receive(message: GmMessage, from: string): void {
    if (message.type === "records") {
      const { records, ttls } = message;
      for (let i = 0; i < records.length; i++) this.#hear(records[i]!, ttls[i]!, from);
      this.#farewell?.receive(records, from);
      this.#flood.flush();
    } else if (message.type === "ages") this.#ages.receive(message);
    else if (message.type === "tags") this.onTags(message.message, from);
    else this.#sync.receive(message, from);
  }

  #hear(record: MemberRecord, ttl: number, from: string): void {
    if (record.node === this.self) this.#hearOfSelf(record);
    else this.#accept(record, ttl - 1, from);
  }

  #accept(record: MemberRecord, ttl: number, from: string | null): void {
    const accepted = this.#table.accept(record, this.#host.clock.monotonicUs());
    if (accepted.kind === "new") {
      this.#flood.add(record, ttl, from);
      this.#announce({ before: accepted.before, after: record });
    } else if (accepted.kind === "full") this.#host.mark("gm.table-full");
    else if (from !== null && accepted.kind === "same") this.#flood.heardAgain(record, ttl, from);
    else if (from === record.node) this.#sendKnown(accepted.known);
  }

  /** A node told of itself what is older than what is known of it: it should know. */
  #sendKnown(version: RecordVersion): void {
    const { node } = version;
    // A trimmed version also makes this node refuse older records, and no sync would show it to the sender.
    const known = this.#table.get(node) ?? makeRecord(version, []);
    this.send(node, { type: "records", records: [known], ttls: [1] });
  }

  #announce(change: RecordChange): void {
    const { before, after } = change;
    const { node, epoch, clock } = after ?? before!; // one of them is there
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
    for (const listener of this.#listeners) listener(change);
  }

  /** Whom another node has dropped and this one has as a neighbour may be dead: it is pinged at once. */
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
