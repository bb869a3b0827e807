/** A two-way byte stream between processes of one machine, like a socket pair. Unix sockets and pipes are built on it. */
import { type Address, type Connection, type ConnectionHandlers, NetError } from "../../../sim/host.ts";
import { currentProcess, type MachineProcess } from "./process.ts";

/**
 * The range from which each stream draws the size of its kernel buffer, which holds the unread bytes of one direction.
 * The bounds are Linux's defaults for a pipe and for a Unix socket.
 */
const BUFFER_BYTES = { min: 64 * 1024, max: 208 * 1024 };
/**
 * The number of unread writes that fill a Unix socket, which is what Node's pipes are. Linux charges each at least 768
 * of the socket's 212,992 bytes.
 */
const UNREAD_WRITES_MAX = 278;
/** The size of the buffer with which Node reads. A longer message arrives in parts. */
const READ_BYTES = 64 * 1024;

export type LocalHandlers = ConnectionHandlers & {
  /** Called with the object that was written together with the next bytes, just before `onData`. */
  onAttachment?(attachment: object): void;
};

type Data = { readonly bytes: Uint8Array; readonly attachment: object | undefined };

/**
 * An input that one end of the stream has received but not yet delivered to its reader: some bytes, or the end of the
 * stream.
 */
type Input = Data | "end" | "reset";

/** The part of a write that does not fit into the stream's kernel buffer yet, and waits in the writing process. */
type Pending = {
  bytes: Uint8Array;
  attachment: object | undefined;
  readonly writer: MachineProcess;
  readonly onDone: (isSent: boolean) => void;
};

/** Returns the two ends of a new stream, one for each of the given owners. */
export function localStream(one: MachineProcess, other: MachineProcess): [LocalEnd, LocalEnd] {
  const first = new LocalEnd(one, null);
  return [first, new LocalEnd(other, first)];
}

export class LocalEnd implements Connection {
  readonly local: Address;
  readonly remote: Address;
  /** True once the other end has closed, so that a write would fail with EPIPE. */
  isBroken = false;
  /** The number of bytes that were written to this end, and wait for room in the kernel buffer. */
  waitingBytes = 0;
  /** The process that reads from this end. */
  #owner: MachineProcess;
  /** The processes that have this end open. There are several once a child has inherited it. */
  readonly #holders: Set<MachineProcess> = new Set();
  #peer: LocalEnd;
  #handlers: LocalHandlers | null = null;
  #input: Input[] = [];
  /** The bytes that this end has written and the other end has not read. */
  #unreadBytes = 0;
  #unreadWrites = 0;
  readonly #bufferBytes: number;
  #backlog: Pending[] = [];
  #isWaitingForRoom = false;
  #isPaused = false;
  #hasEnded = false;
  #hasSentEnd = false;
  #isClosed = false;
  #isScheduled = false;
  /** True if the last read has filled its buffer. libuv then reads on before it handles other events, such as an exit. */
  #isReadingOn = false;

  constructor(owner: MachineProcess, peer: LocalEnd | null) {
    this.local = { host: owner.host.name, port: 0 };
    this.remote = this.local;
    this.#owner = owner;
    this.#peer = peer ?? this;
    this.#bufferBytes = peer ? peer.#bufferBytes : owner.machine.random.between(BUFFER_BYTES.min, BUFFER_BYTES.max);
    if (peer !== null) peer.#peer = this;
    this.shareWith(owner);
  }

  /** The process that reads from the other end. */
  get receiver(): MachineProcess {
    return this.#peer.#owner;
  }

  /** Opens this end in a further process. The end closes when every such process has released it or ended. */
  shareWith(process: MachineProcess): void {
    this.#holders.add(process);
    process.ends.add(this);
    if (process.hasEnded) this.release(process);
  }

  /** Closes this end for one process. */
  release(process: MachineProcess): void {
    if (!this.#holders.delete(process)) return;
    process.ends.delete(this);
    this.#keepWaiting(({ writer }) => writer !== process);
    const [next = process] = this.#holders;
    if (this.#owner === process) this.#moveTo(next);
    if (this.#holders.size === 0) this.close();
  }

  /**
   * Sets the handlers that receive this end's input. They run in events of the process `owner`. Input is buffered until
   * this call.
   */
  attach(handlers: LocalHandlers, owner: MachineProcess = this.#owner): void {
    if (owner !== this.#owner) this.#moveTo(owner);
    this.#handlers = handlers;
    this.#wakeSelf();
  }

  /** Sends bytes, and with them an optional object such as a handle. Returns false if the writer should wait. */
  write(bytes: Uint8Array, attachment?: object): boolean {
    if (this.#hasEnded) return false;
    this.#isWaitingForRoom = !this.offer(bytes, () => this.#wake(), attachment) || this.#isWaitingForRoom;
    return !this.#isWaitingForRoom;
  }

  /**
   * Writes as many bytes as fit into the kernel buffer, and returns true if all of them fit. Otherwise the rest waits
   * in the writing process, and is lost if that process ends or closes the stream. `onDone` is then called in an event
   * of that process, when the rest has been sent or the other end has closed.
   */
  offer(bytes: Uint8Array, onDone: (isSent: boolean) => void, attachment?: object): boolean {
    if (bytes.length === 0 || this.isBroken) return true;
    const writer = this.#writer;
    const pending = { bytes, attachment, writer, onDone };
    if (!this.#hasBacklog(writer) && this.#sendPart(pending)) return true;
    this.#backlog.push(pending);
    this.waitingBytes += pending.bytes.length;
    return false;
  }

  /** Simulates a blocking write: sends all bytes at once, even if they exceed the size of the kernel buffer. */
  writeBlocking(bytes: Uint8Array): void {
    this.#unreadBytes += bytes.length;
    if (bytes.length > 0) this.#send({ bytes, attachment: undefined });
  }

  end(): void {
    if (!this.#hasEnded && this.#backlog.length === 0) this.#sendEnd("end");
    this.#hasEnded = true;
  }

  /** Closes this end. As on Linux, the other end's read fails with ECONNRESET if this end leaves bytes unread. */
  close(): void {
    if (this.#isClosed) return;
    this.#keepWaiting(() => false);
    this.#sendEnd(this.#input.some((each) => typeof each === "object") ? "reset" : "end");
    this.#hasEnded = true;
    this.#isClosed = true;
    this.#handlers = null;
    this.#input = [];
    this.#owner.ends.delete(this);
    this.#owner.output(() => {
      this.#peer.isBroken = true;
      this.#peer.#wakeWriters();
      this.#peer.#wake();
    });
  }

  reset(): void {
    this.close();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#wakeSelf();
  }

  /** Does nothing, because the other end of a local stream cannot vanish unnoticed. */
  setKeepAlive(): void {}

  #moveTo(owner: MachineProcess): void {
    this.#owner = owner;
    this.#handlers = null;
    this.#isScheduled = false;
  }

  get #writer(): MachineProcess {
    const running = currentProcess();
    return running !== undefined && this.#holders.has(running) ? running : this.#owner;
  }

  #keepWaiting(isKept: (pending: Pending) => boolean): void {
    this.#backlog = this.#backlog.filter(isKept);
    this.waitingBytes = this.#backlog.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  #hasBacklog(process: MachineProcess): boolean {
    return this.#backlog.some(({ writer }) => writer === process);
  }

  /** Moves as much of a write into the buffer as fits. Returns true if nothing is left. */
  #sendPart(pending: Pending): boolean {
    const { bytes, attachment } = pending;
    const part = bytes.subarray(0, Math.max(0, this.#bufferBytes - this.#unreadBytes));
    if (part.length === 0) return false;
    if (this.#unreadWrites >= UNREAD_WRITES_MAX && pending.writer.machine.hasSlowReaders) return false;
    this.#unreadBytes += part.length;
    this.#send({ bytes: part, attachment });
    Object.assign(pending, { bytes: bytes.subarray(part.length), attachment: undefined });
    return part.length === bytes.length;
  }

  /** Resumes the writes that wait for space in the buffer. A paused or busy process resumes only when it runs again. */
  #wakeWriters(): void {
    for (const process of new Set(this.#backlog.map(({ writer }) => writer)))
      process.receive(() => {
        const done: Pending[] = [];
        for (const pending of this.#backlog.filter(({ writer }) => writer === process)) {
          if (!this.isBroken && !this.#sendPart(pending)) break;
          done.push(pending);
        }
        const finished = new Set(done);
        this.#keepWaiting((pending) => !finished.has(pending));
        if (this.#hasEnded && this.#backlog.length === 0) this.#sendEnd("end");
        for (const { onDone } of done) onDone(!this.isBroken);
      });
  }

  #sendEnd(input: "end" | "reset"): void {
    if (!this.#hasSentEnd) this.#send(input);
    this.#hasSentEnd = true;
  }

  #send(input: Input): void {
    const peer = this.#peer;
    if (typeof input === "object") this.#unreadWrites++;
    this.#writer.output(() => {
      if (!peer.#isClosed) peer.#input.push(input);
      peer.#wake();
    });
  }

  #wakeSelf(): void {
    if (this.#hasWork) this.#wake();
  }

  get #hasWork(): boolean {
    const mayWrite = this.#isWaitingForRoom && (this.isBroken || !this.#hasBacklog(this.#owner));
    return this.#handlers !== null && (mayWrite || (!this.#isPaused && this.#input.length > 0));
  }

  #wake(): void {
    if (this.#isScheduled || !this.#hasWork) return;
    const owner = this.#owner;
    this.#isScheduled = true;
    const hear = (): void => {
      if (this.#owner !== owner) return;
      this.#isScheduled = false;
      try {
        if (this.#hasWork) this.#deliver(this.#handlers!);
      } finally {
        this.#wake();
      }
    };
    owner.receive(hear, { isFirst: this.#isReadingOn });
  }

  /** Delivers the next input to the reading process, or else tells that process that it may write again. */
  #deliver(handlers: LocalHandlers): void {
    const [first] = this.#input;
    if (this.#isPaused || first === undefined) {
      this.#isWaitingForRoom = false;
      // A close without an error makes the waiting writes fail with EPIPE.
      return void (this.isBroken ? handlers.onClose?.(null) : handlers.onDrain?.());
    }
    this.#input.shift();
    if (first === "end") return void handlers.onEnd?.();
    if (first === "reset") return void handlers.onClose?.(new NetError("ECONNRESET", "the other end has closed"));
    const bytes = this.#read(first);
    this.#isReadingOn = bytes.length === READ_BYTES;
    this.#peer.#unreadBytes -= bytes.length;
    this.#peer.#wakeWriters();
    if (first.attachment !== undefined) handlers.onAttachment?.(first.attachment);
    void handlers.onData(bytes);
  }

  /** Returns the bytes of one read, from `first` on. As on Linux, it ends at a full buffer or before an attachment. */
  #read(first: Data): Uint8Array {
    const parts: Uint8Array[] = [];
    let room = READ_BYTES;
    for (let { bytes } = first; ; ) {
      parts.push(bytes.subarray(0, room));
      if (bytes.length > room) this.#input.unshift({ bytes: bytes.subarray(room), attachment: undefined });
      else this.#peer.#unreadWrites--;
      room -= bytes.length;
      const [next] = this.#input;
      if (room <= 0 || typeof next !== "object" || next.attachment !== undefined) return Buffer.concat(parts);
      this.#input.shift();
      ({ bytes } = next);
    }
  }
}
