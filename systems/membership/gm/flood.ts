/**
 * Floods membership records to the neighbours in batches. Each record waits for the next round, in which a neighbour
 * gets all waiting records together. A newer record of a node replaces an older one that is waiting. After a quiet
 * period, the first record is sent immediately.
 *
 * A record is not sent to a neighbour from which it was received.
 */
import type { Host } from "../../../sim/host.ts";
import type { MemberRecord } from "../membership.ts";
import type { TableMessage } from "./message.ts";
import { compareVersions } from "./record.ts";

type Waiting = { readonly record: MemberRecord; ttl: number; readonly receivedFrom: string[] };

export type FloodOptions = { readonly floodUs: number; readonly recordsPerMessageMax: number };

export class Flood {
  readonly #host: Host;
  readonly #options: FloodOptions;
  readonly #neighbours: () => readonly string[];
  readonly #send: (peer: string, message: TableMessage) => void;
  // The records waiting for the next round of flooding. There is at most one per node, so the table's size limit bounds
  // this map too.
  readonly #waiting: Map<string, Waiting> = new Map();
  #isTimed = false;
  #roundUs: number;

  constructor(
    host: Host,
    options: FloodOptions,
    neighbours: () => readonly string[],
    send: (peer: string, message: TableMessage) => void,
  ) {
    this.#host = host;
    this.#options = options;
    this.#neighbours = neighbours;
    this.#send = send;
    this.#roundUs = host.clock.monotonicUs() - options.floodUs;
  }

  /** Queues a record for all neighbours except `from`, which sent it. Does nothing if its time to live has run out. */
  add(record: MemberRecord, ttl: number, from: string | null): void {
    if (ttl <= 0) return;
    this.#waiting.delete(record.node);
    this.#waiting.set(record.node, { record, ttl, receivedFrom: from === null ? [] : [from] });
  }

  /**
   * Call when a neighbour sends a record that was already known. If the record is still queued, that neighbour is
   * skipped.
   */
  receivedAgain(record: MemberRecord, ttl: number, from: string): void {
    const waiting = this.#waiting.get(record.node);
    if (waiting === undefined || compareVersions(waiting.record, record) !== 0) return;
    waiting.receivedFrom.push(from);
    waiting.ttl = Math.max(waiting.ttl, ttl);
  }

  /** Call once after adding records. Sends the queued records now, or when the next round is due. */
  flush(): void {
    if (this.#isTimed || this.#waiting.size === 0) return;
    const dueUs = this.#roundUs + this.#options.floodUs - this.#host.clock.monotonicUs();
    if (dueUs <= 0) {
      this.#round();
      return;
    }
    this.#isTimed = true;
    this.#host.timers.after(
      dueUs,
      () => {
        this.#isTimed = false;
        this.#round();
      },
      { sync: true },
    );
  }

  #round(): void {
    this.#roundUs = this.#host.clock.monotonicUs();
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    // Most neighbours get the same records, so their messages are built once and shared.
    const toAll = pagesOf(waiting, this.#options.recordsPerMessageMax);
    for (const peer of this.#neighbours()) {
      const hasAny = waiting.some(({ receivedFrom }) => receivedFrom.includes(peer));
      const pages = hasAny
        ? pagesOf(
            waiting.filter(({ receivedFrom }) => !receivedFrom.includes(peer)),
            this.#options.recordsPerMessageMax,
          )
        : toAll;
      for (const page of pages) this.#send(peer, page);
    }
  }
}

function pagesOf(waiting: readonly Waiting[], countMax: number): TableMessage[] {
  const pages: TableMessage[] = [];
  for (let start = 0; start < waiting.length; start += countMax) {
    const part = waiting.slice(start, start + countMax);
    pages.push({ type: "records", records: part.map(({ record }) => record), ttls: part.map(({ ttl }) => ttl) });
  }
  return pages;
}
