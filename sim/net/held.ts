/** A hold of chosen messages, each of which the test can deliver or drop. */
import type { ActiveFault } from "../kernel.ts";
import type { Packet } from "./link.ts";
import type { Segment } from "./segment.ts";
import type { Wire } from "./wire.ts";

/** A datagram, or a segment of a TCP connection. TCP resends a segment that is held or dropped. */
export type NetworkMessage = {
  /** The host that sent it. */
  readonly from: string;
  /** The host that it is for. */
  readonly to: string;
  /** The type that its codec gives it. For a segment: "syn", "data", "ack", "fin", "probe" or "rst". */
  readonly type: string;
  /** The message as it was sent, or the bytes of a segment. It must not be changed. */
  readonly content: unknown;
  /** The encoded message, read as UTF-8. With `jsonCodec` or `rpc` it contains the JSON. */
  readonly text: string;
};

/** What the predicate of a hold gets. */
export type OfferedMessage = NetworkMessage & {
  /** The whole text of the writes that a segment is a part of, however TCP has split them. For a datagram, its `text`. */
  readonly wholeText: string;
};

/** A message that waits for a decision. A second decision throws. */
export type HeldMessage = NetworkMessage & {
  /** Lets it arrive now, unless another fault stops it. */
  deliver(): void;
  /** Loses it. */
  drop(): void;
};

export type HoldOptions = {
  readonly fault: ActiveFault;
  /** The hold keeps its waiting messages here. */
  readonly held: Set<HeldMessage>;
  readonly matches: (message: OfferedMessage) => boolean;
  readonly onChoice: (text: string) => void;
  /** For an error of `matches`, which would otherwise crash the receiver. */
  readonly onError: (error: unknown) => void;
};

/** Returns the function that delivers the remaining messages, and ends the hold. */
export function holdMessages(wire: Wire, { fault, held, matches, onChoice, onError }: HoldOptions): () => void {
  const seen = new Map<Packet, HeldMessage>();
  const filter = (packet: Packet): ActiveFault | null => {
    const message = messageOf(packet);
    try {
      if (seen.has(packet) || message.from === message.to || !matches(message)) return null;
    } catch (error) {
      onError(error);
    }
    const decide = (verb: string, act: () => void) => (): void => {
      if (!held.delete(entry)) throw new Error(`cannot ${verb} a message that is no longer held`);
      onChoice(`${verb} ${message.type} from ${message.from} to ${message.to}`);
      act();
    };
    const deliver = decide("deliver", () => wire.arriveNow(packet));
    const entry = { ...message, deliver, drop: decide("drop", () => wire.dropBy(packet, "loss", fault)) };
    seen.set(packet, entry);
    held.add(entry);
    return fault;
  };
  wire.filters.push(filter);
  return () => {
    wire.filters.splice(wire.filters.indexOf(filter), 1);
    for (const [packet, entry] of seen) if (held.delete(entry)) wire.arriveNow(packet);
  };
}

function messageOf(packet: Packet): OfferedMessage {
  const { flow, sender, payload, protocol, snapshot } = packet;
  const segment = sender === null ? (payload as Segment) : null;
  const bytes = snapshot?.bytes() ?? sender?.codec.encode(payload) ?? segment?.bytes ?? new Uint8Array();
  const type = segment?.kind ?? String(protocol.describe(packet)["type"]);
  const text = new TextDecoder().decode(bytes);
  const { from, to } = flow.link;
  const decoder = new TextDecoder();
  const wholeText = segment?.writes?.map((write) => decoder.decode(write, { stream: true })).join("") ?? text;
  return { from: from.name, to: to.name, type, content: segment ? bytes : contentOf(packet), text, wholeText };
}

function contentOf({ payload, snapshot, sender }: Packet): unknown {
  try {
    return snapshot === null || snapshot.matches(payload) ? payload : snapshot.decodeWith(sender!.codec);
  } catch {
    // A codec need not decode what it encodes.
    return payload;
  }
}
