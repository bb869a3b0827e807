/**
 * Simulates both the source's and the replica's side of replication. A replica fetches the transactions after its relay
 * log, and that request also acknowledges the relay log.
 */
import type { Transaction } from "../../../checkers/mysql/record.ts";
import type { Address, DatagramSocket, Host, Timer } from "../../../sim/host.ts";
import { jsonCodec } from "../../kit/json-codec.ts";
import type { Replication } from "../driver.ts";
import type { Gtid } from "../position.ts";
import { type Data, isSame } from "./data.ts";

const PORT = 3307;
const RETRY_US = 100_000;
const BATCH_MAX = 32;

type Place = { readonly session: string; readonly after: Gtid | null };
type Fetch = Place & { readonly type: "fetch"; readonly acknowledges: boolean };
/** A source's reply to a fetch. `transactions` is null if the source's log does not contain the position `after`. */
type Events = Place & { readonly type: "events"; readonly transactions: readonly Transaction[] | null };

/** A replica's replication session, with its relay log. It lasts until the next `start` or `stop`, or a restart. */
type Link = {
  readonly session: string;
  readonly source: string;
  readonly acknowledges: boolean;
  readonly relay: Transaction[];
  received: Gtid | null;
  isReceiving: boolean;
  error: string | null;
};

export type Hooks = {
  /** Called when a replica acknowledges that it has received the first `count` transactions of this server's log. */
  onAcknowledged(count: number): void;
  /**
   * Applies the transactions in the relay log, `relay()`, after a simulated lag, and appends them to the binary log.
   */
  apply(relay: () => Transaction[]): Promise<void>;
};

export class Replicator {
  readonly #host: Host;
  readonly #data: Data;
  readonly #hooks: Hooks;
  readonly #socket: DatagramSocket<Fetch | Events>;
  /** The pending fetch of each replica that is caught up, by host. It is served when the log grows. */
  readonly #waiting = new Map<string, Fetch>();
  #link: Link | null = null;
  #sessions = 0;
  #timer: Timer | null = null;
  #isApplying = false;

  constructor(host: Host, data: Data, hooks: Hooks) {
    this.#host = host;
    this.#data = data;
    this.#hooks = hooks;
    const onMessage = (message: Fetch | Events, from: Address): void =>
      message.type === "fetch" ? this.#serve(message, from.host) : this.#receive(message);
    this.#socket = host.net.open({ port: PORT, codec: jsonCodec(), onMessage });
  }

  status(): Replication | null {
    const { source } = this.#data;
    if (source === null) return null;
    if (this.#link === null) return { source, isReceiving: false, acknowledges: false, received: null, error: null };
    const { isReceiving, acknowledges, received, error } = this.#link;
    return { source, isReceiving, acknowledges, received: received === null ? [] : [received], error };
  }

  start(source: string, acknowledges: boolean): void {
    const session = `${this.#host.boot.incarnation}.${++this.#sessions}`;
    const received = this.#data.gtidAfter();
    this.#link = { session, source, acknowledges, relay: [], received, isReceiving: true, error: null };
    this.#fetch();
  }

  stopReceiving(): void {
    if (this.#link !== null) this.#link.isReceiving = false;
  }

  /** Ends the replication session, and discards its relay log. */
  stop(): void {
    this.#link = null;
  }

  /** Sends new transactions to the replicas that are waiting for them. Called when the binary log has grown. */
  feed(): void {
    for (const [replica, fetch] of [...this.#waiting]) this.#serve({ ...fetch, acknowledges: false }, replica);
  }

  #serve(fetch: Fetch, replica: string): void {
    const { session, after } = fetch;
    const count = this.#data.countUpTo(after);
    if (count !== null && fetch.acknowledges) this.#hooks.onAcknowledged(count);
    const transactions = count === null ? null : this.#data.log.slice(count, count + BATCH_MAX);
    this.#waiting.delete(replica);
    if (transactions?.length === 0) this.#waiting.set(replica, fetch);
    else this.#socket.send({ host: replica, port: PORT }, { type: "events", session, after, transactions });
  }

  #fetch(): void {
    this.#timer?.cancel();
    if (this.#link === null || !this.#link.isReceiving) return;
    const { source, session, received: after, acknowledges } = this.#link;
    this.#socket.send({ host: source, port: PORT }, { type: "fetch", session, after, acknowledges });
    this.#timer = this.#host.timers.after(RETRY_US, () => this.#fetch(), { sync: true });
  }

  #receive({ session, after, transactions }: Events): void {
    const link = this.#link;
    if (link?.session !== session || !link.isReceiving || !isSame(after, link.received)) return;
    if (transactions === null) {
      link.isReceiving = false;
      link.error = `the binary log of ${link.source} does not have this server's position`;
      return;
    }
    link.relay.push(...transactions);
    link.received = transactions.at(-1)!.gtid; // A source sends no empty batch.
    this.#fetch();
    if (this.#isApplying) return;
    this.#isApplying = true;
    this.#host.spawn("applier", async () => {
      const relay = (): Transaction[] => this.#link?.relay ?? [];
      while (relay().length > 0) await this.#hooks.apply(relay);
      this.#isApplying = false;
    });
  }
}
