/** `MessageChannel` and `BroadcastChannel` within one boot. Each message is a copy, and arrives in an event of its own. */
import { runAs } from "../../guards/guards.ts";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import { mapDeep } from "./map-deep.ts";

export const CHANNEL_NAMES: readonly string[] = ["MessageChannel", "MessagePort", "BroadcastChannel"];

type Message = { readonly data: unknown; readonly ports: readonly unknown[] };

/**
 * Delivery delay of a message. It is not zero, so that time advances for a program that yields through a channel in a
 * loop.
 */
const MESSAGE_US = 10;

/** Returns one boot's message channel classes, and `receiveMessageOnPort` of node:worker_threads. */
export function makeChannels({ internals, soon, waiting }: Boot): Internal {
  const { NodeEventTarget, defineEventHandler, ...symbols } = internals.requireBuiltin("internal/event_target");
  const kCreateEvent: unique symbol = symbols["kCreateEvent"] as never;
  const kNewListener: unique symbol = symbols["kNewListener"] as never;
  const kRemoveListener: unique symbol = symbols["kRemoveListener"] as never;
  // Node loads MessageEvent on first use, so read it outside the guest's context.
  const RealMessageEvent = runAs(null, () => MessageEvent);
  const broadcasts = new Set<BroadcastChannel>();

  class Receiver extends NodeEventTarget {
    /** Messages awaiting delivery. A null entry means that the other end has closed. */
    #inbox: (Message | null)[] = [];
    #ports: readonly unknown[] = [];
    #isStarted = false;
    #isClosed = false;

    static send(to: Receiver, message: Message | null): void {
      if (to.#isClosed) return;
      to.#inbox.push(message);
      soon(() => to.#deliver(), MESSAGE_US);
    }

    static take(from: Receiver): { message: unknown } | undefined {
      return from.#inbox[0] ? { message: from.#inbox.shift()!.data } : undefined;
    }

    start(): void {
      if (!this.#isStarted) for (const _ of this.#inbox) soon(() => this.#deliver(), MESSAGE_US);
      this.#isStarted = true;
    }

    close(): void {
      this.#isClosed = true;
      this.#inbox = [];
      this.unref();
    }

    ref(): this {
      if (!this.#isClosed) waiting.add(this);
      return this;
    }

    unref(): this {
      waiting.delete(this);
      return this;
    }

    hasRef(): boolean {
      return waiting.has(this);
    }

    [kCreateEvent](data: unknown, type: string): Event {
      if (type !== "message") return super[kCreateEvent](data, type);
      return Object.defineProperties(new RealMessageEvent(type), {
        data: { value: data },
        ports: { value: this.#ports },
      });
    }

    #deliver(): void {
      if (this.#inbox[0] === null) this.close();
      const message = this.#isStarted && this.#inbox[0] ? this.#inbox.shift() : undefined;
      if (!message) return;
      this.#ports = message.ports;
      this["emit"]("message", message.data);
    }
  }
  for (const type of ["message", "messageerror"]) defineEventHandler(Receiver.prototype, type);

  class MessagePort extends Receiver {
    #peer: MessagePort | null = null;

    constructor(peer?: MessagePort) {
      super();
      if (peer !== undefined) [this.#peer, peer.#peer] = [peer, this];
    }

    postMessage(value: unknown, transfer: Iterable<unknown> | { transfer?: Iterable<unknown> } = []): void {
      const message = copy(value, [...(Symbol.iterator in transfer ? transfer : (transfer.transfer ?? []))]);
      if (this.#peer !== null) Receiver.send(this.#peer, message);
    }

    override close(done?: () => void): void {
      if (this.#peer === null) return;
      if (done !== undefined) this["once"]("close", done);
      Receiver.send(this.#peer, null);
      this.#peer = null;
      super.close();
      soon(() => this["emit"]("close"));
    }

    /** As in Node, a listener starts the port and keeps the program running. */
    [kNewListener](count: number, type: string, ...more: unknown[]): void {
      NodeEventTarget.prototype[kNewListener].call(this, count, type, ...more);
      if (type === "message" && count === 1) this.ref().start();
    }

    [kRemoveListener](count: number, type: string, ...more: unknown[]): void {
      NodeEventTarget.prototype[kRemoveListener].call(this, count, type, ...more);
      if (type === "message" && count === 0) this.unref();
    }
  }

  class BroadcastChannel extends Receiver {
    readonly name: string;

    constructor(name: unknown) {
      super();
      this.name = `${name}`;
      broadcasts.add(this);
      this.ref().start();
    }

    postMessage(value: unknown): void {
      if (!broadcasts.has(this)) throw new DOMException("BroadcastChannel is closed.", "InvalidStateError");
      const { data } = copy(value, []);
      for (const other of broadcasts)
        if (other !== this && other.name === this.name) Receiver.send(other, copy(data, []));
    }

    override close(): void {
      broadcasts.delete(this);
      super.close();
    }
  }

  /** Returns a structured clone of a message. A transferred port is not cloned: the receiver gets the same object. */
  function copy(value: unknown, transfer: readonly unknown[]): Message {
    const ports = transfer.filter((each) => each instanceof MessagePort);
    const options = { transfer: transfer.filter((each) => each instanceof ArrayBuffer) };
    if (ports.length === 0) return { data: structuredClone(value, options), ports };
    const markers = ports.map(() => new Set());
    const swap = (root: unknown, from: unknown[], to: unknown[]) =>
      mapDeep(root, (each) => to[from.indexOf(each)] ?? each);
    const [data, copies] = structuredClone([swap(value, ports, markers), markers] as const, options);
    return { data: swap(data, copies, ports), ports };
  }

  class MessageChannel {
    readonly port1 = new MessagePort();
    readonly port2 = new MessagePort(this.port1);
  }

  return { MessageChannel, MessagePort, BroadcastChannel, receiveMessageOnPort: Receiver.take };
}
