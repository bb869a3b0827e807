/**
 * Non-blocking sockets over the host's connections, used by the Linux system calls and by the Go package
 * seedbed/simnet. A call returns its result or the name of an errno. After "EAGAIN", the socket calls its `wake` once,
 * when a retry may succeed. Users may vendor seedbed/simnet, so this interface must stay backward compatible.
 */
import type { Address, Connection, ConnectionHandlers, Host, KeepAliveOptions } from "../../../sim/host.ts";
import type { Listener, Net, NetError } from "../../../sim/host.ts";
import type { SocketListenOptions } from "../../../sim/net/socket-options.ts";
import { current } from "../../guards/kit.ts";
import { addressOf, hostAt, isLoopback, isOwnAddress } from "../addresses.ts";
import { AnyPort } from "../bindings/any-port.ts";
import type { Scheduler } from "./scheduler.ts";
import { takeInto } from "./streams.ts";

/** Connect timeout: the time after which Linux stops resending a SYN by default (tcp_syn_retries). */
const CONNECT_US = 127_000_000;
/** Maximum length of a listener's accept queue: Linux's default for net.core.somaxconn. */
export const BACKLOG_MAX = 4096;
/** The keep-alive settings that Go's package net applies to every connection by default. */
const KEEP_ALIVE = { idleUs: 15_000_000, intervalUs: 15_000_000, probesMax: 9 };
/**
 * With this many unread bytes the socket stops reading, so the connection's receive buffer fills and the peer blocks.
 */
const UNREAD_BYTES_MAX = 4096;
const IP_ADDRESS = /^[\d.]+$|:/;

export function makeSockets(host: Host, scheduler: Scheduler): object {
  const { hasHost, deny } = current()!; // a program always starts in an event of its host, so current() is set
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

/**
 * The part of the scheduler that a Socket needs, to register that it is blocked and to have its `wake` called later.
 */
export type Waits = Pick<Scheduler, "expect">;

export class Socket {
  /**
   * Called when a blocked call should be retried. The socket's user assigns it: seedbed/simnet or the Linux TCP socket.
   */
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

  /** The errno name with which the connection ended or failed, or null if it has not. */
  get error(): string | null {
    return this.#error;
  }

  /**
   * True if `read` or `accept` would not return "EAGAIN". After a result of false, `wake` is called on the next change.
   */
  canRead(): boolean {
    const isReady = this.#unreadBytes > 0 || this.#accepted.length > 0 || this.#hasPeerEnded || this.#error !== null;
    return isReady || !this.#again();
  }

  /**
   * True if `write` or `connected` would not return "EAGAIN". After a result of false, `wake` is called on the next
   * change.
   */
  canWrite(): boolean {
    return this.#hasEnded || this.#error !== null || (this.#connection !== null && !this.#isFull) || !this.#again();
  }

  /**
   * Starts listening. With `backlog`, a full queue ignores SYNs. Without it, connections beyond BACKLOG_MAX are reset.
   */
  listen(host: Host, ip: string, port: number, { listen = host.net.listen, backlog }: Listening = {}): Socket | string {
    const accept = (connection: Connection): ConnectionHandlers => {
      const socket = new Socket(this.#scheduler, this.#keepAlive);
      const handlers = socket.#attach(connection);
      const isForeign = isLoopback(ip) && connection.remote.host !== host.name;
      if (isForeign || (backlog === undefined && this.#accepted.length >= BACKLOG_MAX)) connection.reset();
      else {
        this.#accepted.push(socket);
        // Wake the listener in a later event, because the connection's handlers are not installed until this function
        // returns.
        host.timers.after(0, () => this.#notify());
      }
      return handlers;
    };
    // Linux's accept queue holds one connection more than the backlog.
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

  /**
   * Returns up to `length` bytes, or "EOF" or an errno name. As on Linux, buffered data is returned before an error.
   */
  read(length: number, isPeeking = false): Uint8Array | string {
    if (this.#unreadBytes === 0) return this.#hasPeerEnded ? "EOF" : (this.#error ?? this.#again());
    const bytes = new Uint8Array(Math.min(length, this.#unreadBytes));
    const count = takeInto(bytes, isPeeking ? [...this.#unread] : this.#unread);
    if (!isPeeking) this.#unreadBytes -= count;
    if (this.#unreadBytes < UNREAD_BYTES_MAX) this.#connection!.resume();
    return bytes;
  }

  /** Writes all of the bytes and returns true, or writes none and returns the name of an errno. */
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
    // Wake any blocked write, so that it fails with EPIPE.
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
