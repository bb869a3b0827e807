/**
 * One client connection of the TCP proxy: it finds a backend, then copies bytes in both directions.
 *
 * The relay has no buffer of its own. It stops reading from one side while the other side's send buffer is full, and
 * from the client until a backend is connected. The end of a stream is passed on as an end, and every failure as a
 * reset, so that a truncated stream cannot pass for a complete one.
 */
import { borrowing } from "../../sim/borrowing.ts";
import {
  type Address,
  type Connection,
  type ConnectionHandlers,
  type Host,
  NetError,
  type Timer,
} from "../../sim/host.ts";
import type { Lease } from "./pool.ts";
import type { ProxyOptions } from "./proxy-options.ts";

export type RelayParts = {
  readonly host: Host;
  readonly options: ProxyOptions;
  /** Returns the next backend to try, excluding those in `tried`, or null if none is left. */
  readonly lease: (tried: readonly Address[]) => Lease | null;
  /** Called once, when the client and backend connections have both closed. */
  readonly onDone: (relay: Relay) => void;
};

/**
 * The delay before an idle timeout is confirmed. After a pause of this process, timers fire before waiting data is
 * read, so the connection may only seem idle.
 */
const CONFIRM_US = 10_000;

export class Relay {
  readonly #parts: RelayParts;
  readonly #client: Connection;
  #backend: Connection | null = null;
  #lease: Lease | null = null;
  readonly #tried: Address[] = [];
  #cancelConnect: (() => void) | null = null;
  #idleTimer: Timer | null = null;
  #activeUs = 0;
  #openSides = 2;
  #hasAnswered = false;
  #isDone = false;

  constructor(parts: RelayParts, client: Connection) {
    this.#parts = parts;
    this.#client = client;
  }

  /** Starts connecting, and returns the handlers of the client's connection. */
  start(): ConnectionHandlers {
    this.#client.pause();
    this.#connect();
    return this.#handlers(this.#client, () => this.#backend);
  }

  /** Resets both connections. */
  abort(): void {
    if (this.#isDone) return;
    this.#cancelConnect?.();
    for (const connection of [this.#client, this.#backend]) {
      connection?.reset();
      // Close the connection explicitly, because a paused connection reports no close event.
      connection?.close();
    }
    this.#finish();
  }

  #connect(): void {
    const { host, options, lease: next } = this.#parts;
    const lease = this.#tried.length < options.attemptsMax ? next(this.#tried) : null;
    this.#lease = lease;
    if (lease === null) {
      host.mark("proxy.no-backend");
      this.abort();
      return;
    }
    this.#tried.push(lease.backend);
    const onStart = (cancel: () => void): void => {
      this.#cancelConnect = cancel;
    };
    host.net
      .connect(lease.backend, (backend) => this.#join(backend, lease), { timeoutUs: options.connectTimeoutUs, onStart })
      .catch((error: unknown) => {
        if (!(error instanceof NetError)) throw error;
        if (this.#isDone) return;
        host.mark("proxy.connect-failed");
        this.#cancelConnect = null;
        lease.failed();
        lease.release();
        this.#connect();
      });
  }

  #join(backend: Connection, lease: Lease): ConnectionHandlers {
    this.#cancelConnect = null;
    this.#backend = backend;
    lease.connected();
    this.#touch();
    this.#watchIdle(this.#parts.options.idleUs, false);
    this.#client.resume();
    return this.#handlers(backend, () => this.#client);
  }

  /**
   * Returns the handlers that relay the events of `own` to the other side. Only `onClose` can find `other()` null,
   * because the client is paused until it has a backend.
   */
  #handlers(own: Connection, other: () => Connection | null): ConnectionHandlers {
    return {
      onData: borrowing((bytes) => {
        this.#onActivityFrom(own);
        if (other()!.write(bytes)) return;
        this.#parts.host.mark("proxy.back-pressure");
        own.pause();
      }),
      onDrain: () => {
        this.#touch();
        other()!.resume();
      },
      onEnd: () => {
        this.#onActivityFrom(own);
        other()!.end();
      },
      onClose: (error) => {
        if (this.#isDone) return;
        if (error !== null && own === this.#backend && !this.#hasAnswered) this.#lease?.failed();
        if (error !== null) this.abort();
        else if (--this.#openSides === 0) this.#finish();
      },
    };
  }

  #onActivityFrom(from: Connection): void {
    this.#touch();
    if (from !== this.#backend || this.#hasAnswered) return;
    this.#hasAnswered = true;
    this.#lease?.answered();
  }

  #touch(): void {
    this.#activeUs = this.#parts.host.clock.monotonicUs();
  }

  #watchIdle(delayUs: number, isConfirming: boolean): void {
    const { host, options } = this.#parts;
    const sinceUs = host.clock.monotonicUs();
    this.#idleTimer = host.timers.after(delayUs, () => {
      const leftUs = this.#activeUs + options.idleUs - host.clock.monotonicUs();
      if (leftUs > 0) this.#watchIdle(leftUs, false);
      else if (!isConfirming) this.#watchIdle(CONFIRM_US, true);
      // A late confirmation means another pause, so confirm again. The delay doubles, so that a process that always
      // lags still times out eventually.
      else if (host.clock.monotonicUs() - sinceUs > 2 * delayUs) this.#watchIdle(2 * delayUs, true);
      else {
        host.mark("proxy.idle");
        this.abort();
      }
    });
  }

  #finish(): void {
    this.#isDone = true;
    this.#idleTimer?.cancel();
    this.#lease?.release();
    this.#parts.onDone(this);
  }
}
