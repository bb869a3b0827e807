/**
 * Repairs multicast losses, following Plumtree (Leitão, Pereira, Rodrigues, SRDS 2007). A node announces each received
 * packet to all neighbours, and a neighbour that still lacks it after a delay requests (grafts) it. So a packet
 * overcomes a lost message, a stale tree or an expired time to live, hop by hop, as long as the overlay is connected.
 * All cached packets are announced to a new neighbour.
 */
import type { Knob } from "../../kit/knob.ts";
import type { Host } from "../../../sim/host.ts";
import type { PacketCache } from "./packet-cache.ts";
import type { CopyCounter } from "./copy-counter.ts";
import { idOf, type MulticastWire, type PacketName } from "./message.ts";
import type { MulticastOptions } from "./options.ts";

/** Maximum number of packet names in one message. */
export const NAMES_MAX: Knob = { value: 200 };

/** Each retry of a packet request waits longer than the previous one, up to this many times `graftUs`. */
const BACKOFF_FACTOR_MAX = 8;

type Missing = {
  readonly name: PacketName;
  readonly announcedBy: string[];
  readonly sinceUs: number;
  asked: number;
  dueUs: number;
};

export type RepairParts = {
  readonly host: Host;
  readonly options: MulticastOptions;
  readonly copyCounter: CopyCounter;
  readonly kept: PacketCache;
  readonly neighbours: () => readonly string[];
  readonly send: (peer: string, message: MulticastWire) => void;
};

export class Repair {
  readonly #parts: RepairParts;
  readonly #missing: Map<string, Missing> = new Map();
  /** The packets to announce, each with its remaining number of announcements. */
  #news: { readonly name: PacketName; times: number }[] = [];
  #isAnnounceTimed = false;
  #isAskTimed = false;

  constructor(parts: RepairParts) {
    this.#parts = parts;
  }

  /** Call when a packet first arrives. Cancels any request for it, and schedules its announcement. */
  arrived(name: PacketName): void {
    this.#missing.delete(idOf(name));
    const { announceTimes, keepCountMax } = this.#parts.options;
    if (announceTimes === 0) return;
    // Announce no more packets than the cache holds, because older ones could not be served.
    if (this.#news.length >= keepCountMax) this.#news.shift();
    this.#news.push({ name, times: announceTimes });
    this.#announceSoon();
  }

  linkUp(peer: string): void {
    this.#sendNames(peer, "have", this.#parts.kept.names());
  }

  receiveHave(names: readonly PacketName[], from: string): void {
    const { copyCounter, host, options } = this.#parts;
    for (const name of names) {
      if (copyCounter.has(name) || name.origin === host.name) continue;
      const missing = this.#missing.get(idOf(name));
      if (missing === undefined) {
        if (this.#missing.size >= options.missingMax) host.mark("multicast.missing-overflow");
        else {
          const sinceUs = host.clock.monotonicUs();
          this.#missing.set(idOf(name), {
            name,
            announcedBy: [from],
            sinceUs,
            asked: 0,
            dueUs: sinceUs + options.graftUs,
          });
        }
      } else if (!missing.announcedBy.includes(from)) missing.announcedBy.push(from);
    }
    this.#askSoon();
  }

  receiveGraft(names: readonly PacketName[], from: string): void {
    const { kept, send } = this.#parts;
    for (const name of names) {
      const packet = kept.get(name);
      if (packet !== undefined) send(from, { type: "packet", packet, children: [], ttl: 0 });
    }
  }

  #announceSoon(): void {
    if (this.#isAnnounceTimed) return;
    this.#isAnnounceTimed = true;
    const { host, options } = this.#parts;
    host.timers.after(
      options.announceUs,
      () => {
        this.#isAnnounceTimed = false;
        const news = this.#news;
        this.#news = news.filter((one) => --one.times > 0);
        const names = news.map(({ name }) => name);
        for (const peer of this.#parts.neighbours()) this.#sendNames(peer, "have", names);
        if (this.#news.length > 0) this.#announceSoon();
      },
      { sync: true },
    );
  }

  #askSoon(): void {
    if (this.#isAskTimed || this.#missing.size === 0) return;
    this.#isAskTimed = true;
    const { host, options } = this.#parts;
    host.timers.after(
      options.graftUs,
      () => {
        this.#isAskTimed = false;
        this.#ask();
        this.#askSoon();
      },
      { sync: true },
    );
  }

  /**
   * Requests each overdue missing packet from its announcers in turn. Gives up after `keepUs`, when they will have
   * dropped the packet.
   */
  #ask(): void {
    const { host, options } = this.#parts;
    const nowUs = host.clock.monotonicUs();
    const requests = new Map<string, PacketName[]>();
    for (const [id, missing] of this.#missing) {
      if (missing.dueUs > nowUs) continue;
      const { announcedBy } = missing;
      if (nowUs - missing.sinceUs > options.keepUs) {
        this.#missing.delete(id);
        continue;
      }
      const peer = announcedBy[missing.asked % announcedBy.length]!; // there is at least one announcer
      missing.asked += 1;
      missing.dueUs = nowUs + options.graftUs * Math.min(missing.asked, BACKOFF_FACTOR_MAX);
      const names = requests.get(peer);
      if (names === undefined) requests.set(peer, [missing.name]);
      else names.push(missing.name);
    }
    if (requests.size > 0) host.mark("multicast.grafted");
    for (const [peer, names] of requests) this.#sendNames(peer, "graft", names);
  }

  #sendNames(peer: string, type: "have" | "graft", names: readonly PacketName[]): void {
    for (let start = 0; start < names.length; start += NAMES_MAX.value) {
      const part = names
        .slice(start, start + NAMES_MAX.value)
        .map(({ origin, boot, number }) => ({ origin, boot, number }));
      this.#parts.send(peer, { type, names: part });
    }
  }
}
