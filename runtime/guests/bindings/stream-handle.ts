/** The reading and writing of libuv's stream handles, over a `Connection`. TCP sockets and pipes both inherit it. */
import type { Connection, ConnectionHandlers, NetError } from "../../../sim/host.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import type { MachineProcess } from "../machines/process.ts";
import { Handle } from "./handle.ts";

/**
 * The request object that Node passes to an asynchronous binding call. The binding calls `oncomplete` with the result.
 */
export type Request = { oncomplete(...results: unknown[]): void; [name: string]: unknown };
/** Returns a guest's replacement for one of Node's native bindings, such as `tcp_wrap`, by name. */
export type Bindings = (name: string) => Internal;
/** A socket on its way to another process. The function opens it there, and returns the new handle. */
export type SentHandle = (bindings: Bindings, receiver: MachineProcess) => object;
/**
 * The result of a write: 0 or an error number. Node 26 passes no request object, and gets one back if the write must
 * wait.
 */
type Written = number | Request;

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

function streamStateOf(boot: Boot): StreamState {
  const realStream = boot.internals.internalBinding("stream_wrap");
  return {
    values: realStream["streamBaseState"],
    readBytesOrError: realStream["kReadBytesOrError"],
    arrayBufferOffset: realStream["kArrayBufferOffset"],
    bytesWritten: realStream["kBytesWritten"],
    lastWriteWasAsync: realStream["kLastWriteWasAsync"],
    lastWriteError: realStream["kLastWriteErr"],
  };
}

export class StreamHandle extends Handle {
  /** False, so that Node's native HTTP parser does not try to read directly from this handle. */
  readonly isStreamBase = false;
  bytesRead = 0;
  bytesWritten = 0;
  onread: ((buffer: ArrayBuffer | undefined) => Uint8Array | undefined) | undefined;
  protected connection: Connection | null = null;
  readonly #state: StreamState;
  #isReading = false;
  /** True once the peer has ended the stream. libuv then stops reading, so only a write can detect a reset. */
  #hasEnded = false;
  #userBuffer: Uint8Array | null = null;
  /** Received bytes not yet copied into the `onread` buffer, because the reader has paused. */
  #unread: Uint8Array = new Uint8Array(0);
  /** Writes that wait until the send buffer has room. */
  #writes: Request[] = [];
  #failure: NetError | null = null;

  constructor(boot: Boot) {
    super(boot);
    this.#state = streamStateOf(boot);
  }

  override get isConnected(): boolean {
    return this.connection !== null;
  }

  /** The bytes that wait in this process for room in the kernel. A simulated TCP connection accepts them all. */
  get writeQueueSize(): number {
    return 0;
  }

  protected get isActive(): boolean {
    return this.connection !== null && this.#isReading && !this.#hasEnded;
  }

  protected override get hasRequests(): boolean {
    return this.#writes.length > 0;
  }

  /** True if a write must fail at once, because the other end is known to be closed. */
  protected get isBroken(): boolean {
    return false;
  }

  /** Binds this handle to an established connection, and returns the handlers for that connection. */
  protected use(connection: Connection): ConnectionHandlers {
    this.connection = connection;
    if (!this.#isReading) connection.pause();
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
      onClose: (error) => this.fail(error),
    };
  }

  // ---- Reading ----

  readStart(): number {
    this.#isReading = true;
    if (this.#unread.length === 0) this.connection?.resume();
    else
      this.boot.soon(() => {
        this.#fillUserBuffer();
        if (this.#isReading && this.#unread.length === 0) this.connection?.resume();
      });
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    this.connection?.pause();
    return 0;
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

  /** Notes that the connection has closed, and reports its error to pending writes and to the reader. */
  protected fail(error: NetError | null): void {
    this.connection = null;
    this.#failure = error;
    this.#completeWrites(this.boot.errno(error?.code ?? "EPIPE"));
    if (error !== null && error.code !== "ECONNABORTED" && !this.#hasEnded) this.#deliver(this.boot.errno(error.code));
  }

  // ---- Writing ----

  writeBuffer(request: Request | null, bytes: Uint8Array, handle?: Internal): Written {
    return this.#write(request, new Uint8Array(bytes), handle);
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

  writeUtf8String(request: Request | null, text: string, handle?: Internal): Written {
    return this.#write(request, new Uint8Array(Buffer.from(text, "utf8")), handle);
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
  #write(request: Request | null, bytes: Uint8Array, handle?: Internal): Written {
    const { values, bytesWritten, lastWriteWasAsync, lastWriteError } = this.#state;
    values[bytesWritten] = bytes.length;
    values[lastWriteWasAsync] = 0;
    this.bytesWritten += bytes.length;
    if (this.connection === null)
      return this.boot.errno(this.#failure?.code === "ECONNRESET" && !this.#hasEnded ? "ECONNRESET" : "EPIPE");
    if (this.isBroken) return this.boot.errno("EPIPE");
    if (this.transmit(bytes, handle)) return 0;
    values[lastWriteWasAsync] = 1;
    if (lastWriteError !== undefined) values[lastWriteError] = 0;
    const waiting = request ?? { oncomplete: () => {}, writeStatus: null };
    this.#writes.push(waiting);
    return request === null ? waiting : 0;
  }

  /** Hands bytes to the open connection. Returns false if its send buffer is full. */
  protected transmit(bytes: Uint8Array, _handle?: Internal): boolean {
    return this.connection!.write(bytes);
  }

  #completeWrites(status: number): void {
    const writes = this.#writes;
    this.#writes = [];
    for (const request of writes) request.oncomplete(status, this, undefined);
  }

  // ---- Closing ----

  shutdown(request: Request): number {
    if (this.connection === null) return this.boot.errno("ENOTCONN");
    this.connection.end();
    this.boot.soon(() => request.oncomplete(0));
    return 0;
  }

  protected release(): void {
    this.connection?.close();
    this.connection = null;
    if (this.#writes.length > 0) this.boot.soon(() => this.#completeWrites(this.boot.errno("ECANCELED")));
  }
}
