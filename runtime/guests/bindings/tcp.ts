/**
 * The simulated TCP handle behind net.Socket and net.Server, built on the host's connections. Node's own code above the
 * handle still determines the error codes, the order of events and the socket's states.
 */
import type { Connection, ConnectionHandlers, KeepAliveOptions, Listener, NetError } from "../../../sim/host.ts";
import { addressOf, destinationOf, isOwnAddress, sourceOf } from "../addresses.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import { Handle } from "./handle.ts";
import { routeTo } from "./names.ts";
import { TcpPorts } from "./tcp-ports.ts";

/**
 * The request object that Node passes to an asynchronous binding call. The binding calls `oncomplete` with the result.
 */
export type Request = { oncomplete(...results: unknown[]): void; [name: string]: unknown };
/**
 * The result of a write: 0 or an error number. Node 26 passes no request object, and gets one back if the write must
 * wait.
 */
type Written = number | Request;
type Destination = { readonly accepted?: string | undefined; readonly dialed?: string | undefined };
type NodeName = { address?: string; port?: number; family?: string };

/**
 * Connect timeout. Linux gives up after seven SYNs (tcp_syn_retries). Programs usually set shorter timeouts themselves.
 */
const CONNECT_US = 127_000_000;
/** The default of net.core.somaxconn, to which Linux reduces a larger or negative backlog. */
const BACKLOG_MAX = 4_096;
/** Maximum idle time in seconds before the first keep-alive probe (MAX_TCP_KEEPIDLE in Linux). */
const KEEP_IDLE_S_MAX = 32_767;
/** Linux's default keep-alive settings, from tcp(7). */
const LINUX_KEEP_ALIVE: KeepAliveOptions = { idleUs: 7_200_000_000, intervalUs: 75_000_000, probesMax: 9 };

/**
 * The array through which a stream handle passes results to Node's library, and its indexes (src/stream_base.h). Node
 * reads the values immediately, so all streams share one array.
 */
type StreamState = {
  readonly values: Int32Array;
  readonly readBytesOrError: number;
  readonly arrayBufferOffset: number;
  readonly bytesWritten: number;
  readonly lastWriteWasAsync: number;
  readonly lastWriteError: number | undefined;
};

export function makeTcp(boot: Boot): Internal {
  const real = boot.internals.internalBinding("tcp_wrap");
  const realStream = boot.internals.internalBinding("stream_wrap");
  const state: StreamState = {
    values: realStream["streamBaseState"],
    readBytesOrError: realStream["kReadBytesOrError"],
    arrayBufferOffset: realStream["kArrayBufferOffset"],
    bytesWritten: realStream["kBytesWritten"],
    lastWriteWasAsync: realStream["kLastWriteWasAsync"],
    lastWriteError: realStream["kLastWriteErr"],
  };
  const ports = new TcpPorts(boot.host);
  class TCP extends TcpHandle {
    constructor() {
      super(boot, state, ports, () => new TCP());
    }
  }
  return { ...real, TCP };
}

class TcpHandle extends Handle {
  /** False, so that Node's native HTTP parser does not try to read directly from this handle. */
  readonly isStreamBase = false;
  bytesRead = 0;
  bytesWritten = 0;
  readonly writeQueueSize = 0;
  onread: ((buffer: ArrayBuffer | undefined) => Uint8Array | undefined) | undefined;
  onconnection: ((status: number, client: TcpHandle) => void) | undefined;
  readonly #state: StreamState;
  readonly #ports: TcpPorts;
  readonly #makeClient: () => TcpHandle;
  /** The local port that the program bound explicitly, or 0 if it chose none. */
  #ownPort = 0;
  #listener: Listener | null = null;
  #connection: Connection | null = null;
  #isKeptAlive = false;
  #probing: KeepAliveOptions = LINUX_KEEP_ALIVE;
  #isReading = false;
  /** True once the peer has ended the stream. libuv then stops reading, so only a write can detect a reset. */
  #hasEnded = false;
  #userBuffer: Uint8Array | null = null;
  /** Received bytes not yet copied into the `onread` buffer, because the reader has paused. */
  #unread: Uint8Array = new Uint8Array(0);
  /** Cancels the pending connect. Null if no connect is pending. */
  #cancelConnect: (() => void) | null = null;
  /** Writes that wait until the send buffer has room. */
  #writes: Request[] = [];
  #failure: NetError | null = null;
  #local: NodeName = { address: "0.0.0.0", port: 0 };
  #remote: NodeName | null = null;

  constructor(boot: Boot, state: StreamState, ports: TcpPorts, makeClient: () => TcpHandle) {
    super(boot);
    this.#state = state;
    this.#ports = ports;
    this.#makeClient = makeClient;
  }

  // ---- Servers ----

  bind(address: string, given: number): number {
    const port = given === 0 ? this.#ports.free() : given;
    if (!isOwnAddress(address, this.boot.host.name)) return this.boot.errno("EADDRNOTAVAIL");
    this.#local = { address, port };
    if (this.boot.followsLinux) this.#ownPort = given;
    return 0;
  }

  override get isConnected(): boolean {
    return this.#connection !== null;
  }

  protected get isActive(): boolean {
    return this.#listener !== null || (this.#connection !== null && this.#isReading && !this.#hasEnded);
  }

  protected override get hasRequests(): boolean {
    return this.#cancelConnect !== null || this.#writes.length > 0;
  }

  bind6(address: string, port: number): number {
    return this.bind(address, port);
  }

  listen(backlog: number): number {
    const accept = (connection: Connection): ConnectionHandlers => {
      const client = this.#makeClient();
      const handlers = client.#attach(connection, { accepted: this.#ports.destinationOf(connection) });
      this.boot.beforeAccept?.();
      this.onconnection?.(0, client);
      return handlers;
    };
    // Linux's accept queue holds one connection more than the backlog.
    const backlogMax = Math.min(backlog >>> 0, BACKLOG_MAX) + 1;
    const { address = "0.0.0.0", port = 0 } = this.#local;
    const listen = this.boot.followsLinux ? this.#ports.listenerAt(address) : this.boot.host.net.listen;
    try {
      this.#listener = listen(port, accept, { backlogMax });
    } catch (error) {
      return this.boot.errno((error as NetError).code);
    }
    this.#local.port = this.#listener.address.port;
    return 0;
  }

  // ---- Clients ----

  connect(request: Request, address: string, port: number): number {
    const target = routeTo(this.boot, address);
    if (target === null) return this.boot.errno("ENETUNREACH");
    if (port === 0) return this.boot.errno("ECONNREFUSED");
    const settled = (status: number): void => {
      this.#cancelConnect = null;
      request.oncomplete(status, this, request, true, true);
    };
    const onStart = (cancel: () => void): void => {
      this.#cancelConnect = () => {
        cancel();
        this.boot.soon(() => settled(this.boot.errno("ECANCELED")));
      };
    };
    const dialed =
      this.boot.followsLinux && isOwnAddress(address, this.boot.host.name) ? destinationOf(address) : undefined;
    // An address that the `dns` option maps to this host is dialed as another host would dial it, and not as loopback.
    const connect =
      target === this.boot.host.name && dialed === undefined
        ? this.boot.host.net.connect
        : this.#ports.dialerOf(address, this.#ownPort);
    connect({ host: target, port }, (connection) => this.#attach(connection, { dialed }), {
      timeoutUs: CONNECT_US,
      onStart,
    }).then(
      // Complete in nextTick. Inside a microtask, the callback's own microtasks would run before its ticks, unlike in
      // Node.
      () => process.nextTick(settled, 0),
      (error: NetError) => process.nextTick(settled, this.boot.errno(error.code)),
    );
    return 0;
  }

  connect6(request: Request, address: string, port: number): number {
    return this.connect(request, address, port);
  }

  // ---- Reading ----

  readStart(): number {
    this.#isReading = true;
    if (this.#unread.length === 0) this.#connection?.resume();
    else
      this.boot.soon(() => {
        this.#fillUserBuffer();
        if (this.#isReading && this.#unread.length === 0) this.#connection?.resume();
      });
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    this.#connection?.pause();
    return 0;
  }

  /**
   * Binds this handle to an established connection, and returns the connection's handlers. For a connection within the
   * host, `accepted` (server side) or `dialed` (client side) is the address of the listening end.
   */
  #attach(connection: Connection, { accepted, dialed }: Destination): ConnectionHandlers {
    this.#connection = connection;
    if (!this.#isReading) connection.pause();
    if (this.#isKeptAlive) connection.setKeepAlive(this.#probing);
    const { local, remote } = connection;
    const isLocal = local.host === remote.host;
    const source = sourceOf(accepted ?? dialed ?? "127.0.0.1");
    const nameOf = ({ host, port }: typeof local, own: string = source): NodeName => ({
      address: isLocal ? own : addressOf(host),
      port,
    });
    this.#local = nameOf(local, accepted);
    this.#remote = nameOf(remote, dialed);
    return {
      onData: (bytes) => {
        this.bytesRead += bytes.length;
        this.receive(bytes);
      },
      onDrain: () => this.#completeWrites(0),
      onEnd: () => {
        this.#hasEnded = true;
        this.#deliver(this.boot.errno("EOF"));
      },
      onClose: (error) => this.#ended(error),
    };
  }

  /**
   * Passes received bytes to the reader. TLS also calls this with data that arrived together with the end of its
   * handshake.
   */
  receive(bytes: Uint8Array): void {
    // Copy the bytes, because the reader may keep and modify them, and the segment's memory belongs to the network.
    if (this.#userBuffer === null) this.#deliver(bytes.length, new Uint8Array(bytes).buffer);
    else {
      this.#unread = Buffer.concat([this.#unread, bytes]);
      this.#fillUserBuffer();
    }
  }

  #deliver(bytesOrError: number, buffer?: ArrayBuffer): void {
    const { values, readBytesOrError, arrayBufferOffset } = this.#state;
    values[readBytesOrError] = bytesOrError;
    values[arrayBufferOffset] = 0;
    this.#userBuffer = this.onread?.(buffer) ?? this.#userBuffer;
  }

  /** Makes reads fill this buffer. Node calls it for a socket with the `onread` option. */
  useUserBuffer(buffer: Uint8Array): void {
    this.#userBuffer = buffer;
  }

  #fillUserBuffer(): void {
    while (this.#unread.length > 0 && this.#isReading && !this.isClosed) {
      const part = this.#unread.subarray(0, this.#userBuffer!.length);
      this.#userBuffer!.set(part);
      this.#unread = this.#unread.subarray(part.length);
      this.#deliver(part.length);
    }
  }

  #ended(error: NetError | null): void {
    this.#connection = null;
    this.#failure = error;
    this.#completeWrites(this.boot.errno(error?.code ?? "EPIPE"));
    if (error !== null && error.code !== "ECONNABORTED" && !this.#hasEnded) this.#deliver(this.boot.errno(error.code));
  }

  // ---- Writing ----

  writeBuffer(request: Request | null, bytes: Uint8Array): Written {
    return this.#write(request, new Uint8Array(bytes));
  }

  writev(request: Request | null, chunks: readonly unknown[], isAllBuffers: boolean): Written {
    const parts: Uint8Array[] = [];
    if (isAllBuffers) parts.push(...(chunks as readonly Uint8Array[]));
    else
      for (let i = 0; i < chunks.length; i += 2) {
        const chunk = chunks[i];
        parts.push(typeof chunk === "string" ? Buffer.from(chunk, chunks[i + 1] as BufferEncoding) : (chunk as Buffer));
      }
    return this.#write(request, new Uint8Array(Buffer.concat(parts)));
  }

  writeUtf8String(request: Request | null, text: string): Written {
    return this.#write(request, new Uint8Array(Buffer.from(text, "utf8")));
  }

  writeLatin1String(request: Request | null, text: string): Written {
    return this.#write(request, new Uint8Array(Buffer.from(text, "latin1")));
  }

  writeAsciiString(request: Request | null, text: string): Written {
    return this.writeLatin1String(request, text);
  }

  writeUcs2String(request: Request | null, text: string): Written {
    return this.#write(request, new Uint8Array(Buffer.from(text, "utf16le")));
  }

  /**
   * Writes to the connection, which takes ownership of `bytes`. If the send buffer is full, the write completes later.
   */
  #write(request: Request | null, bytes: Uint8Array): Written {
    const { values, bytesWritten, lastWriteWasAsync, lastWriteError } = this.#state;
    values[bytesWritten] = bytes.length;
    values[lastWriteWasAsync] = 0;
    this.bytesWritten += bytes.length;
    if (this.#connection === null)
      return this.boot.errno(this.#failure?.code === "ECONNRESET" && !this.#hasEnded ? "ECONNRESET" : "EPIPE");
    if (this.#connection.write(bytes)) return 0;
    values[lastWriteWasAsync] = 1;
    if (lastWriteError !== undefined) values[lastWriteError] = 0;
    const waiting = request ?? { oncomplete: () => {}, writeStatus: null };
    this.#writes.push(waiting);
    return request === null ? waiting : 0;
  }

  #completeWrites(status: number): void {
    const writes = this.#writes;
    this.#writes = [];
    for (const request of writes) request.oncomplete(status, this, undefined);
  }

  // ---- Closing ----

  shutdown(request: Request): number {
    if (this.#connection === null) return this.boot.errno("ENOTCONN");
    this.#connection.end();
    this.boot.soon(() => request.oncomplete(0));
    return 0;
  }

  reset(callback?: () => void): number {
    this.#connection?.reset();
    this.#connection = null;
    this.close(callback);
    return 0;
  }

  protected release(): void {
    this.#listener?.close();
    this.#cancelConnect?.();
    this.#connection?.close();
    this.#connection = null;
    if (this.#writes.length > 0) this.boot.soon(() => this.#completeWrites(this.boot.errno("ECANCELED")));
  }

  // ---- Addresses and options ----

  getsockname(out: NodeName): number {
    return fill(out, this.#local);
  }

  getpeername(out: NodeName): number {
    return this.#remote === null ? this.boot.errno("ENOTCONN") : fill(out, this.#remote);
  }

  /** Does nothing, because the simulated network never delays small writes (no Nagle's algorithm). */
  setNoDelay(): number {
    return 0;
  }

  /**
   * Configures keep-alive. Times are in seconds, with libuv's defaults. A delay that Linux rejects leaves the timing
   * unchanged.
   */
  setKeepAlive(isOn: boolean, delay: number, interval?: number, count?: number): number {
    if (isOn && delay > 0 && delay <= KEEP_IDLE_S_MAX)
      this.#probing = { idleUs: delay * 1e6, intervalUs: (interval || 1) * 1e6, probesMax: count || 10 };
    this.#isKeptAlive = isOn;
    this.#connection?.setKeepAlive(isOn ? this.#probing : null);
    return 0;
  }

  setTypeOfService(): number {
    return 0;
  }

  setSimultaneousAccepts(): number {
    return 0;
  }
}

function fill(out: NodeName, { address = "0.0.0.0", port = 0 }: NodeName): number {
  out.address = address;
  out.port = port;
  out.family = address.includes(":") ? "IPv6" : "IPv4";
  return 0;
}
