/**
 * Implements Node's `messaging` binding: the ports through which the threads of a process exchange messages. Node's own
 * code above the binding makes them event targets, and builds `BroadcastChannel` from them.
 */
import { types } from "node:util";
import { bindContext } from "../../guards/contexts.ts";
import { countStep, STEPS } from "../../guards/steps.ts";
import { refusedCall, refusing } from "../errors.ts";
import type { Internal } from "../internals.ts";
import type { MachineProcess } from "../machines/process.ts";
import { type Clone, clone, makeTransferable } from "./clone.ts";
import type { SharedMemory } from "./shared-memory.ts";
import type { Realm } from "./types.ts";

type Message = { readonly clone: Clone; readonly ends: readonly End[]; readonly sentUs: number };

/**
 * One end of a message channel, with its queued messages. When a `MessagePort` is transferred to another thread, its
 * end moves to a new port in that thread.
 */
export type End = {
  /** The messages that have not been received yet. Null means that the other end has closed. */
  readonly inbox: (Message | null)[];
  /** The open ends of the channel, including this one. */
  readonly channel: Set<End>;
  readonly isBroadcast: boolean;
  /**
   * The thread whose port owns this end of the channel, and the function that delivers a message there. Null while the
   * end is being transferred.
   */
  holder: { readonly thread: MachineProcess; readonly deliver: () => void } | null;
};

/** The state that the threads of one process share. */
export type Threads = {
  readonly memory: SharedMemory;
  /** The ends of the broadcast channels, by name. */
  readonly broadcasts: Map<string, Set<End>>;
};

export type Ports = { readonly binding: Internal; portOf(end: End): Internal };

const DISPATCH = Symbol.for("nodejs.internal.kHybridDispatch");
const RECEIVING_PORTS = Symbol.for("nodejs.internal.kCurrentlyReceivingPorts");

export function makeChannel(): readonly [End, End] {
  const channel = new Set<End>();
  return [join(channel, false), join(channel, false)];
}

function join(channel: Set<End>, isBroadcast: boolean): End {
  const end = { inbox: [], channel, isBroadcast, holder: null };
  channel.add(end);
  return end;
}

function enqueue(from: MachineProcess, end: End, message: Message | null): void {
  end.inbox.push(message);
  if (end.holder !== null) from.post(end.holder.thread, end.holder.deliver);
}

/** Closes one end of a message channel. Also closes any ports that were being transferred in its unread messages. */
export function closeEnd(by: MachineProcess, end: End): void {
  if (!end.channel.delete(end)) return;
  end.holder = null;
  if (!end.isBroadcast) for (const other of end.channel) enqueue(by, other, null);
  for (const message of end.inbox.splice(0)) for (const each of message?.ends ?? []) closeEnd(by, each);
}

export function makePorts({ boot, self }: Pick<Realm, "boot" | "self">, { memory, broadcasts }: Threads): Ports {
  const symbols = boot.internals.internalBinding("symbols");
  const { untransferable_object_private_symbol: mark } = boot.internals.internalBinding("util")["privateSymbols"];
  const isUntransferable = (port: object): boolean => Reflect.get(port, mark) !== undefined;
  const held = new Set<End>();
  self.onEnd(() => {
    for (const end of held) closeEnd(self, end);
  });
  /**
   * Passes a channel's end to the `MessagePort` that is being constructed. It is null at other times, because programs
   * may not construct ports themselves.
   */
  let nextEnd: End | null = null;
  const portOf = (end: End): MessagePort => {
    nextEnd = end;
    return new MessagePort();
  };

  class MessagePort {
    /** This port's end of the message channel. Null once the port has been closed or transferred. */
    #end: End | null = nextEnd;
    #isStarted = false;
    #isEmitting = false;
    readonly #waiting = { hasRef: () => true };

    constructor() {
      nextEnd = null;
      if (this.#end === null) throw codedError("ERR_CONSTRUCT_CALL_INVALID", "Constructor cannot be called");
      held.add(this.#end);
      this.#end.holder = { thread: self, deliver: bindContext(() => this.#deliver()) };
      makeTransferable(this);
      (this as Internal)[symbols["oninit"]]();
      this.#redeliver();
    }

    static is(value: unknown): value is MessagePort {
      return typeof value === "object" && value !== null && #end in value;
    }

    static stop(port: MessagePort): void {
      port.#isStarted = false;
    }

    static drain(port: MessagePort): void {
      while (port.#end?.inbox[0]) port.#emit();
    }

    static receive(port: unknown): unknown {
      if (!MessagePort.is(port))
        throw codedError("ERR_INVALID_ARG_TYPE", 'The "port" argument must be a MessagePort instance');
      countStep(STEPS.call);
      return port.#end?.inbox[0] ? port.#take().data : symbols["no_message_symbol"];
    }

    postMessage(...args: [value?: unknown, transfer?: unknown]): true | undefined {
      if (args.length === 0) throw codedError("ERR_MISSING_ARGS", "Not enough arguments to MessagePort.postMessage");
      countStep(STEPS.call);
      const transferred = transferListOf(args[1]).filter((each) => !(MessagePort.is(each) && isUntransferable(each)));
      const ports = transferred.filter(MessagePort.is);
      if (ports.includes(this)) throw cloneError("Transfer list contains source port");
      if (ports.some((port) => port.#end === null))
        throw cloneError("MessagePort in transfer list is already detached");
      if (new Set(ports).size < ports.length) throw cloneError("Transfer list contains duplicate MessagePort");
      const buffers = transferred.filter((each) => !MessagePort.is(each)).map(requireBuffer);
      const first = clone(args[0], ports, buffers);
      for (const buffer of first.shared) memory.blockOf(buffer).isSent = true;
      const ends = ports.flatMap((port) => port.#detach() ?? []);
      const receivers = [...(this.#end?.channel ?? [])].filter((end) => end !== this.#end && !ends.includes(end));
      // A thread that has called process.exit may still be unwinding its stack.
      if (receivers.length === 0 || !self.incarnation.isAlive) for (const end of ends) closeEnd(self, end);
      else
        for (const [i, end] of receivers.entries())
          enqueue(self, end, { clone: i === 0 ? first : clone(first.open([]), [], []), ends, sentUs: self.nowUs });
      return this.#end === null ? undefined : true;
    }

    start(): void {
      if (!this.#isStarted) this.#redeliver();
      this.#isStarted = true;
    }

    close(): void {
      // As in Node, a port that one of its own listeners closes still emits the messages that have already arrived.
      if (this.#isEmitting && this.#end?.inbox[0]) return void enqueue(self, this.#end, null);
      const end = this.#detach();
      if (end !== null) closeEnd(self, end);
    }

    drain(): void {
      MessagePort.drain(this);
    }

    ref(): void {
      if (this.#end !== null) boot.waiting.add(this.#waiting);
    }

    unref(): void {
      boot.waiting.delete(this.#waiting);
    }

    hasRef(): boolean | undefined {
      return this.#end === null ? undefined : boot.waiting.has(this.#waiting);
    }

    /**
     * Disconnects this port from its end of the channel, and returns that end. The port emits "close" in a later event.
     */
    #detach(): End | null {
      const end = this.#end;
      if (end === null) return null;
      this.#end = end.holder = null;
      held.delete(end);
      boot.waiting.delete(this.#waiting);
      boot.soon(() => (this as Internal)[symbols["handle_onclose"]]());
      return end;
    }

    /** Schedules one event for each message that is already in the inbox. */
    #redeliver(): void {
      for (const _ of this.#end?.inbox ?? []) self.post(self, this.#end!.holder!.deliver);
    }

    #deliver(): void {
      const next = this.#end?.inbox[0];
      if (next === null) this.close();
      else if (next !== undefined && this.#isStarted) this.#emit();
    }

    #take(): { readonly data: unknown; readonly ports: readonly MessagePort[] } {
      const { clone: copy, ends, sentUs } = this.#end!.inbox.shift()!; // Each caller has seen a message.
      // The sender's simulated time may be later than this thread's. Wait, so that no message arrives before it was
      // sent.
      self.waitUntil(sentUs);
      const ports = ends.map(portOf);
      return { data: copy.open(ports), ports };
    }

    #emit(): void {
      const { data, ports } = this.#take();
      Reflect.set(this, RECEIVING_PORTS, ports);
      // Emitting the message cannot throw, because Node reports a listener's error in a later tick.
      this.#isEmitting = true;
      Reflect.apply(Reflect.get(this as object, DISPATCH), this, [data, "message", undefined]);
      this.#isEmitting = false;
      Reflect.set(this, RECEIVING_PORTS, undefined);
    }
  }

  function MessageChannel(this: object): void {
    if (new.target === undefined)
      throw codedError("ERR_CONSTRUCT_CALL_REQUIRED", "Cannot call constructor without `new`");
    const [port1, port2] = makeChannel().map(portOf);
    Object.assign(this, { port1, port2 });
  }

  function requireBuffer(object: unknown): ArrayBuffer {
    if (types.isArrayBuffer(object)) return object;
    if (typeof object !== "object" || object === null || !(symbols["messaging_transfer_symbol"] in object))
      throw codedError("ERR_INVALID_TRANSFER_OBJECT", "Found invalid object in transferList");
    throw refusedCall(
      `A transfer of a ${object.constructor.name}`,
      "transfer a MessagePort or an ArrayBuffer instead.",
    );
  }

  const binding = {
    ...boot.internals.internalBinding("messaging"),
    MessagePort,
    MessageChannel,
    broadcastChannel: (name: string) => {
      if (!broadcasts.has(name)) broadcasts.set(name, new Set());
      return portOf(join(broadcasts.get(name)!, true));
    },
    checkMessagePort: MessagePort.is,
    stopMessagePort: MessagePort.stop,
    drainMessagePort: MessagePort.drain,
    receiveMessageOnPort: MessagePort.receive,
    moveMessagePortToContext: refusing("moveMessagePortToContext", "pass the port to the context as a global."),
  };
  return { binding, portOf };
}

/** Returns the objects to transfer, given the second argument of `postMessage`: an iterable, or options with one. */
function transferListOf(given: unknown): unknown[] {
  const isIterable = (value: unknown): value is Iterable<unknown> =>
    typeof value === "object" && typeof Reflect.get(Object(value), Symbol.iterator) === "function";
  if (given === undefined || given === null) return [];
  if (typeof given !== "object")
    throw codedError("ERR_INVALID_ARG_TYPE", "Optional transferList argument must be an iterable");
  const list = isIterable(given) ? given : Reflect.get(given, "transfer");
  if (list === undefined || isIterable(list)) return [...(list ?? [])];
  throw codedError("ERR_INVALID_ARG_TYPE", "Optional options.transfer argument must be an iterable");
}

function codedError(code: string, message: string): TypeError {
  return Object.assign(new TypeError(message), { code });
}

function cloneError(message: string): DOMException {
  return new DOMException(message, "DataCloneError");
}
