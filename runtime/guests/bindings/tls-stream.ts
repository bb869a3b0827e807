/**
 * The stream part of a simulated TLS handle. It queues writes during the handshake, and afterwards passes data through.
 */
import type { Boot } from "../boot.ts";
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";
import type { Request } from "./stream-handle.ts";
import { decode, encode, type Message } from "./tls-handshake.ts";

const WRITES: readonly string[] =
  "writeBuffer writev writeUtf8String writeLatin1String writeAsciiString writeUcs2String".split(" ");

export abstract class TlsStream {
  /** False, so that Node's native HTTP parser does not try to read directly from this handle. */
  readonly isStreamBase = false;
  readonly writeQueueSize = 0;
  readonly fd = -1;
  onread: ((buffer: ArrayBuffer | undefined) => Uint8Array | undefined) | undefined;
  protected readonly boot: Boot;
  /** The underlying handle: a TCP handle, or the TLS handle of an outer connection. */
  readonly #parent: Internal;
  readonly #stream: Internal;
  #input: Buffer = Buffer.alloc(0);
  /** Handshake messages queued until the plain socket's earlier writes finish. Null if no such write is pending. */
  #held: Buffer[] | null;
  /** Writes and shutdowns queued until the handshake completes. Null after the handshake. */
  #waiting: { readonly request: Request; readonly call: () => number | Request; readonly isWrite: boolean }[] | null =
    [];
  #userBuffer: Uint8Array | null = null;
  #isDestroyed = false;
  /**
   * The underlying handle's byte counts at the end of the handshake. They are subtracted to count only application
   * data.
   */
  #before = { bytesRead: 0, bytesWritten: 0 };

  static {
    for (const name of WRITES)
      (TlsStream.prototype as Internal)[name] = function (this: TlsStream, ...args: [Request | null, ...unknown[]]) {
        return this.#write(name, ...args);
      };
  }

  constructor(boot: Boot, parent: Internal, hasActiveWrite: boolean) {
    this.boot = boot;
    this.#parent = parent;
    this.#stream = boot.internals.internalBinding("stream_wrap");
    this.#held = hasActiveWrite ? [] : null;
    if (this.#isSocket) parent["onread"] = (buffer: ArrayBuffer | undefined) => this.#read(buffer);
  }

  protected abstract onMessage(message: Message | "not-tls"): void;

  /**
   * True if the underlying handle is a simulated socket. Other streams are refused only on first use, because the
   * package http2-wrapper (used by got) wraps one in TLS at load time and never uses it.
   */
  get #isSocket(): boolean {
    return "receive" in this.#parent;
  }

  #requireSocket(): void {
    if (!this.#isSocket) throw new GuestError("TLS over a stream that is not a socket", "pass the net.Socket itself.");
  }

  get bytesRead(): number {
    return this.#waiting === null ? this.#parent["bytesRead"] - this.#before.bytesRead : 0;
  }

  get bytesWritten(): number {
    return this.#waiting === null ? this.#parent["bytesWritten"] - this.#before.bytesWritten : 0;
  }

  hasRef(): boolean {
    return this.#parent["hasRef"]();
  }

  getAsyncId(): number {
    return 0;
  }

  getProviderType(): number {
    return 0;
  }

  // ---- Reading ----

  readStart(): number {
    return this.#isSocket ? this.#parent["readStart"]() : 0;
  }

  readStop(): number {
    return this.#isSocket ? this.#parent["readStop"]() : 0;
  }

  useUserBuffer(buffer: Uint8Array): void {
    this.#userBuffer = buffer;
    if (this.#waiting === null) this.#parent["useUserBuffer"](buffer);
  }

  #read(buffer: ArrayBuffer | undefined): Uint8Array | undefined {
    if (this.#waiting === null || buffer === undefined) return this.onread?.(buffer);
    this.receive(new Uint8Array(buffer));
    return undefined;
  }

  /** Processes bytes read from the underlying handle: handshake messages first, then application data. */
  receive(bytes: Uint8Array): void {
    this.#requireSocket();
    this.#input = Buffer.concat([this.#input, bytes]);
    while (this.#input.length > 0 && !this.#isDestroyed) {
      const input = this.#input;
      const decoded = this.#waiting === null ? "data" : decode(input);
      if (decoded === "incomplete") return;
      this.#input = typeof decoded === "string" ? Buffer.alloc(0) : decoded.rest;
      if (decoded === "data") this.#parent["receive"](input);
      else this.onMessage(decoded === "not-tls" ? decoded : decoded.message);
    }
  }

  // ---- Writing ----

  protected send(message: Message): void {
    this.#requireSocket();
    if (this.#held === null) this.#sendNow(encode(message));
    else this.#held.push(encode(message));
  }

  /**
   * Writes handshake bytes and ignores the result. A failure surfaces when the connection ends, or in the next write.
   */
  #sendNow(bytes: Buffer): void {
    this.#parent["writeBuffer"]({ oncomplete: () => {} }, bytes);
  }

  writesIssuedByPrevListenerDone(): void {
    for (const bytes of this.#held ?? []) this.#sendNow(bytes);
    this.#held = null;
  }

  #write(name: string, given: Request | null, ...args: unknown[]): number | Request {
    if (this.#waiting === null) return this.#parent[name](given, ...args);
    const request = given ?? { oncomplete: () => {}, writeStatus: null };
    this.#waiting.push({ request, call: () => this.#parent[name](request, ...args), isWrite: true });
    const { streamBaseState: state, kBytesWritten, kLastWriteWasAsync, kLastWriteErr } = this.#stream;
    state[kBytesWritten] = 0;
    state[kLastWriteWasAsync] = 1;
    if (kLastWriteErr !== undefined) state[kLastWriteErr] = 0;
    return given === null ? request : 0;
  }

  shutdown(request: Request): number {
    if (this.#waiting === null) return this.#parent["shutdown"](request);
    this.#waiting.push({ request, call: () => this.#parent["shutdown"](request), isWrite: false });
    return 0;
  }

  /**
   * Completes the handshake and performs the queued writes. `announce` is called first, because it may still reject the
   * peer.
   */
  protected establish(announce: () => void): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = null;
    const { bytesRead, bytesWritten } = this.#parent;
    this.#before = { bytesRead: bytesRead - this.#input.length, bytesWritten };
    if (this.#userBuffer !== null) this.useUserBuffer(this.#userBuffer);
    announce();
    const { streamBaseState: state, kLastWriteWasAsync } = this.#stream;
    for (const { request, call, isWrite } of waiting) {
      const status = this.#isDestroyed ? this.boot.errno("ECANCELED") : call();
      if (status !== 0 || (isWrite && state[kLastWriteWasAsync] === 0))
        this.boot.soon(() => request.oncomplete(status));
    }
  }

  destroySSL(): void {
    this.#isDestroyed = true;
    for (const { request } of this.#waiting?.splice(0) ?? []) request.oncomplete(this.boot.errno("ECANCELED"));
  }
}
