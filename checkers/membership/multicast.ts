/**
 * Checks multicast. No subscriber receives more copies of a message than allowed, or a message that was never sent.
 * Without faults, every subscriber receives every message.
 *
 * Copies are counted per boot of a receiver. A message is never delivered on the node that sent it.
 */
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { MembershipRecords, MulticastRecord } from "./record.ts";
import { VIOLATIONS_MAX } from "./views.ts";

export type MulticastOptions = {
  readonly replication: number;
  /** The time within which every subscriber must receive a message when there are no faults. */
  readonly deliveryUsMax: number;
  /** Called at the end. Returns the nodes that must have received the messages sent without faults. */
  readonly subscribers?: () => readonly Subscriber[];
};

/** A subscribed node that has run without a pause since `sinceUs`. */
export type Subscriber = { readonly host: string; readonly sinceUs: number };

type Sent = { readonly origin: string; readonly timeUs: number; readonly receivers: Set<string> };

export class MulticastMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-multicast";
  readonly listens: Listeners<MembershipRecords> = {
    "membership.multicast": (record, { timeUs }) => this.observe(timeUs, record),
  };
  readonly violations: Violation[] = [];
  readonly #options: MulticastOptions;
  readonly #sent: Map<string, Sent> = new Map();
  /** The number of copies delivered, by receiver (`host#boot`) and then by message id. */
  readonly #copies: Map<string, Map<string, number>> = new Map();
  #quietUs = Number.POSITIVE_INFINITY;

  constructor(options: MulticastOptions) {
    this.#options = options;
  }

  /** Call once faults have ended and the overlay has healed. Later messages must reach every subscriber. */
  quiet(timeUs: number): void {
    this.#quietUs = timeUs;
  }

  observe(timeUs: number, record: MulticastRecord): void {
    const { host, id, kind } = record;
    const sent = this.#sent.get(id);
    if (kind === "sent") {
      if (sent !== undefined) this.#violate(timeUs, host, `${host} sent ${id}, an id that ${sent.origin} has used`);
      this.#sent.set(id, { origin: host, timeUs, receivers: new Set() });
      return;
    }
    if (sent === undefined) {
      this.#violate(timeUs, host, `${host} received ${id}, which no process sent`);
      return;
    }
    if (sent.origin === host) this.#violate(timeUs, host, `${host} received its own message ${id}`);
    sent.receivers.add(host);
    this.#count(timeUs, record);
  }

  /** Describes a subscriber that lacks a message sent without faults, or returns null. */
  fault(timeUs: number, subscribers: readonly Subscriber[]): string | null {
    for (const [id, { origin, timeUs: sentUs, receivers }] of this.#sent) {
      if (sentUs < this.#quietUs || timeUs - sentUs <= this.#options.deliveryUsMax) continue;
      for (const { host, sinceUs } of subscribers) {
        if (host === origin || sinceUs > sentUs || receivers.has(host)) continue;
        return `${host} lacks ${id} after ${timeUs - sentUs} us without faults`;
      }
    }
    return null;
  }

  finish(timeUs: number): void {
    const message = this.fault(timeUs, this.#options.subscribers?.() ?? []);
    if (message !== null) this.violations.push({ message });
  }

  #count(timeUs: number, { host, incarnation, id }: MulticastRecord): void {
    const receiver = `${host}#${incarnation}`;
    let copies = this.#copies.get(receiver);
    if (copies === undefined) this.#copies.set(receiver, (copies = new Map()));
    const count = (copies.get(id) ?? 0) + 1;
    copies.set(id, count);
    const { replication } = this.#options;
    if (count > replication)
      this.#violate(timeUs, host, `${host} received ${id} ${count} times; the limit is ${replication}`);
  }

  #violate(timeUs: number, host: string, message: string): void {
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push({ host, timeUs, message });
  }
}
