import { expect, test } from "vitest";
import { sealChecksum } from "../kit/checksum.ts";
import { PACKET_CODEC, type WireMessage } from "./wire.ts";

const members = [{ id: 1, node: "10.0.0.1:7400", store: 2 ** 50 }];
const descriptor = { id: 2, start: "\x01", end: null, generation: 1, revision: 1, members };
const heartbeat = { kind: "heartbeat", from: 1, to: 2, term: 3, commit: 4, round: 5 } as const;
const MESSAGES: WireMessage[] = [
  { kind: "raft", envelope: { cluster: 2, message: heartbeat } },
  { kind: "response", id: "a", to: "n1", now: 2 ** 51, descriptor, body: Uint8Array.of(1) },
  { kind: "invite", descriptor, member: 1 },
];

test.each(MESSAGES)("$kind: has the stated size, and damage or another version is refused", (message) => {
  const packet = { cluster: 0xffff_0000, message };
  const bytes = PACKET_CODEC.encode(packet);
  expect([PACKET_CODEC.decode(bytes), PACKET_CODEC.sizeOf!(packet)]).toEqual([packet, bytes.length]);
  bytes[4] = 2;
  expect(() => PACKET_CODEC.decode(bytes)).toThrow("the checksum is wrong");
  expect(() => PACKET_CODEC.decode(sealChecksum(bytes))).toThrow("the format has version 2");
});

test.each([{ id: 0 }, { end: "\x01" }, { members: [] }])("a descriptor with %j is refused", (flaw) => {
  const message = { kind: "invite", descriptor: { ...descriptor, ...flaw }, member: 1 } as const;
  expect(() => PACKET_CODEC.decode(PACKET_CODEC.encode({ cluster: 1, message }))).toThrow("range");
});
