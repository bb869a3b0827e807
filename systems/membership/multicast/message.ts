/** The messages of multicast, and their encoding. */
import type { Codec } from "../../../sim/host.ts";
import { sealedCodec } from "../../kit/sealed.ts";
import { BLOB, listOf, struct, TEXT, UINT, unionByType } from "../../kit/shape.ts";
import type { Branch } from "../membership.ts";
import { BRANCHES } from "../route/branch.ts";

/** One message of an origin; the boot and the number name it forever. */
export type PacketName = { readonly origin: string; readonly boot: number; readonly number: number };

/** A packet is created once, and shared by all messages that carry it. */
export type Packet = PacketName & { readonly topic: string; readonly payload: Uint8Array };

export type MulticastWire =
  /** The receiver forwards the packet to `children`, which is empty in the response to a graft. */
  | { readonly type: "packet"; readonly packet: Packet; readonly children: readonly Branch[]; readonly ttl: number }
  /** The sender has these packets. */
  | { readonly type: "have"; readonly names: readonly PacketName[] }
  /** The sender requests these packets. */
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
