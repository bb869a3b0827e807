/** The messages of multicast, and their encoding. */
import type { Codec } from "../../../sim/host.ts";
import { sealedCodec } from "../../kit/sealed.ts";
import { BLOB, listOf, struct, TEXT, UINT, unionByType } from "../../kit/shape.ts";
import type { Branch } from "../membership.ts";
import { BRANCHES } from "../route/branch.ts";

/** The unique name of a multicast message: its origin, the origin's boot number and a sequence number. */
export type PacketName = { readonly origin: string; readonly boot: number; readonly number: number };

/** A multicast message. It is created once, and shared by all datagrams that carry it. */
export type Packet = PacketName & { readonly topic: string; readonly payload: Uint8Array };

export type MulticastWire =
  /**
   * Delivers a packet, which the receiver forwards to the subtrees in `children`. That list is empty in the response to
   * a graft (a repair request).
   */
  | { readonly type: "packet"; readonly packet: Packet; readonly children: readonly Branch[]; readonly ttl: number }
  /** Announces that the sender has these packets. */
  | { readonly type: "have"; readonly names: readonly PacketName[] }
  /** Requests missing packets from a neighbour that announced them. */
  | { readonly type: "graft"; readonly names: readonly PacketName[] };

const NAME = { origin: TEXT, boot: UINT, number: UINT };
const NAMES = listOf(struct<PacketName>(NAME));

const MESSAGE = unionByType<MulticastWire>({
  packet: { ttl: UINT, packet: struct<Packet>({ ...NAME, topic: TEXT, payload: BLOB }), children: BRANCHES },
  have: { names: NAMES },
  graft: { names: NAMES },
});

export const multicastCodec: Codec<MulticastWire> = sealedCodec(MESSAGE, (message) => `multicast-${message.type}`);

export function idOf({ origin, boot, number }: PacketName): string {
  return `${origin}#${boot}/${number}`;
}
