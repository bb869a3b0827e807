/**
 * Non-blocking sockets over the host's connections, for the system calls and for the package seedbed/simnet. A call returns
 * its result or the name of an errno. After "EAGAIN", the socket calls its `wake` once, when another try may succeed.
 * Users may vendor the Go half, so this interface only grows.
 */
import type { Address, Connection, ConnectionHandlers, Host, KeepAliveOptions } from "../../../sim/host.ts";
import type { Listener, Net, NetError } from "../../../sim/host.ts";
import type { SocketListenOptions } from "../../../sim/net/socket-options.ts";
import { current } from "../../guards/kit.ts";
import { addressOf, hostAt, isLoopback, isOwnAddress } from "../addresses.ts";
import { AnyPort } from "../bindings/any-port.ts";
import type { Scheduler } from "./scheduler.ts";
import { takeInto } from "./streams.ts";

/** As on Linux (tcp_syn_retries). */
const CONNECT_US = 127_000_000;
/** net.core.somaxconn. */
export const BACKLOG_MAX = 4096;
/** What Go sets on every connection. */
const KEEP_ALIVE = { idleUs: 15_000_000, intervalUs: 15_000_000, probesMax: 9 };
/** From here on the connection's own receive buffer fills, and then the peer blocks. */
const UNREAD_BYTES_MAX = 4096;
const IP_ADDRESS = /^[\d.]+$|:/;

export function makeSockets(host: Host, scheduler: Scheduler): object {
  const { hasHost, deny } = current()!; // a program starts in an event of its host
  const isOwn = (name: string): boolean => ["", "localhost", host.name].includes(name) || isOwnAddress(name, host.name);
  const anyPort = new AnyPort(host);
  return {
    listen: (name: string, port: number): Socket | string => {
      if (!isOwn(name)) return "EADDRNOTAVAIL";
      const ip = name === "localhost" ? "127.0.0.1" : name === host.name ? addressOf(name) : name || "::";
      return new Socket(scheduler).listen(host, ip, port || anyPort.next());
    },
    dial: (name: string, port: number): Socket | string => {
      const target = isOwn(name) ? host.name : IP_ADDRESS.test(name) ? hostAt(name) : name;
      if (target !== null && hasHost?.(target) !== false)
        return new Socket(scheduler).dial(host, { host: target, port });
      if (IP_ADDRESS.test(name)) return "ENETUNREACH";
      deny?.("unresolved", name);
      return "ENOTFOUND";
    },
  };
}

/** Counts a socket that waits, and calls its `wake`. */
export type Waits = Pick<Scheduler, "expect">;

export class Socket {
  /** Go sets it. */
  wake: () => void = () => {};
  local: Endpoint = { ip: "", port: 0 };
  remote: Endpoint = { ip: "", port: 0 };
  readonly #scheduler: Waits;
  readonly #keepAlive: KeepAliveOptions | null;
  #complete: ((enter?: () => void) => void) | null = null;
  #isClosed = false;
  #listener: Listener | null = null;
  readonly #accepted: Socket[] = [];
  #cancelDial: (() => void) | null = null;
  #connection: Connection | null = null;
  readonly #unread: Uint8Array[] = [];
  #unreadBytes = 0;
  #hasPeerEnded = false;
  #hasEnded = false;
  #isFull = false;
  #error: string | null = null;

  constructor(scheduler: Waits, keepAlive: KeepAliveOptions | null = KEEP_ALIVE) {
    this.#scheduler = scheduler;
    this.#keepAlive = keepAlive;
  }

  get connection(): Connection | null {
    return this.#connection;
  }

  /** Why the connection has ended or failed. */
  get error(): string | null {
    return this.#error;
  }

  /** Whether `read` or `accept` would not return "EAGAIN". After false, the socket calls `wake` as it does then. */
  canRead(): boolean {
    const isReady = this.#unreadBytes > 0 || this.#accepted.length > 0 || this.#hasPeerEnded || this.#error !== null;
    return isReady || !this.#again();
  }

  /** The same for `write` and `connected`. */
  canWrite(): boolean {
    return this.#hasEnded || this.#error !== null || (this.#connection !== null && !this.#isFull) || !this.#again();
  }

  /** Beyond `backlog`, a SYN is ignored. Without it, a connection beyond BACKLOG_MAX is reset. */
  listen(host: Host, ip: string, port: number, { listen = host.net.listen, backlog }: Listening = {}): Socket | string {
    const accept = (connection: Connection): ConnectionHandlers => {
      const socket = new Socket(this.#scheduler, this.#keepAlive);
      const handlers = socket.#attach(connection);
      const isForeign = isLoopback(ip) && connection.remote.host !== host.name;
      if (isForeign || (backlog === undefined && this.#accepted.length >= BACKLOG_MAX)) connection.reset();
      else {
        this.#accepted.push(socket);
        // Not now: the connection has no handlers yet.
        host.timers.after(0, () => this.#notify());
      }
      return handlers;
    };
    // The queue of Linux holds one connection more than the backlog.
    const options: SocketListenOptions =
      backlog === undefined
        ? { backlogMax: BACKLOG_MAX }
        : { backlogMax: backlog + 1, queued: () => this.#accepted.length };
    try {
      this.#listener = listen(port, accept, options);
    } catch (error) {
      return (error as NetError).code;
    }
    this.local = { ip, port };
    return this;
  }

  dial(host: Host, to: Address, connect: Net["connect"] = host.net.connect): Socket {
    const options = { timeoutUs: CONNECT_US, onStart: (cancel: () => void) => (this.#cancelDial = cancel) };
    host.spawn("dial", async () => {
      const connecting = connect(to, (connection) => this.#attach(connection), options);
      await connecting.catch((error: NetError) => (this.#error = error.code));
      this.#cancelDial = null;
      this.#notify();
    });
    return this;
  }

  accept(): Socket | string {
    return this.#accepted.shift() ?? this.#again();
  }

  connected(): true | string {
    return this.#connection !== null || (this.#error ?? this.#again());
  }

  /** As on Linux, data that has arrived is read before an error. */
  read(length: number, isPeeking = false): Uint8Array | string {
    if (this.#unreadBytes === 0) return this.#hasPeerEnded ? "EOF" : (this.#error ?? this.#again());
    const bytes = new Uint8Array(Math.min(length, this.#unreadBytes));
    const count = takeInto(bytes, isPeeking ? [...this.#unread] : this.#unread);
    if (!isPeeking) this.#unreadBytes -= count;
    if (this.#unreadBytes < UNREAD_BYTES_MAX) this.#connection!.resume();
    return bytes;
  }

  /** Takes all of the bytes, or none. */
  write(bytes: Uint8Array): true | string {
    if (this.#hasEnded || (this.#error !== null && this.#hasPeerEnded)) return "EPIPE";
    if (this.#error !== null) return this.#error;
    if (this.#isFull) return this.#again();
    this.#isFull = !this.#connection!.write(bytes);
    return true;
  }

  closeWrite(): true | string {
    if (this.#error !== null) return "ENOTCONN";
    this.#hasEnded = true;
    this.#connection!.end();
    // A write that is blocked now fails.
    this.#notify();
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#complete?.();
    this.#complete = null;
    this.#listener?.close();
    for (const socket of this.#accepted.splice(0)) socket.#connection!.reset();
    if (this.#connection === null) this.#cancelDial?.();
    else if (this.#unreadBytes > 0) this.#connection.reset();
    else this.#connection.close();
  }

  #attach(connection: Connection): ConnectionHandlers {
    const { local, remote } = connection;
    const ipOf = (name: string): string => (local.host === remote.host ? "127.0.0.1" : addressOf(name));
    this.local = { ip: ipOf(local.host), port: local.port };
    this.remote = { ip: ipOf(remote.host), port: remote.port };
    this.#connection = connection;
    connection.setKeepAlive(this.#keepAlive);
    return {
      onData: (bytes) => {
        this.#unread.push(bytes);
        this.#unreadBytes += bytes.length;
        if (this.#unreadBytes >= UNREAD_BYTES_MAX) connection.pause();
        this.#notify();
      },
      onDrain: () => {
        this.#isFull = false;
        this.#notify();
      },
      onEnd: () => {
        this.#hasPeerEnded = true;
        this.#notify();
      },
      onClose: (error) => {
        this.#error = error?.code ?? "EPIPE";
        this.#notify();
      },
    };
  }

  #again(): string {
    this.#complete ??= this.#scheduler.expect();
    return "EAGAIN";
  }

  #notify(): void {
    const complete = this.#complete;
    this.#complete = null;
    complete?.(() => this.#isClosed || this.wake());
  }
}

type Listening = { readonly listen?: Net["listen"]; readonly backlog?: number };
type Endpoint = { readonly ip: string; readonly port: number };
