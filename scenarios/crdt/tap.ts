/**
 * Wraps a replica's host to observe every replication round and message, together with the replica's reaction. With
 * `isBuggified`, it also injects faulty input: undecodable updates, and messages from a host that is not a peer.
 */
import type { Effects, Header, Input, Probe, Sent, Step } from "../../checkers/crdt/protocol/step.ts";
import type { CrdtSpec } from "../../checkers/crdt/record.ts";
import type { Address, Channel, Codec, DatagramOptions, DatagramSocket, Host } from "../../sim/host.ts";
import type { KeyedMessage } from "../../systems/crdt/replication/keyed-message.ts";
import type { ReplicaMessage } from "../../systems/crdt/replication/message.ts";
import type { OpMessage } from "../../systems/crdt/replication/op-message.ts";
import { encodeRecord } from "../../systems/crdt/replication/record.ts";
import type { Backend } from "../../systems/crdt-store/backend.ts";

export const TAP_KIND = "crdt-tap";

/**
 * The CRDT that a store holds: its type's name and specification. If `decodePeriod` is set, the store encodes and
 * decodes its state after every that many changes.
 */
export type Subject = { readonly type: string; readonly spec: CrdtSpec; readonly decodePeriod: number | undefined };

export type Started = {
  readonly probe: Backend;
  readonly codec: Codec<Header>;
  readonly subject: () => Subject;
  /**
   * Returns the last message that the replica has begun to handle, or null. Observers need this during the handler,
   * because the step is published only afterwards.
   */
  readonly input: () => Input<Message> | null;
};

export type TapRecord = Started | { readonly step: Step };

export type Message = ReplicaMessage | OpMessage | KeyedMessage;

type Cause = { readonly kind: "round" } | ({ readonly kind: "message" | "handled" } & Input);

/** The types of messages that carry updates, so that their handlers wait for a disk write. */
const WRITTEN = ["delta", "operations", "objects", "part"];

export class Tap {
  /** The wrapped host. The store must run on it for its replica to be observed. */
  readonly host: Host;
  readonly #channel: Channel<TapRecord>;
  #codec: Codec<Header> | null = null;
  #probe: Probe | null = null;
  #input: Input<Message> | null = null;
  #sent: Sent[] = [];

  /** Observes the replica that opens `port` on `host`. Other sockets are left alone. */
  constructor(host: Host, port: number) {
    this.#channel = host.channel(TAP_KIND);
    const open = <M>(options: DatagramOptions<M>): DatagramSocket<M> =>
      options.port === port ? (this.#open(host, options as never) as never) : host.net.open(options);
    // Treat every timer callback as a replication round, because a replica has no other timer.
    const after: Host["timers"]["after"] = (delayUs, round) =>
      host.timers.after(delayUs, () => this.#step({ kind: "round" }, round));
    this.host = { ...host, net: { ...host.net, open }, timers: { ...host.timers, after } };
  }

  /** Called when the replica has started. Publishes its probe, and begins to observe its steps. */
  follow(probe: Backend, subject: Subject): void {
    if (!this.#channel.hasSubscribers) return;
    this.#probe = probe;
    const codec = this.#codec!; // The replica opened its socket when it started, which set the codec.
    this.#channel.publish({ probe, codec, subject: () => subject, input: () => this.#input });
  }

  #open(host: Host, options: DatagramOptions<Message>): DatagramSocket<Message> {
    this.#codec = options.codec;
    const deliver = (message: Message, address: Address, isSpoiled: boolean): void | Promise<void> => {
      const from = address.host;
      const cause = { kind: "message", from, message, isSpoiled } as const;
      this.#input = cause;
      const handled = this.#step(cause, () => options.onMessage(isSpoiled ? spoiled(message) : message, address));
      if (!WRITTEN.includes(message.type)) return handled;
      return Promise.resolve(handled).then(() => this.#step({ kind: "handled", from, message, isSpoiled }, () => {}));
    };
    const socket = host.net.open<Message>({
      ...options,
      onMessage: (message, from) => {
        const hasUpdates = message.type !== "part" && WRITTEN.includes(message.type);
        if (hasUpdates && host.buggify("crdt.stranger"))
          host.spawn("stranger", async () => deliver(message, { ...from, host: "stranger" }, false));
        return deliver(message, from, hasUpdates && host.buggify("crdt.undecodable"));
      },
    });
    return {
      address: socket.address,
      close: () => socket.close(),
      send: (to, message) => {
        if (this.#probe !== null) this.#sent.push({ to: to.host, message, sizes: sizesOf(message) });
        socket.send(to, message);
      },
    };
  }

  /**
   * Runs `act`, and publishes a step with `cause`, the replica's status before and after, and the messages that it
   * sent.
   */
  #step<T>(cause: Cause, act: () => T): T {
    if (this.#probe === null) return act();
    const before = this.#probe.status();
    const result = act();
    // Turn `cause` into the step in place, because copying it at every step is slow.
    const step = cause as Cause & { -readonly [Field in keyof Effects]: Effects[Field] };
    step.before = before;
    step.after = cause.kind === "handled" ? before : this.#probe.status();
    step.sent = this.#sent;
    this.#sent = [];
    this.#channel.publish({ step });
    return result;
  }
}

function sizesOf(message: Message): number[] {
  if (message.type === "delta" || message.type === "part") return [message.bytes.length];
  if (message.type === "operations") return message.entries.map((record) => encodeRecord(record).length);
  return message.type === "objects" ? message.records.map((record) => encodeRecord(record).length) : [];
}

/** Returns a copy of the message with one extra byte after each encoded update, so that decoding the update fails. */
function spoiled(message: Message): Message {
  const spoil = <T extends { readonly bytes: Uint8Array }>(it: T): T => ({
    ...it,
    bytes: Uint8Array.of(...it.bytes, 0),
  });
  if (message.type === "operations") return { ...message, entries: message.entries.map(spoil) };
  if (message.type === "objects") return { ...message, records: message.records.map(spoil) };
  return message.type === "delta" ? spoil(message) : message;
}
