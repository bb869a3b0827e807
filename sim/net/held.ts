/** Holds selected messages, so that a test can deliver or drop each one individually. */
import type { ActiveFault } from "../kernel.ts";
import type { Packet } from "./link.ts";
import type { Segment } from "./segment.ts";
import type { Wire } from "./wire.ts";

/** A datagram, or a segment of a TCP connection. TCP resends a segment that is held or dropped. */
export type NetworkMessage = {
  /** The name of the sending host. */
  readonly from: string;
  /** The name of the destination host. */
  readonly to: string;
  /** The message type according to its codec. For a TCP segment: "syn", "data", "ack", "fin", "probe" or "rst". */
  readonly type: string;
  /** The message as it was sent, or the bytes of a segment. It must not be changed. */
  readonly content: unknown;
  /** The encoded message, read as UTF-8. With `jsonCodec` or `rpc` it contains the JSON. */
  readonly text: string;
};

/** A message as it is passed to the predicate that selects which messages to hold. */
export type OfferedMessage = NetworkMessage & {
  /**
   * For a TCP segment, the full text of the writes that it contains parts of, however TCP has split them. For a
   * datagram, the same as `text`.
   */
  readonly wholeText: string;
};

/** A held message, which waits until `deliver` or `drop` is called. A second call of either throws. */
export type HeldMessage = NetworkMessage & {
  /** Delivers the message now, unless another fault stops it. */
  deliver(): void;
  /** Drops the message. */
  drop(): void;
};

export type HoldOptions = {
  readonly fault: ActiveFault;
  /** The set in which the currently held messages are stored. The caller can inspect it. */
  readonly held: Set<HeldMessage>;
  readonly matches: (message: OfferedMessage) => boolean;
  readonly onChoice: (text: string) => void;
  /** Called with any error that `matches` throws. Such an error would otherwise crash the receiving host. */
  readonly onError: (error: unknown) => void;
};

/**
 * Starts holding the arriving messages that `matches` selects. Returns a function that ends the hold and delivers the
 * remaining messages.
 */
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
    // A codec may be unable to decode its own output, so fall back to the original object.
    return payload;
  }
}
