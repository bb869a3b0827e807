/**
 * Stands between a replica and its host, and observes every round and every message with what the replica did about
 * it. With `isBuggified` it also plays a faulty peer: updates that cannot be decoded, and messages from a stranger.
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

/** What a store keeps. With `decodePeriod`, it continues from its decoded encoding after this many changes. */
export type Subject = { readonly type: string; readonly spec: CrdtSpec; readonly decodePeriod: number | undefined };

export type Started = {
  readonly probe: Backend;
  readonly codec: Codec<Header>;
  readonly subject: () => Subject;
  /** The last message that the replica has begun to handle. Its step is observed only afterwards. */
  readonly input: () => Input<Message> | null;
};

export type TapRecord = Started | { readonly step: Step };

export type Message = ReplicaMessage | OpMessage | KeyedMessage;

type Cause = { readonly kind: "round" } | ({ readonly kind: "message" | "handled" } & Input);

/** The types of messages whose handlers wait for the disk. */
const WRITTEN = ["delta", "operations", "objects", "part"];

export class Tap {
  /** The host to run the store on. */
  readonly host: Host;
  readonly #channel: Channel<TapRecord>;
  #codec: Codec<Header> | null = null;
  #probe: Probe | null = null;
  #input: Input<Message> | null = null;
  #sent: Sent[] = [];

  /** `port`: that of the replica. */
  constructor(host: Host, port: number) {
    this.#channel = host.channel(TAP_KIND);
    const open = <M>(options: DatagramOptions<M>): DatagramSocket<M> =>
      options.port === port ? (this.#open(host, options as never) as never) : host.net.open(options);
    // A replica's only timer is that of its rounds.
    const after: Host["timers"]["after"] = (delayUs, round) =>
      host.timers.after(delayUs, () => this.#step({ kind: "round" }, round));
    this.host = { ...host, net: { ...host.net, open }, timers: { ...host.timers, after } };
  }

  /** The replica has started. */
  follow(probe: Backend, subject: Subject): void {
    if (!this.#channel.hasSubscribers) return;
    this.#probe = probe;
    const codec = this.#codec!; // it has opened its socket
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

  /** Runs `act`, and observes `cause` with its effects. */
  #step<T>(cause: Cause, act: () => T): T {
    if (this.#probe === null) return act();
    const before = this.#probe.status();
    const result = act();
    // The cause is completed in place: copying it at every step is slow.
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

/** Appends a byte to every update, which no decoder accepts. */
function spoiled(message: Message): Message {
  const spoil = <T extends { readonly bytes: Uint8Array }>(it: T): T => ({
    ...it,
    bytes: Uint8Array.of(...it.bytes, 0),
  });
  if (message.type === "operations") return { ...message, entries: message.entries.map(spoil) };
  if (message.type === "objects") return { ...message, records: message.records.map(spoil) };
  return message.type === "delta" ? spoil(message) : message;
}
