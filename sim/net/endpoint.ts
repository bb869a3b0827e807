/**
 * One end of a connection, as the operating system of its host keeps it: a small TCP (RFC 9293) with handshake,
 * cumulative acknowledgements, retransmission with backoff, fast retransmission (RFC 5681), a receive window, half
 * close, reset and TIME-WAIT. No congestion window: the bandwidth and capacity of the link limit it.
 *
 * It outlives its process: after a kill it sends what was written, then its FIN. What the process is told is
 * process-side.ts.
 */
import { behavioursOn } from "../behaviours.ts";
import { avalanche, scale } from "../hash.ts";
import { type KeepAliveOptions, NetError } from "../host.ts";
import { type ActiveFault, type EventId, type EventKind, type Kernel, PURPOSE, type Schedule } from "../kernel.ts";
import { Commands } from "./commands.ts";
import { KeepAlive } from "./keep-alive.ts";
import type { Flow } from "./link.ts";
import type { Meter } from "./meter.ts";
import type { NetHost } from "./net-host.ts";
import type { ProcessSide } from "./process-side.ts";
import { ReceiveSide } from "./receive-side.ts";
import type { Segment, SegmentKind, StreamOptions } from "./segment.ts";
import { SendSide, type Unit } from "./send-side.ts";

export type EndpointState = "syn-sent" | "syn-received" | "open" | "time-wait" | "closed";

/** What an endpoint needs from those around it. */
export type EndpointContext = {
  readonly kernel: Kernel;
  readonly options: StreamOptions;
  /** In place of `options.sendBufferBytes`, for an endpoint that follows Linux. */
  readonly linuxSendBufferBytes: number;
  readonly meter?: Meter | null;
  transmit(endpoint: Endpoint, kind: SegmentKind, seq: number, bytes: Uint8Array | null, writes?: Unit["writes"]): void;
  /** The handshake is done. */
  opened(endpoint: Endpoint): void;
  /** There may be something to tell the process. */
  wake(endpoint: Endpoint): void;
  /** True while a process is being told something: then `flushNow` is called when it has returned. */
  cork(endpoint: Endpoint): boolean;
  /** The endpoint takes no more segments. */
  forget(endpoint: Endpoint): void;
  /** The process is about to write the second of these two commands. */
  offerCommand(endpoint: Endpoint, name: string): void;
};

export type EndpointStart = {
  readonly host: NetHost;
  readonly peer: NetHost;
  readonly flow: Flow;
  readonly localPort: number;
  readonly remotePort: number;
  /** Tells this connection from an older one between the same ports. */
  readonly connection: number;
  readonly tieKey: number;
  readonly state: "syn-sent" | "syn-received";
  /** How long the handshake may take. */
  readonly timeoutUs: number;
};

/** So many acknowledgements for the same place mean that the segment there was lost (RFC 5681). */
const DUPLICATE_ACKS = 3;
/** One segment in eight is cut short, so that readers never rely on the boundaries of writes. */
const CUT_MASK = 7;
/** Linux probes the closed window of a closed socket until the backoff reaches 120 s (`tcp_probe_timer`). */
const LINUX_ORPHAN_US = 240_000_000;
/** The size to which Linux lets a send buffer grow (tcp_wmem). */
const GROWN_BUFFER_BYTES = 4 << 20;

const FLUSH: EventKind = { name: "net.flush", sync: true, run: (endpoint: Endpoint) => endpoint.flushNow() };
const RETRY: EventKind = { name: "net.retry", sync: true, run: (endpoint: Endpoint) => endpoint.retry() };
const LINGER: EventKind = { name: "net.linger", sync: true, run: (endpoint: Endpoint) => endpoint.expire() };

export class Endpoint {
  readonly start: EndpointStart;
  readonly receiveSide: ReceiveSide;
  /** Null when the process has ended, or has not been told of the connection yet. */
  process: ProcessSide | null = null;
  /** Undefined while the connection lives; null after an orderly end. */
  closeError: NetError | null | undefined = undefined;
  /** The fault because of which data is acknowledged and never reaches the process. */
  silencedBy: ActiveFault | null = null;
  /** When the other end was forgotten. */
  aloneSinceUs: number | null = null;
  /** Its process is, or was, a guest. */
  followsLinux = false;

  readonly #context: EndpointContext;
  readonly #sendSide: SendSide = new SendSide();
  #state: EndpointState;
  #isOrphan = false;
  /** The connection has failed, but its process finds out only if it writes. */
  #unnoticed: NetError | null = null;
  #isFlushPending = false;
  /** What came is acknowledged when the process has been told, perhaps together with its answer. */
  #isAckDue = false;
  #mustDrain = false;
  #isFinFirst = false;
  #timer: EventId | null = null;
  #lingerTimer: EventId | null = null;
  #keepAlive: KeepAlive | null = null;
  #commands: Commands | null = null;
  #heardUs = 0;
  #backoff = 0;
  #duplicateAcks = 0;
  /** Until this is acknowledged, every acknowledgement that is not enough asks for the next lost segment (NewReno). */
  #recoverSeq = 0;
  /** The end of what was last sent again. */
  #resentSeq = 0;
  /** How many units the next round trip of a recovery sends again. */
  #resendCount = 1;
  /** Duplicate acknowledgements up to here may answer needless copies, and tell of no loss (RFC 6582, section 4). */
  #echoSeq = -1;
  /** When the oldest thing in flight was first sent, or something was last acknowledged. */
  #progressUs = 0;
  #windowTold = 0;

  constructor(context: EndpointContext, start: EndpointStart) {
    this.#context = context;
    this.start = start;
    this.#state = start.state;
    this.receiveSide = new ReceiveSide(context.options.receiveBufferBytes);
  }

  get state(): EndpointState {
    return this.#state;
  }

  /** The next sequence number that is expected; -1 before the peer's SYN. */
  get ack(): number {
    return this.receiveSide.expectedSeq === 0 ? -1 : this.receiveSide.expectedSeq;
  }

  get bufferedBytes(): number {
    return this.#sendSide.bufferedBytes;
  }

  get isRetransmitting(): boolean {
    return this.#backoff > 0 && this.#timer !== null;
  }

  get hasKeepAlive(): boolean {
    return this.#keepAlive !== null;
  }

  /** It behaves like a connection of the production host. Guests have their own layer above the system's socket. */
  get followsProduction(): boolean {
    return behavioursOn(this.#context.kernel).closesAsInProduction && !this.followsLinux;
  }

  get #isFull(): boolean {
    const { linuxSendBufferBytes, options } = this.#context;
    return this.#sendSide.bufferedBytes >= (this.followsLinux ? linuxSendBufferBytes : options.sendBufferBytes);
  }

  // ---- What the process asks for ----

  /** Sends the SYN: of a connect, or of the answer to one. */
  open(): void {
    this.#progressUs = this.#context.kernel.nowUs;
    this.#launch(this.#sendSide.syn(this.#progressUs));
  }

  /** Call it before `write`. Only the side that has connected sends commands. */
  offerCommand(bytes: Uint8Array): void {
    if (this.start.state !== "syn-sent" || this.#state !== "open" || bytes.length === 0) return;
    this.#commands ??= new Commands();
    const name = this.#commands.next(bytes, { nowUs: this.#context.kernel.nowUs, heardUs: this.#heardUs });
    if (name !== null) this.#context.offerCommand(this, name);
  }

  write(bytes: Uint8Array): boolean {
    if (this.#unnoticed !== null && this.closeError === undefined) {
      if (bytes.length > 0) this.#close(this.#unnoticed);
      return true;
    }
    if (this.#state !== "open" || this.#sendSide.isEnding) return false;
    if (bytes.length > 0) {
      this.#context.meter?.onWrite(this.start, bytes);
      // A Buffer's `slice` does not copy.
      this.#sendSide.queue(behavioursOn(this.#context.kernel).copiesBuffers ? new Uint8Array(bytes) : bytes.slice());
      this.#flush();
    }
    if (!this.#isFull) return true;
    this.#mustDrain = true;
    return false;
  }

  end(): void {
    if (this.#unnoticed !== null) this.#finish(false);
    if (this.#state !== "open" || this.#sendSide.isEnding) return;
    this.#sendSide.end();
    this.#flush();
  }

  /** RST: both directions are dropped at once. */
  reset(): void {
    const error = new NetError("ECONNABORTED", `connection to ${this.#peerName()} was reset by this side`);
    if (this.closeError !== undefined && this.followsProduction) {
      // The process may not have heard of the close yet.
      this.closeError = error;
      this.receiveSide.read();
    }
    if (this.closeError !== undefined) return;
    // Linux sends during the write, so what fits into the window is ahead of the reset.
    if (this.followsLinux || (this.followsProduction && this.#keepsLastWrites())) this.flushNow();
    this.#context.transmit(this, "rst", this.#sendSide.nextSeq, null);
    this.receiveSide.read();
    this.#close(error);
  }

  setKeepAlive(options: KeepAliveOptions | null): void {
    this.#keepAlive?.stop();
    this.#keepAlive = null;
    if (options === null || this.#state !== "open") return;
    this.#keepAlive = new KeepAlive(this.#context.kernel, options, {
      tieKey: this.start.tieKey,
      heardUs: this.#heardUs,
      isSending: () => this.#timer !== null,
      probe: () => this.#answer("probe"),
      giveUp: () => this.#fail("ETIMEDOUT", `had no answer to ${options.probesMax} keep-alive probes`),
    });
  }

  /** The process has taken what was ready: tells the peer when the window had become small. */
  afterRead(): void {
    const { receiveBufferBytes } = this.#context.options;
    if (this.#state === "open" && this.#windowTold < receiveBufferBytes / 2) this.#isAckDue = true;
  }

  /** The process reads again. */
  resumed(): void {
    this.#context.wake(this);
  }

  /** The process has been told something. */
  afterTelling(): void {
    if (this.#isAckDue && this.#state !== "closed") this.#answer("ack");
  }

  // ---- What the system does by itself ----

  /** The process has ended, and with it the data that the system's send buffer had not taken yet. */
  dropQueued(): void {
    if (!this.followsProduction || !this.#isFull) return;
    this.#sendSide.truncate(
      Math.max(this.#context.options.sendBufferBytes, this.#keepsLastWrites() ? GROWN_BUFFER_BYTES : 0),
    );
  }

  /** In production, timing decides how much of the last writes the system has taken. */
  #keepsLastWrites(): boolean {
    const { kernel } = this.#context;
    return kernel.chance(500_000, kernel.consumer("run"), this.start.connection, PURPOSE.netLastWrites);
  }

  /** The process was killed. Unread data means a reset, as in Linux; else what was written goes out, then a FIN. */
  orphan(): void {
    this.process = null;
    if (this.#unnoticed !== null) this.vanish();
    if (this.#state === "time-wait" || this.#state === "closed") return;
    if (this.#state === "syn-sent") {
      this.vanish();
      return;
    }
    if (this.#state === "syn-received" || this.receiveSide.readyBytes > 0) {
      this.reset();
      return;
    }
    this.#isOrphan = true;
    this.#sendSide.end();
    this.#flush();
    this.#lingerAsOrphan();
  }

  #lingerAsOrphan(): void {
    this.#linger(Math.max(2 * this.#context.options.userTimeoutUs, this.followsLinux ? LINUX_ORPHAN_US : 0));
  }

  /** Power loss: gone without a word. */
  vanish(): void {
    this.process = null;
    this.#close(null);
    this.#leave();
  }

  /** The peer opens a new connection between the same ports: it has forgotten this one. */
  supersede(): void {
    if (this.#state === "time-wait") this.#leave();
    else this.#fail("ECONNRESET", "was replaced by a new one after the peer had lost its memory");
  }

  receiveReset(): void {
    if (this.#state === "syn-sent") this.#fail("ECONNREFUSED", "was refused");
    else if (this.#state !== "time-wait") this.#fail("ECONNRESET", "was reset by the peer");
  }

  receive(segment: Segment): void {
    const { kind } = segment;
    this.#heardUs = this.#context.kernel.nowUs;
    this.#keepAlive?.heard();
    if (kind === "rst") {
      // After `end`, the production host may only close its socket. A reset then comes in reply to the next write.
      const isIdle = this.followsProduction && this.receiveSide.hasFin && this.#timer === null;
      if (!isIdle || !this.#keepsLastWrites()) this.receiveReset();
      return;
    }
    if (this.#unnoticed !== null) {
      this.#context.transmit(this, "rst", this.#sendSide.nextSeq, null);
      return;
    }
    if (this.#state === "time-wait") {
      if (kind !== "ack") this.#answer("ack");
      return;
    }
    if (kind === "syn" && this.#state === "syn-received" && this.ack >= 0) {
      this.#retransmit();
      return;
    }
    if (segment.ack >= 0) this.#takeAck(segment);
    if (kind === "data" && this.#isOrphan) {
      this.reset();
      return;
    }
    if (kind !== "ack") this.#takeUnit(segment);
    if (this.#state === "open" && this.#sendSide.isFinAcked && this.receiveSide.hasFin) this.#finish(this.#isFinFirst);
  }

  /** Sends what may be sent now. */
  flushNow(): void {
    this.#isFlushPending = false;
    if (this.#state !== "open") return;
    const { kernel, options } = this.#context;
    const wasIdle = this.#sendSide.oldest === undefined;
    for (;;) {
      const unit = this.#sendSide.next(options.segmentBytesMax, (length) => this.#cut(length), kernel.nowUs);
      if (unit === null) break;
      if (wasIdle) this.#progressUs = kernel.nowUs;
      this.#launch(unit);
    }
    this.#arm(false);
  }

  /** The retransmission timer has run out. */
  retry(): void {
    this.#timer = null;
    const { kernel, options } = this.#context;
    const limitUs = this.#state === "open" ? options.userTimeoutUs : this.start.timeoutUs;
    if (kernel.nowUs - this.#progressUs >= limitUs) {
      kernel.mark("net.stream-timeout");
      this.#fail("ETIMEDOUT", `had no answer for ${limitUs} us`);
      return;
    }
    this.#backoff++;
    // All that is in flight counts as lost (RFC 6582, section 4): otherwise each segment would wait for a timeout.
    this.#recoverSeq = this.#sendSide.nextSeq;
    if (this.#sendSide.oldest !== undefined) this.#retransmit();
    else if (this.#sendSide.isWindowClosed) this.#answer("probe");
    this.#arm(false);
  }

  /** TIME-WAIT is over, or nobody has answered what a killed process left behind. */
  expire(): void {
    if (this.#state === "time-wait") this.#leave();
    else this.vanish();
  }

  #takeAck(segment: Segment): void {
    const { kernel } = this.#context;
    const sendSide = this.#sendSide;
    const wasClosed = sendSide.isWindowClosed;
    const isNew = sendSide.acknowledge(segment.ack, segment.windowBytes, kernel.nowUs);
    if (kernel.isDeepChecking) sendSide.assertSound();
    if (isNew || wasClosed) this.#progressUs = kernel.nowUs;
    if (isNew) {
      this.#backoff = 0;
      this.#duplicateAcks = 0;
      if (this.#recoverSeq > sendSide.ackedSeq) this.#recover();
      if (this.#state === "syn-received") this.#opened();
      this.#arm(true);
      if (this.#isOrphan && this.followsLinux) this.#lingerAsOrphan();
      if (this.#mustDrain && !this.#isFull) {
        this.#mustDrain = false;
        if (this.process !== null) this.process.isDrainDue = true;
        this.#context.wake(this);
      }
    } else if (segment.kind === "ack" && segment.ack === sendSide.ackedSeq && sendSide.oldest !== undefined) {
      if (segment.ack > this.#echoSeq) this.#duplicateAcks++;
      if (this.#duplicateAcks === DUPLICATE_ACKS && this.#recoverSeq <= sendSide.ackedSeq) {
        kernel.mark("net.fast-retransmit");
        this.#recoverSeq = sendSide.nextSeq;
        this.#retransmit();
      }
    }
    this.flushNow();
  }

  #takeUnit(segment: Segment): void {
    const { kind, bytes } = segment;
    const isSynAck = kind === "syn" && this.#state === "syn-sent" && this.#sendSide.oldest === undefined;
    if (kind !== "probe") {
      const hadFin = this.receiveSide.hasFin;
      const isNew = this.receiveSide.accept(segment.seq, bytes?.length ?? 1, bytes, kind === "fin");
      if (this.silencedBy !== null && this.receiveSide.read().length > 0) this.#context.kernel.effect(this.silencedBy);
      if (!hadFin && this.receiveSide.hasFin) this.#isFinFirst = this.#sendSide.isFinSent;
      if (isSynAck) this.#opened();
      else if (isNew) this.#context.wake(this);
      if (isNew && kind === "data" && this.#willTellNow()) {
        this.#isAckDue = true;
        return;
      }
    }
    this.#answer("ack");
  }

  #willTellNow(): boolean {
    return this.process?.isScheduled === true && !this.process.incarnation.isPaused;
  }

  #opened(): void {
    this.#state = "open";
    this.#context.opened(this);
  }

  /** Both directions have ended. `isFirst`: this side ended first, and the peer is still there. */
  #finish(isFirst: boolean): void {
    this.#close(null);
    if (isFirst) {
      // The peer may not know yet that we have its FIN: stay and repeat the acknowledgement.
      this.#state = "time-wait";
      this.#linger(this.#context.options.userTimeoutUs);
    } else {
      this.#leave();
    }
    this.#context.wake(this);
  }

  #fail(code: "ETIMEDOUT" | "ECONNRESET" | "ECONNREFUSED", what: string): void {
    // Node stops reading at the peer's FIN, so that only a write can fail afterwards, and Linux then reports EPIPE.
    const isAfterEnd = this.followsProduction && this.receiveSide.hasFin && this.process !== null;
    const error = new NetError(
      isAfterEnd && code === "ECONNRESET" ? "EPIPE" : code,
      `connection to ${this.#peerName()} ${what}`,
    );
    if (!isAfterEnd || this.#isFull) this.#close(error);
    else if (this.#sendSide.isEnding) this.#finish(false);
    else {
      this.#unnoticed ??= error;
      this.#halt();
    }
  }

  #close(error: NetError | null): void {
    if (this.closeError !== undefined) return;
    this.closeError = error;
    this.#halt();
    if (error === null) return;
    this.#leave();
    this.#context.wake(this);
  }

  #halt(): void {
    this.#state = "closed";
    if (this.#timer !== null) this.#context.kernel.cancel(this.#timer);
    this.#timer = null;
    this.setKeepAlive(null);
  }

  /** Out of the tables: the connection takes no more segments. */
  #leave(): void {
    this.#state = "closed";
    if (this.#lingerTimer !== null) this.#context.kernel.cancel(this.#lingerTimer);
    this.#lingerTimer = null;
    this.#context.forget(this);
  }

  /** An event of the connection itself: it outlives the process. */
  #own(kind: EventKind): Schedule {
    return { owner: null, kind, a: this, isSync: true, tieKey: this.start.tieKey };
  }

  #linger(forUs: number): void {
    const { kernel } = this.#context;
    if (this.#lingerTimer !== null) kernel.cancel(this.#lingerTimer);
    this.#lingerTimer = kernel.at(kernel.nowUs + forUs, this.#own(LINGER));
  }

  /** When the process has returned, or later in this instant: so that small writes of one event share a segment. */
  #flush(): void {
    if (this.#isFlushPending) return;
    this.#isFlushPending = true;
    if (this.#context.cork(this)) return;
    const { kernel } = this.#context;
    kernel.at(kernel.nowUs, this.#own(FLUSH));
  }

  #launch(unit: Unit): void {
    this.#send(unit);
    this.#arm(false);
  }

  /** Begins a recovery, with the oldest unit alone. */
  #retransmit(): void {
    this.#resentSeq = 0;
    this.#resendCount = 1;
    this.#recover();
  }

  /** Slow start (RFC 5681, section 3.1): once all that was sent again is acknowledged, twice as much follows. */
  #recover(): void {
    if (this.#sendSide.ackedSeq < this.#resentSeq) return;
    for (const unit of this.#sendSide.oldestUnits(this.#resendCount)) {
      if (this.#resendCount > 1 && unit.seq >= this.#recoverSeq) break;
      unit.isRetransmitted = true;
      this.#resentSeq = unit.seq + unit.length;
      this.#context.kernel.mark("net.retransmit");
      this.#send(unit);
    }
    if (this.#resendCount > 1) this.#echoSeq = this.#sendSide.nextSeq;
    this.#resendCount *= 2;
  }

  #send(unit: Unit): void {
    this.#noteAcked();
    this.#context.transmit(this, unit.kind, unit.seq, unit.bytes, unit.writes);
  }

  #answer(kind: "ack" | "probe"): void {
    this.#noteAcked();
    this.#context.transmit(this, kind, this.#sendSide.nextSeq, null);
  }

  /** Every segment acknowledges what has come and tells the window. */
  #noteAcked(): void {
    this.#isAckDue = false;
    this.#windowTold = this.receiveSide.windowBytes;
  }

  /** Keeps the retransmission timer running exactly while something waits for an answer. */
  #arm(isRestart: boolean): void {
    const { kernel, options } = this.#context;
    const isNeeded = this.#sendSide.oldest !== undefined || this.#sendSide.isWindowClosed;
    if (!isNeeded || this.#state === "closed" || this.#state === "time-wait") {
      if (this.#timer !== null) kernel.cancel(this.#timer);
      this.#timer = null;
      return;
    }
    if (this.#timer !== null && !isRestart) return;
    let waitUs = Math.max(options.retryUsMin, this.#sendSide.patienceUs);
    for (let i = 0; i < this.#backoff && waitUs < options.retryUsMax; i++) waitUs *= 2;
    const limitUs = this.#state === "open" ? options.userTimeoutUs : this.start.timeoutUs;
    const giveUpUs = Math.max(kernel.nowUs, this.#progressUs + limitUs);
    const dueUs = Math.min(kernel.nowUs + Math.min(waitUs, options.retryUsMax), giveUpUs);
    if (this.#timer !== null) this.#timer = kernel.move(this.#timer, dueUs);
    else this.#timer = kernel.at(dueUs, this.#own(RETRY));
  }

  #cut(length: number): number {
    const { flow } = this.start;
    const outcome = this.#context.kernel.outcome(flow.consumer, flow.nextOrdinal, PURPOSE.netSegment);
    return (outcome & CUT_MASK) === 0 ? 1 + scale(avalanche(outcome), length) : length;
  }

  #peerName(): string {
    return `${this.start.peer.name}:${this.start.remotePort}`;
  }
}
