/**
 * Tracks connections and per-backend statistics: each connection's backend, and each backend's latency, circuit breaker
 * and number of pending attempts.
 *
 * A connection keeps its backend until it is removed. An attempt is an open or a request that awaits its response, and
 * a connection has at most one. Every attempt ends exactly once: with a response, with a failure, or as abandoned if
 * its connection is removed first. So a backend's `pending` always equals the number of its connections that are
 * waiting.
 */
import { type Breaker, type BreakerOptions, onChosen, onFailure, onSuccess, CLOSED } from "./breaker.ts";
import { type Ewma, observeLatency } from "./ewma.ts";
import { type Backend, backendKey } from "./vip.ts";

export type Conclusion = "success" | "failure" | "abandoned";

export type BackendStats = {
  readonly ewma: Ewma;
  readonly breaker: Breaker;
  readonly pending: number;
  /** The number of tracked connections to this backend. */
  readonly connections: number;
};

export type Waiting = "accept" | "reply";

/** The client's address, and its own identifier for the connection (`source`). */
export type Peer = { readonly host: string; readonly port: number; readonly source: number };

/**
 * An open or a request that awaits the backend's response. `request` is the client's request number, or 0 for an open.
 */
export type Attempt = { readonly waitsFor: Waiting; readonly request: number; readonly sinceUs: number };

export type Connection = {
  readonly id: number;
  /** The key that identifies the client's packets: their origin, protocol and destination address. */
  readonly flow: string;
  readonly client: Peer;
  readonly vip: string;
  readonly backend: Backend;
  /** The open or request that awaits the backend's response, or null if there is none. */
  readonly attempt: Attempt | null;
  readonly lastUs: number;
};

export type ConnectionOptions = BreakerOptions & {
  readonly decayUs: number;
  readonly connectTimeoutUs: number;
  readonly responseTimeoutUs: number;
  readonly idleUs: number;
};

type MutableConnection = { -readonly [field in keyof Connection]: Connection[field] };
type MutableStats = { -readonly [field in keyof BackendStats]: BackendStats[field] };

const UNKNOWN: BackendStats = { ewma: { costQ8: 0, stampUs: 0 }, breaker: CLOSED, pending: 0, connections: 0 };

export class ConnectionTable {
  readonly #options: ConnectionOptions;
  readonly #byFlow: Map<string, MutableConnection> = new Map();
  /** The connections by id, in the order of their last packet, so that the longest idle connection is first. */
  readonly #byId: Map<number, MutableConnection> = new Map();
  /** The connections that await an accept or a reply, each in the order in which their attempts began. */
  readonly #waiting: { readonly [waitsFor in Waiting]: Map<number, MutableConnection> } = {
    accept: new Map(),
    reply: new Map(),
  };
  // The statistics of each backend. Invariant: `pending` is the number of the backend's connections that have an
  // attempt.
  readonly #statsByBackend: Map<string, MutableStats> = new Map();
  #lastId = 0;

  constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#byId.size;
  }

  byFlow(flow: string): Connection | null {
    return this.#byFlow.get(flow) ?? null;
  }

  byId(id: number): Connection | null {
    return this.#byId.get(id) ?? null;
  }

  statsOf(key: string): BackendStats {
    return this.#statsByBackend.get(key) ?? UNKNOWN;
  }

  /** Starts tracking a new connection, which has no pending attempt yet. */
  open(
    { flow, client, vip, backend }: Pick<Connection, "flow" | "client" | "vip" | "backend">,
    nowUs: number,
  ): Connection {
    const connection: MutableConnection = {
      id: ++this.#lastId,
      flow,
      client,
      vip,
      backend,
      attempt: null,
      lastUs: nowUs,
    };
    this.#byFlow.set(flow, connection);
    this.#byId.set(connection.id, connection);
    const stats = this.#mutableStats(backendKey(backend));
    stats.connections += 1;
    stats.breaker = onChosen(stats.breaker, nowUs, this.#options);
    return connection;
  }

  /** Records that a packet of the connection was forwarded, which restarts its idle time. */
  touch(id: number, nowUs: number): void {
    const connection = this.#byId.get(id);
    if (connection === undefined) return;
    connection.lastUs = nowUs;
    this.#byId.delete(id);
    this.#byId.set(id, connection);
  }

  /**
   * Starts an attempt (an open or a request). Returns false if the connection is unknown or already has a pending
   * attempt.
   */
  begin(id: number, { waitsFor, request }: Omit<Attempt, "sinceUs">, nowUs: number): boolean {
    const connection = this.#byId.get(id);
    if (connection === undefined || connection.attempt !== null) return false;
    connection.attempt = { waitsFor, request, sinceUs: nowUs };
    this.#waiting[waitsFor].set(id, connection);
    this.#mutableStats(backendKey(connection.backend)).pending += 1;
    return true;
  }

  /**
   * Ends the connection's attempt if it is waiting for `waitsFor`, and returns whether it was. A reply resets the
   * circuit breaker. An accept only updates the latency, because a backend that accepts but never replies is not
   * healthy.
   */
  conclude(id: number, waitsFor: Waiting, conclusion: Conclusion, nowUs: number): boolean {
    const connection = this.#byId.get(id);
    if (connection?.attempt?.waitsFor !== waitsFor) return false;
    const { sinceUs } = connection.attempt;
    connection.attempt = null;
    this.#waiting[waitsFor].delete(id);
    const stats = this.#mutableStats(backendKey(connection.backend));
    stats.pending -= 1;
    // Sample the latency of failed and abandoned attempts too: their duration is a lower bound on the true latency.
    stats.ewma = observeLatency(stats.ewma, { valueUs: nowUs - sinceUs, nowUs }, this.#options.decayUs);
    if (conclusion === "failure") stats.breaker = onFailure(stats.breaker, nowUs);
    else if (conclusion === "success" && waitsFor === "reply") stats.breaker = onSuccess();
    return true;
  }

  /** Removes a connection. Its pending attempt, if any, ends as abandoned. */
  forget(id: number, nowUs: number): void {
    const connection = this.#byId.get(id);
    if (connection === undefined) return;
    if (connection.attempt !== null) this.conclude(id, connection.attempt.waitsFor, "abandoned", nowUs);
    this.#byId.delete(id);
    if (this.#byFlow.get(connection.flow) === connection) this.#byFlow.delete(connection.flow);
    this.#mutableStats(backendKey(connection.backend)).connections -= 1;
  }

  /** Returns the connections whose attempts have timed out: opens and then requests, each oldest first. */
  overdue(nowUs: number): readonly Connection[] {
    const { connectTimeoutUs, responseTimeoutUs } = this.#options;
    return [
      ...headWhile(this.#waiting.accept, ({ attempt }) => nowUs - attempt!.sinceUs >= connectTimeoutUs),
      ...headWhile(this.#waiting.reply, ({ attempt }) => nowUs - attempt!.sinceUs >= responseTimeoutUs),
    ];
  }

  idle(nowUs: number): readonly Connection[] {
    return headWhile(this.#byId, ({ lastUs }) => nowUs - lastUs >= this.#options.idleUs);
  }

  /**
   * Returns the earliest time at which an attempt can time out or a connection become idle. Null if there are no
   * connections.
   */
  nextDeadlineUs(): number | null {
    const { connectTimeoutUs, responseTimeoutUs, idleUs } = this.#options;
    const idlest = firstOf(this.#byId);
    if (idlest === undefined) return null;
    let dueUs = idlest.lastUs + idleUs;
    const opening = firstOf(this.#waiting.accept);
    if (opening !== undefined) dueUs = Math.min(dueUs, opening.attempt!.sinceUs + connectTimeoutUs);
    const asking = firstOf(this.#waiting.reply);
    if (asking !== undefined) dueUs = Math.min(dueUs, asking.attempt!.sinceUs + responseTimeoutUs);
    return dueUs;
  }

  /** Discards the statistics of backends that have no connections and fail `isKept`. Returns their keys. */
  forgetBackends(isKept: (key: string) => boolean): readonly string[] {
    const dropped: string[] = [];
    for (const [key, { connections }] of this.#statsByBackend) if (connections === 0 && !isKept(key)) dropped.push(key);
    for (const key of dropped) this.#statsByBackend.delete(key);
    return dropped;
  }

  #mutableStats(key: string): MutableStats {
    let stats = this.#statsByBackend.get(key);
    if (stats === undefined) {
      stats = { ...UNKNOWN };
      this.#statsByBackend.set(key, stats);
    }
    return stats;
  }
}

function headWhile(
  tracked: ReadonlyMap<number, MutableConnection>,
  isDue: (connection: MutableConnection) => boolean,
): MutableConnection[] {
  const due: MutableConnection[] = [];
  for (const connection of tracked.values()) {
    if (!isDue(connection)) break;
    due.push(connection);
  }
  return due;
}

function firstOf(tracked: ReadonlyMap<number, MutableConnection>): MutableConnection | undefined {
  return tracked.values().next().value;
}
