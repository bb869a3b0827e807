/** One AMQP channel of a connection. It dispatches each method, sends the reply, and closes itself after an error. */
import { FRAME, type Frame } from "../frames.ts";
import { type Arguments, type Content, METHODS, type Method, type MethodName } from "../methods.ts";
import type { Connection } from "./connection.ts";
import { DECLARATIONS } from "./declarations.ts";
import { Deliveries } from "./deliveries.ts";
import { AmqpError, unsupported } from "./errors.ts";
import { Publishes } from "./publishes.ts";
import type { Vhost } from "./vhost.ts";

/** The handlers of the methods other than declarations. Each returns the fields of its reply, if there are any. */
const OTHER_METHODS: { readonly [name in MethodName]?: (channel: Channel, method: Method) => unknown } = {
  "basic.publish": ({ publishes }, method) => publishes.begin(method),
  "confirm.select": ({ publishes }) => publishes.selectConfirms(),
  "basic.qos": ({ deliveries }, method) => deliveries.qos(method),
  "basic.consume": ({ deliveries }, method) => deliveries.consume(method),
  "basic.cancel": ({ deliveries }, { consumerTag }) => deliveries.cancel(consumerTag),
  "basic.cancel-ok": () => {},
  "basic.get": ({ deliveries }, method) => deliveries.get(method),
  "basic.ack": ({ deliveries }, method) => deliveries.settle(method),
  "basic.nack": ({ deliveries }, method) => deliveries.settle(method),
  "basic.reject": ({ deliveries }, method) => deliveries.settle(method),
};

const UNEXPECTED = {
  method: "expected method frame, got non method frame instead",
  header: "expected content header for class 60, got non content header frame instead",
  body: "expected content body, got non content body frame instead",
};

export class Channel {
  readonly id: number;
  readonly connection: Connection;
  readonly vhost: Vhost;
  readonly deliveries: Deliveries = new Deliveries(this);
  readonly publishes: Publishes = new Publishes(this);
  /** The queue most recently declared on this channel. An empty queue name in a method refers to it. */
  lastQueue = "";
  /** True once the broker has closed the channel. Its frames are ignored until the client confirms the close. */
  isClosing = false;

  constructor(connection: Connection, vhost: Vhost, id: number) {
    this.connection = connection;
    this.vhost = vhost;
    this.id = id;
  }

  send(name: MethodName, values: Arguments = {}, content?: Content): void {
    this.connection.send(this.id, name, values, content);
  }

  /**
   * Handles one frame. `method` is the decoded method of a method frame, and otherwise undefined. Throws RangeError for
   * a malformed frame.
   */
  receive(frame: Frame, method: Method | undefined): void {
    if (this.isClosing) return;
    const { expected } = this.publishes;
    try {
      if (frame.type !== FRAME[expected]) throw new AmqpError("UNEXPECTED_FRAME", UNEXPECTED[expected]);
      if (method === undefined) this.publishes.receive(frame);
      else this.#execute(method);
    } catch (error) {
      if (!(error instanceof AmqpError)) throw error;
      this.fail(error, expected === "method" ? method?.name : "basic.publish");
    }
  }

  fail(error: AmqpError, cause?: MethodName): void {
    this.isClosing = true;
    if (error.closesConnection) this.connection.fail(error, cause);
    else this.send("channel.close", error.fieldsFor(cause));
    this.close();
  }

  /** Cancels the channel's consumers, and requeues its unacknowledged deliveries. */
  close(): void {
    this.publishes.close();
    this.deliveries.close();
  }

  #execute(method: Method): void {
    const { name, noWait, passive } = method;
    const execute = DECLARATIONS[name] ?? OTHER_METHODS[name];
    if (name === "channel.open") throw new AmqpError("CHANNEL_ERROR", "second 'channel.open' seen");
    if (execute === undefined) throw unsupported(`the method ${name}`);
    const fields = execute(this, method) as Arguments | undefined;
    if (name in DECLARATIONS && !passive) this.connection.awaitStorage();
    const reply = `${name}-ok`;
    if (reply in METHODS && !noWait && name !== "basic.get") this.send(reply as MethodName, fields);
  }
}
