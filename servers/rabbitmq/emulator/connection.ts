/** One client's AMQP connection: the handshake, frame handling, heartbeats and closing. */
import type { ConnectionHandlers, Connection as Socket, Timer } from "../../../sim/host.ts";
import { fieldIn, type Table, textField } from "../fields.ts";
import {
  contentFrames,
  encodeFrame,
  FRAME,
  FRAME_BYTES_MAX,
  type Frame,
  frameAt,
  methodFrame,
  PROTOCOL_HEADER,
} from "../frames.ts";
import { type Arguments, type Content, decodeMethod, type Method, type MethodName } from "../methods.ts";
import type { Broker } from "./broker.ts";
import { Channel } from "./channel.ts";
import { AmqpError, unsupported } from "./errors.ts";
import type { Vhost } from "./vhost.ts";

/** The state of an AMQP connection. During the handshake, it names what the client must send next. */
type State =
  | "header"
  | "connection.start-ok"
  | "connection.tune-ok"
  | "connection.open"
  | "open"
  | "closing"
  | "closed";

const CHANNELS_MAX = 2047;
const FRAME_BYTES_MIN = 4096;
const HANDSHAKE_US = 10_000_000;
/** How long the broker waits for `connection.close-ok`. */
const CLOSING_US = 30_000_000;
/**
 * The amount of unsent output above which the broker stops reading from a connection. Deliveries stop earlier, as soon
 * as the socket's buffer is full.
 */
const BACKLOG_BYTES_MAX = 1 << 20;

/** Matches the methods that can increase the broker's memory use. */
const GROWING = /\.(?:open|declare|bind|consume)$/;

const CAPABILITIES = "publisher_confirms basic.nack consumer_cancel_notify per_consumer_qos direct_reply_to";
const SERVER: Table = [
  ["capabilities", { type: "F", value: CAPABILITIES.split(" ").map((name) => [name, { type: "t", value: "\x01" }]) }],
  ["product", textField("RabbitMQ")],
  ["version", textField("4.2.5")],
  ["platform", textField("Seedbed")],
];

export class Connection {
  user = "";
  acceptsCancel = false;
  readonly #broker: Broker;
  readonly #socket: Socket;
  readonly channels: Map<number, Channel> = new Map();
  #vhost: Vhost | null = null;
  #state: State = "header";
  #limits = { channelMax: CHANNELS_MAX, frameMax: FRAME_BYTES_MAX };
  #input: Buffer = Buffer.alloc(0);
  #output = "";
  /** The number of bytes written since the socket reported a full buffer. */
  #backlogBytes = 0;
  /** True while the connection waits for a declaration to become durable. Its input and output are paused meanwhile. */
  #isWaiting = false;
  #hasEnded = false;
  #hasReceived = false;
  #hasSent = false;
  /** The timer of the next heartbeat check, or of the deadline for the handshake or the close. */
  #timer: Timer;

  constructor(broker: Broker, socket: Socket) {
    this.#broker = broker;
    this.#socket = socket;
    this.#timer = broker.after(HANDSHAKE_US, () => this.#drop("its handshake has timed out"));
  }

  get isOpen(): boolean {
    return this.#state === "open";
  }

  get client(): string {
    return this.#socket.remote.host;
  }

  get isFull(): boolean {
    return this.#backlogBytes > 0 || this.#output.length > BACKLOG_BYTES_MAX;
  }

  handlers(): ConnectionHandlers {
    const then = (change: () => void): void => {
      change();
      this.read();
      this.#broker.settle();
    };
    return {
      onData: (bytes) =>
        then(() => {
          this.#input = Buffer.concat([this.#input, bytes]);
          this.#hasReceived = true;
        }),
      onDrain: () => {
        this.#backlogBytes = 0;
        this.#resume();
      },
      onEnd: () => then(() => void (this.#hasEnded = true)),
      onClose: () => then(() => this.#drop()),
    };
  }

  /** Handles the frames that have arrived. */
  read(): void {
    const isHeld = (): boolean =>
      this.#isWaiting || !this.#broker.isLoaded || this.#backlogBytes + this.#output.length > BACKLOG_BYTES_MAX;
    while (this.#state !== "closed" && !isHeld() && this.#step()) this.#broker.runQueues();
    if (isHeld()) this.#socket.pause();
    else if (this.#hasEnded) this.#drop();
    else this.#socket.resume();
  }

  send(channel: number, name: MethodName, values: Arguments = {}, content?: Content): void {
    this.#output += methodFrame(channel, name, values);
    if (content !== undefined) this.#output += contentFrames(channel, content, this.#limits.frameMax);
    if (this.#output.length > BACKLOG_BYTES_MAX) this.flush();
  }

  /** Writes the frames that `send` has buffered to the socket. */
  flush(): void {
    if (this.#isWaiting || this.#output === "") return;
    if (!this.#socket.write(Buffer.from(this.#output, "latin1"))) this.#backlogBytes += this.#output.length;
    this.#output = "";
    this.#hasSent = true;
  }

  awaitStorage(): void {
    const durable = this.#broker.storage.sync();
    this.#isWaiting = durable !== null;
    void durable?.then(() => {
      this.#isWaiting = false;
      this.#resume();
    });
  }

  fail(error: AmqpError, cause?: MethodName): void {
    if (this.#state === "closing") return;
    this.#broker.logError(`closes the connection of ${this.client}`, error);
    this.#release();
    this.#state = "closing";
    this.send(0, "connection.close", error.fieldsFor(cause));
    this.#timer = this.#broker.after(CLOSING_US, () => this.#drop());
  }

  /** Resumes output, deliveries and input after the socket has drained or a sync has completed. */
  #resume(): void {
    this.flush();
    for (const channel of this.channels.values()) channel.deliveries.wake();
    this.read();
    this.#broker.settle();
  }

  /** Handles the next frame of the input. Returns false if there is no complete frame. */
  #step(): boolean {
    if (this.#state === "header") return this.#greet();
    let method: Method | undefined;
    try {
      const frame = frameAt(this.#input, this.#limits.frameMax);
      if (frame === undefined) return false;
      this.#input = this.#input.subarray(frame.length);
      method = frame.type === FRAME.method ? decodeMethod(frame.payload) : undefined;
      if (GROWING.test(method?.name ?? "")) this.#broker.storage.requireRoom(frame.length, "declaration");
      this.#receive(frame, method);
    } catch (error) {
      if (error instanceof AmqpError) this.fail(error, method?.name);
      else if (error instanceof RangeError) {
        // Nothing after a malformed frame can be trusted, not even the client's `close-ok`.
        this.fail(new AmqpError("FRAME_ERROR", error.message));
        this.#drop();
      } else throw error;
    }
    return true;
  }

  #greet(): boolean {
    const { length } = PROTOCOL_HEADER;
    if (this.#input.length < length) return false;
    if (this.#input.toString("latin1", 0, length) !== PROTOCOL_HEADER) {
      this.#broker.logError("refuses a client", unsupported("protocols other than AMQP 0-9-1"));
      this.#output = PROTOCOL_HEADER;
      this.#drop();
      return false;
    }
    this.#input = this.#input.subarray(length);
    this.send(0, "connection.start", { minor: 9, peer: SERVER, mechanisms: "PLAIN", locales: "en_US" });
    this.#state = "connection.start-ok";
    return true;
  }

  #receive(frame: Frame, method: Method | undefined): void {
    const name = method?.name;
    if (frame.type === FRAME.heartbeat) {
      if (frame.channel !== 0) throw new AmqpError("UNEXPECTED_FRAME", "a heartbeat is not on channel 0");
    } else if (frame.channel === 0 && name === "connection.close") {
      this.send(0, "connection.close-ok");
      this.#drop();
    } else if (this.#state === "closing") {
      if (name === "connection.close-ok") this.#drop();
    } else if (frame.channel === 0 && name === this.#state) this.#handleHandshake(method!);
    else if (frame.channel > 0 && this.isOpen) this.#toChannel(frame, method);
    else if (name === "connection.update-secret") throw unsupported(name);
    else if (method === undefined) throw new AmqpError("UNEXPECTED_FRAME", "content is not on an open channel");
    else
      throw new AmqpError(
        "CHANNEL_ERROR",
        `unexpected method in connection state ${this.isOpen ? "running" : "starting"}`,
      );
  }

  #handleHandshake(method: Method): void {
    if (method.name === "connection.start-ok") {
      const capabilities = fieldIn(method.peer, "capabilities");
      this.acceptsCancel =
        capabilities?.type === "F" && fieldIn(capabilities.value, "consumer_cancel_notify")?.value === "\x01";
      if (method.mechanism !== "PLAIN") throw unsupported(`the login mechanism ${method.mechanism}`);
      this.user = method.response.split("\0")[1] ?? "";
      this.send(0, "connection.tune", { ...this.#limits, heartbeat: 60 });
      this.#state = "connection.tune-ok";
    } else if (method.name === "connection.tune-ok") {
      const { channelMax, frameMax, heartbeat } = method;
      if (frameMax < FRAME_BYTES_MIN || frameMax > FRAME_BYTES_MAX || channelMax < 1 || channelMax > CHANNELS_MAX)
        throw new AmqpError(
          "NOT_ALLOWED",
          `negotiated frame_max = ${frameMax} or channel_max = ${channelMax} is out of range`,
        );
      this.#limits = { channelMax, frameMax };
      this.#timer.cancel();
      if (heartbeat > 0) this.#scheduleHeartbeat(heartbeat * 500_000, 0);
      this.#state = "connection.open";
    } else {
      this.#vhost = this.#broker.vhost(method.vhost);
      this.send(0, "connection.open-ok");
      this.#state = "open";
    }
  }

  #toChannel(frame: Frame, method: Method | undefined): void {
    const id = frame.channel;
    const channel = this.channels.get(id);
    if (channel === undefined) {
      const { channelMax } = this.#limits;
      if (method?.name === "channel.close-ok") return;
      if (method?.name !== "channel.open") throw new AmqpError("CHANNEL_ERROR", "expected 'channel.open'");
      if (id > channelMax)
        throw new AmqpError("NOT_ALLOWED", `channel number ${id} exceeds the negotiated channel_max (${channelMax})`);
      this.channels.set(id, new Channel(this, this.#vhost!, id));
      this.send(id, "channel.open-ok");
    } else if (method?.name === "channel.close") {
      channel.close();
      if (!channel.isClosing) this.channels.delete(id);
      this.send(id, "channel.close-ok");
    } else if (method?.name === "channel.close-ok" && channel.isClosing) this.channels.delete(id);
    else channel.receive(frame, method);
  }

  /**
   * Schedules the next heartbeat check, which runs twice per negotiated interval. A client that has sent nothing for
   * two whole intervals is disconnected.
   */
  #scheduleHeartbeat(everyUs: number, silences: number): void {
    this.#timer = this.#broker.after(everyUs, () => {
      const hasReceived = this.#hasReceived || this.#isWaiting;
      if (!hasReceived && silences >= 3) return this.#drop("it has missed its heartbeats");
      if (!this.#hasSent) this.#socket.write(Buffer.from(encodeFrame(FRAME.heartbeat, 0, ""), "latin1"));
      this.#hasReceived = false;
      this.#hasSent = false;
      this.#scheduleHeartbeat(everyUs, hasReceived ? 0 : silences + 1);
    });
  }

  #release(): void {
    this.#timer.cancel();
    for (const channel of this.channels.values()) channel.close();
    this.channels.clear();
    for (const queue of this.#vhost?.queues.values() ?? []) if (queue.owner === this) this.#vhost!.deleteQueue(queue);
  }

  #drop(reason?: string): void {
    if (this.#state === "closed") return;
    if (reason !== undefined) this.#broker.log(`drops the connection of ${this.client}, because ${reason}`);
    this.#release();
    this.#state = "closed";
    this.flush();
    this.#socket.close();
    this.#broker.connections.delete(this);
  }
}
