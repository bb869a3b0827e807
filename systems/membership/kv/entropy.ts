/**
 * Anti-entropy of the replicated map between neighbours, which delivers the changes that multicast missed.
 *
 * In a "walk", a node sends a neighbour the keys that changed since their last complete walk, newest first and page by
 * page, with their clocks. The neighbour requests the values that it lacks, and a page is done when it requests
 * nothing. After a complete walk, the number of the last change is kept as a watermark: the neighbour has every change
 * up to it.
 *
 * Alongside its first pages, a long walk compares hashes of ranges of keys. It then skips the ranges that are equal, and
 * uses larger pages for the rest. No page waits for the comparison, so a walk also ends if the neighbour ignores it.
 *
 * A watermark is valid for one boot of the neighbour, which may restart under its old name with an empty disk. After a
 * reboot, the walk covers all keys. (lashup commit 88364d5 drops a watermark only after its node has been unreachable
 * for a while; this code does both.) Values received in a walk are soon passed on to the other neighbours, so that a
 * change does not wait a full period at each hop.
 */
import type { Knob } from "../../kit/knob.ts";
import type { KvKnown } from "../../../checkers/membership/record.ts";
import type { DatagramSocket, Host, Timer } from "../../../sim/host.ts";
import { openLarge } from "../../kit/large-datagrams.ts";
import type { Routes } from "../membership.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { type KvEntry, plainClock } from "./entry.ts";
import { type EntropyMessage, entropyCodec, type KeyClock } from "./message.ts";
import type { KvOptions } from "./options.ts";
import { burstOf, takePage } from "./pages.ts";
import { Comparison } from "./range-hashes.ts";
import type { EntryTable } from "./table.ts";

/** Maximum number of keys in a page until range hashes have been compared. If all keys fit, no hashes are compared. */
export const FIRST_PAGE_KEYS_MAX: Knob = { value: 16 };

type Walk = {
  readonly number: number;
  /** The number of the table's last change when this anti-entropy exchange began. */
  readonly through: number;
  /** The entries that remain to be offered, as they were when the exchange began, oldest first. */
  remaining: KvEntry[];
  /** The keys of the current page, or null between two pages. */
  keys: readonly KeyClock[] | null;
  readonly comparison: Comparison | null;
  /**
   * The neighbour's boot number that this exchange assumes, from the watermark or the neighbour's first response. Null
   * if neither exists yet.
   */
  boot: number | null;
  page: number;
  /** The smallest number of values that the neighbour has requested in any response to the current page. */
  wantedMin: number;
  /** The number of times that the current page was sent without progress, which is a decrease of `wantedMin`. */
  tries: number;
};

type Neighbour = { timer: Timer; dueUs: number; walk: Walk | null; hasNews: boolean };

/** Records that a peer, in the given boot, has all of this node's changes up to number `through`. */
type Watermark = { readonly boot: number; readonly through: number };

/**
 * A request for confirmation that a neighbour has certain keys. It is sent as a page with its own `walk` number, and a
 * response that requests nothing confirms it.
 */
type Receipt = { readonly walk: number; readonly keys: readonly KeyClock[]; isConfirmed: boolean };

export type EntropyParts = {
  readonly host: Host;
  readonly options: KvOptions;
  readonly overlay: Overlay;
  readonly routes: Routes;
  readonly table: EntryTable;
  /** Called with each encoded entry that a neighbour sends. */
  readonly take: (bytes: Uint8Array, from: string) => void;
  /** True while so many entries from neighbours wait for the disk that no more should be requested. */
  readonly isBusy: () => boolean;
};

export class Entropy {
  readonly #parts: EntropyParts;
  readonly #socket: DatagramSocket<EntropyMessage>;
  readonly #neighbours: Map<string, Neighbour> = new Map();
  readonly #watermarks: Map<string, Watermark> = new Map();
  /** The timers that will discard the watermarks of currently unreachable peers, by peer. */
  readonly #purges: Map<string, Timer> = new Map();
  #walks: number;
  #receipt: Receipt | null = null;

  constructor(parts: EntropyParts) {
    this.#parts = parts;
    const { host, options, overlay, routes } = parts;
    // Start at a random number, so that a late response to an earlier boot cannot match an exchange of this boot.
    this.#walks = host.random.uint32();
    this.#socket = openLarge(host, {
      port: options.port,
      codec: entropyCodec,
      onMessage: (message, from) => this.#receive(message, from.host),
    });
    overlay.onChange(({ kind, peer }) => {
      if (kind === "up") this.#linkUp(peer);
      else this.#linkDown(peer);
    });
    for (const peer of overlay.activeView()) this.#linkUp(peer);
    routes.onReach(({ added, removed }) => {
      for (const peer of added) {
        this.#purges.get(peer)?.cancel();
        this.#purges.delete(peer);
      }
      for (const peer of removed) this.#purgeLater(peer);
    });
  }

  /**
   * Call when anti-entropy with `from` brought a new value. Starts exchanges with the other neighbours soon, since they
   * may lack it too.
   */
  passOn(from: string): void {
    for (const [peer, neighbour] of this.#neighbours) {
      if (peer !== from) this.#walkSoon(peer, neighbour);
    }
  }

  /**
   * Returns a function that reports whether a neighbour has confirmed the current values of these keys, and otherwise
   * asks again. See `Receipts` in kv.ts.
   */
  receiptOf(names: readonly string[]): () => boolean {
    const { table } = this.#parts;
    const keys = names.flatMap((key) => table.get(key) ?? []).map(({ key, clock }) => ({ key, clock }));
    const receipt: Receipt = { walk: ++this.#walks, keys, isConfirmed: keys.length === 0 };
    this.#receipt = receipt;
    return () => {
      if (receipt.isConfirmed) return true;
      const page = { type: "page", boot: this.#boot, walk: receipt.walk, page: 0, keys } as const;
      for (const peer of this.#neighbours.keys()) this.#send(peer, page);
      return false;
    };
  }

  #linkUp(peer: string): void {
    if (this.#neighbours.has(peer)) return;
    const { entropyStartUs } = this.#parts.options;
    const neighbour: Neighbour = { timer: { cancel: () => {} }, dueUs: 0, walk: null, hasNews: false };
    this.#neighbours.set(peer, neighbour);
    this.#schedule(peer, neighbour, this.#parts.host.random.between(entropyStartUs, 2 * entropyStartUs));
  }

  #linkDown(peer: string): void {
    this.#neighbours.get(peer)?.timer.cancel();
    this.#neighbours.delete(peer);
  }

  /**
   * Discards an unreachable peer's watermark after `purgeUs`, unless it becomes reachable again. It may be gone
   * forever, or return as another machine.
   */
  #purgeLater(peer: string): void {
    const { host, options } = this.#parts;
    const purge = (): void => {
      this.#purges.delete(peer);
      this.#watermarks.delete(peer);
    };
    this.#purges.set(peer, host.timers.after(options.purgeUs, purge, { sync: true }));
  }

  /** True if the peer's watermark belongs to a boot other than `boot`. The watermark is then deleted. */
  #hasBooted(peer: string, boot: number): boolean {
    const watermark = this.#watermarks.get(peer);
    if (watermark === undefined || watermark.boot === boot) return false;
    this.#watermarks.delete(peer);
    this.#parts.host.mark("kv.peer-booted");
    return true;
  }

  #schedule(peer: string, neighbour: Neighbour, delayUs: number): void {
    neighbour.timer.cancel();
    neighbour.dueUs = this.#parts.host.clock.monotonicUs() + delayUs;
    neighbour.timer = this.#parts.host.timers.after(delayUs, () => {
      if (neighbour.walk === null) this.#begin(peer, neighbour);
      else this.#sendPage(peer, neighbour, neighbour.walk);
    });
  }

  /**
   * Brings the next anti-entropy exchange with the peer forward. If an exchange is in progress, the next starts soon
   * after it ends.
   */
  #walkSoon(peer: string, neighbour: Neighbour): void {
    const { host, options } = this.#parts;
    if (neighbour.walk !== null) neighbour.hasNews = true;
    else if (neighbour.dueUs > host.clock.monotonicUs() + options.passOnUs) {
      this.#schedule(peer, neighbour, options.passOnUs);
    }
  }

  #begin(peer: string, neighbour: Neighbour): void {
    const { table } = this.#parts;
    this.#walks += 1;
    // Copy the watermark's boot into the exchange. The peer may reboot before it responds, and one of its own pages may
    // have deleted the watermark by then.
    const { boot = null, through = 0 } = this.#watermarks.get(peer) ?? {};
    const remaining = table.changedAfter(through);
    const isLong = remaining.length > this.#pageKeysMax(null);
    neighbour.walk = {
      number: this.#walks,
      through: table.lastChange,
      remaining,
      // With many keys to offer, start with an empty page and compare hashes, so that equal maps exchange no keys.
      keys: isLong ? [] : null,
      comparison: isLong ? new Comparison(table.hashes) : null,
      boot,
      page: 0,
      wantedMin: Number.POSITIVE_INFINITY,
      tries: 0,
    };
    neighbour.hasNews = false;
    this.#sendPage(peer, neighbour, neighbour.walk);
  }

  #pageKeysMax(comparison: Comparison | null): number {
    const { pageKeysMax } = this.#parts.options;
    return comparison?.isDone === true ? pageKeysMax : Math.min(pageKeysMax, FIRST_PAGE_KEYS_MAX.value);
  }

  /**
   * Sends or resends the current page of keys. An empty page is sent too, because the response reveals the peer's boot
   * number.
   */
  #sendPage(peer: string, neighbour: Neighbour, walk: Walk): void {
    const { options } = this.#parts;
    if (walk.tries >= options.pageTriesMax) {
      this.#finish(peer, neighbour);
      return;
    }
    walk.tries += 1;
    this.#sendRanges(peer, walk);
    walk.keys ??= takePage(walk.remaining, this.#pageKeysMax(walk.comparison));
    this.#send(peer, { type: "page", boot: this.#boot, walk: walk.number, page: walk.page, keys: walk.keys });
    this.#schedule(peer, neighbour, options.pageAgainUs);
  }

  #sendRanges(peer: string, { number, comparison }: Walk): void {
    if (comparison === null || comparison.isDone) return;
    const { step } = comparison;
    this.#send(peer, { type: "ranges", boot: this.#boot, walk: number, step, hashes: comparison.question() });
  }

  #finish(peer: string, neighbour: Neighbour): void {
    const { options, host } = this.#parts;
    neighbour.walk = null;
    const { entropyEveryUs, passOnUs } = options;
    const usualUs = host.random.between(entropyEveryUs, 2 * entropyEveryUs);
    this.#schedule(peer, neighbour, neighbour.hasNews ? passOnUs : usualUs);
  }

  #receive(message: EntropyMessage, from: string): void {
    if (message.type === "entry") this.#parts.take(message.bytes, from);
    else if (message.type === "entries") for (const bytes of message.entries) this.#parts.take(bytes, from);
    else if (message.type === "page") this.#receivePage(message, from);
    else if (message.type === "ranges") this.#receiveRanges(message, from);
    else if (message.type === "differences" || message.walk !== this.#receipt?.walk) this.#receiveReply(message, from);
    else if (message.wanted.length > 0) this.#sendEntries(from, message.wanted, false);
    else {
      this.#receipt.isConfirmed = true;
      this.#parts.host.observe("membership.confirmed", () => ({ call: "withdraw", peer: from }));
    }
  }

  #receivePage(message: EntropyMessage & { readonly type: "page" }, from: string): void {
    const { table } = this.#parts;
    const { walk, page } = message;
    const lacks = message.keys.filter(({ key, clock }) => table.get(key)?.clock.covers(clock) !== true);
    // While this node is busy, respond only if it needs no values. Without a response, the neighbour resends the page.
    if (lacks.length === 0 || !this.#parts.isBusy())
      this.#send(from, { type: "answer", boot: this.#boot, walk, page, wanted: lacks.map(({ key }) => key) });
    const neighbour = this.#neighbours.get(from);
    if (this.#hasBooted(from, message.boot) && neighbour !== undefined) this.#walkSoon(from, neighbour);
  }

  #receiveRanges({ walk, step, hashes }: EntropyMessage & { readonly type: "ranges" }, from: string): void {
    const ranges = this.#parts.table.hashes.differing(hashes);
    this.#send(from, { type: "differences", boot: this.#boot, walk, step, ranges });
  }

  #receiveReply(message: EntropyMessage & { readonly type: "answer" | "differences" }, from: string): void {
    const neighbour = this.#neighbours.get(from);
    const walk = neighbour?.walk;
    if (neighbour === undefined || walk === null || walk === undefined || walk.number !== message.walk) return;
    if (this.#hasBooted(from, message.boot) || (walk.boot !== null && walk.boot !== message.boot)) {
      this.#begin(from, neighbour);
      return;
    }
    walk.boot = message.boot;
    if (message.type === "differences") {
      const { comparison } = walk;
      if (message.step !== comparison?.step) return;
      comparison.advance(message.ranges);
      if (comparison.isDone) walk.remaining = comparison.select(walk.remaining);
      else this.#sendRanges(from, walk);
    } else if (message.page === walk.page) {
      if (message.wanted.length > 0) this.#serve(from, neighbour, walk, message.wanted);
      else this.#turnPage(from, neighbour, walk);
    }
  }

  /**
   * Sends the values that a neighbour has requested. If it requested fewer than last time, and more values or pages
   * remain, the page is resent early to ask what it still lacks.
   */
  #serve(peer: string, neighbour: Neighbour, walk: Walk, wanted: readonly string[]): void {
    // Pack several values into one "entries" message only in a long walk, which compares ranges. A short walk has few
    // values, and sends each in a datagram of its own.
    const sent = this.#sendEntries(peer, wanted, (walk.comparison?.step ?? 0) > 0);
    if (wanted.length >= walk.wantedMin) return;
    if (walk.wantedMin !== Number.POSITIVE_INFINITY) walk.tries = 0;
    walk.wantedMin = wanted.length;
    const { pageConfirmUs, pageUsMax } = this.#parts.options;
    if (sent < wanted.length) this.#schedule(peer, neighbour, pageConfirmUs ?? pageUsMax);
    else if (pageConfirmUs !== undefined && walk.remaining.length > 0) this.#schedule(peer, neighbour, pageConfirmUs);
  }

  #turnPage(peer: string, neighbour: Neighbour, walk: Walk): void {
    const { options, host } = this.#parts;
    walk.page += 1;
    walk.tries = 0;
    walk.keys = null;
    walk.wantedMin = Number.POSITIVE_INFINITY;
    if (walk.remaining.length > 0) {
      this.#schedule(peer, neighbour, host.random.between(options.pageUsMin, options.pageUsMax));
      return;
    }
    this.#setWatermark(peer, { boot: walk.boot!, through: walk.through }); // a response has set `boot`
    this.#finish(peer, neighbour);
  }

  #setWatermark(peer: string, watermark: Watermark): void {
    this.#watermarks.set(peer, watermark);
    const { host, table } = this.#parts;
    host.observe("membership.kv-known", (): KvKnown => {
      const entries = table
        .unchangedSince(watermark.through)
        .map((entry) => ({ key: entry.key, clock: plainClock(entry) }));
      return { host: host.name, incarnation: this.#boot, peer, boot: watermark.boot, entries };
    });
  }

  /** Sends the current values of the keys, up to about `BURST_BYTES`, and returns how many it has sent. */
  #sendEntries(peer: string, keys: readonly string[], isPacked: boolean): number {
    const requested = keys.flatMap((key) => this.#parts.table.get(key) ?? []);
    const boot = this.#boot;
    let sent = 0;
    for (const entries of burstOf(requested, isPacked)) {
      sent += entries.length;
      if (entries.length === 1) this.#send(peer, { type: "entry", boot, bytes: entries[0]! });
      else this.#send(peer, { type: "entries", boot, entries });
    }
    return sent;
  }

  get #boot(): number {
    return this.#parts.host.boot.incarnation;
  }

  #send(peer: string, message: EntropyMessage): void {
    this.#socket.send({ host: peer, port: this.#parts.options.port }, message);
  }
}
