import { constants, deflateRawSync } from "node:zlib";
import fc from "fast-check";
import { expect, test } from "vitest";
import { make } from "../../systems/etcd/messages.ts";
import { encode } from "../../systems/etcd/protobuf.ts";
import { trafficDecoder } from "../traffic.ts";
import { PREFACE } from "./grpc.ts";
import { headerDecoder } from "./hpack.ts";

const [CLIENT, SERVER] = ["c1", "n1"].map((host) => ({ host, port: 1 }));
const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));

function socketFrame(first, text, mask = []) {
  const payload = Buffer.from(text).map((byte, i) => byte ^ (mask[i % 4] ?? 0));
  const size = payload.length < 126 ? [payload.length] : [126, payload.length >> 8, payload.length & 255];
  return bytes([first, size[0] | (mask.length > 0 ? 128 : 0)], size.slice(1), mask, payload);
}

const frame = (type, flags, stream, payload) => bytes([0, 0, payload.length, type, flags, 0, 0, 0, stream], payload);
const data = (stream, message) => frame(0, 0, stream, bytes([0, 0, 0, 0, message.length], message));
const path = (stream, name) => frame(1, 4, stream, bytes([0x44, name.length], name));

const LONG = "x".repeat(200);
const UPGRADE = [
  [CLIENT, bytes("GET / HTTP/1.1\r\nUpgrade: websocket\r\n\r\n")],
  [SERVER, bytes("HTTP/1.1 101 Switching Protocols\r\n\r\n")],
];
/** `earlier`: what the same end has compressed before. */
const deflated = (text, earlier = "") =>
  deflateRawSync(text, { dictionary: Buffer.from(earlier), finishFlush: constants.Z_SYNC_FLUSH }).subarray(0, -4);
/** RFC 7692, 7.2.3.1 and 7.2.3.2: the second refers to the first. */
const [HELLO, HELLO_AGAIN] = ["f248cdc9c90700", "f200110000"].map((hex) => Buffer.from(hex, "hex"));
const PUT = encode("PutRequest", make("PutRequest", { key: "k", value: "v" }));
const DONE = encode(
  "PutResponse",
  make("PutResponse", { header: make("ResponseHeader", { revision: 5, raft_term: 2 }) }),
);

/** The writes that open it, the later ones, and the messages in those. */
const DIALOGUES = {
  WebSocket: [
    [[CLIENT, bytes("GET / HTTP/1.1\r\nUpgrade: websocket\r\n\r\n")]],
    [
      [
        SERVER,
        bytes("HTTP/1.1 101 Switching Protocols\r\n\r\n", socketFrame(0x81, '42["hi"]'), socketFrame(0x81, LONG)),
      ],
      [
        CLIENT,
        bytes(
          socketFrame(1, '{"type":', [1, 2, 3, 4]),
          socketFrame(0x89, ""),
          socketFrame(0x80, '"edit"}', [9, 8, 7, 6]),
        ),
      ],
      [SERVER, socketFrame(0x88, bytes([3, 232], "bye"))],
    ],
    ['42["hi"]', LONG, "<ping>", '{"type":"edit"}', "<close 1000 bye>"],
  ],
  "compressed WebSocket": [
    UPGRADE,
    [
      [SERVER, bytes(socketFrame(0x41, HELLO.subarray(0, 3)), socketFrame(0x80, HELLO.subarray(3)))],
      [CLIENT, socketFrame(0xc1, deflated(LONG), [1, 2, 3, 4])],
      [SERVER, bytes(socketFrame(0x81, "plain"), socketFrame(0xc1, HELLO_AGAIN))],
      [CLIENT, socketFrame(0xc1, deflated(`${LONG}y`, LONG), [4, 3, 2, 1])],
    ],
    ["Hello", LONG, "plain", "Hello", `${LONG}y`],
  ],
  gRPC: [
    [[CLIENT, bytes(PREFACE)]],
    [
      [CLIENT, bytes(path(1, "/etcdserverpb.KV/Put"), data(1, PUT), path(3, "/other.S/Do"), data(3, PUT))],
      [CLIENT, bytes(frame(1, 4, 5, bytes([0xbf])), data(5, PUT), frame(3, 0, 5, bytes([0, 0, 0, 8])))],
      [
        SERVER,
        bytes(
          data(1, DONE),
          frame(1, 5, 3, bytes([0, 11], "grpc-status", [2], "14", [0, 12], "grpc-message", [5], "a%20b")),
        ),
      ],
    ],
    [
      'Put {key:"k", value:"v"}',
      'Do {1:"k", 2:"v"}',
      'Put {key:"k", value:"v"}',
      "Put cancelled",
      "Put reply {revision:5}",
      "Do reply error 14: a b",
    ],
  ],
};

test.each(Object.entries(DIALOGUES))("%s is decoded, wherever its writes are cut", (_, [first, later, texts]) => {
  const property = fc.property(fc.integer({ min: 1, max: 300 }), (size) => {
    const decode = trafficDecoder();
    for (const [from, all] of first) decode("a", from, all);
    const found = [];
    for (const [from, all] of later)
      for (let at = 0; at < all.length; at += size)
        found.push(...(decode("a", from, all.subarray(at, at + size))?.messages ?? []));
    expect(found).toEqual(texts);
  });
  fc.assert(property, { seed: 1, numRuns: 40 });
});

test.each(Object.entries(DIALOGUES))("damaged %s yields lines or nothing, and never an error", (_, [first, later]) => {
  const property = fc.property(fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 }), (flips) => {
    const decode = trafficDecoder();
    for (const [from, all] of first) decode("a", from, all);
    for (const [from, all] of later) {
      const damaged = Buffer.from(all);
      for (const [at, byte] of flips) damaged[at % all.length] = byte;
      for (const text of decode("a", from, damaged)?.messages ?? []) expect(text).not.toContain("\n");
    }
  });
  fc.assert(property, { seed: 1, numRuns: 1000 });
});

test("a frame that inflates beyond the limit shows its size, and so does one that refers to it", () => {
  const decode = trafficDecoder();
  for (const [from, all] of UPGRADE) decode("a", from, all);
  const large = deflated(`${"x".repeat(1 << 20)}Howdy`);
  const frames = [HELLO, large, HELLO_AGAIN, HELLO].map((payload) => socketFrame(0xc1, payload));
  expect(decode("a", SERVER, bytes(...frames))?.messages).toEqual([
    "Hello",
    `<${large.length} compressed bytes>`,
    "<5 compressed bytes>",
    "Hello",
  ]);
});

test("headers are read in the Huffman code, and from the dynamic table", () => {
  const decode = headerDecoder();
  // RFC 7541, C.4.3.
  expect([...decode(Buffer.from("408825a849e95ba97d7f8925a849e95bb8e8b4bf", "hex"))]).toEqual([
    ["custom-key", "custom-value"],
  ]);
  expect([...decode(Buffer.of(0xbe))]).toEqual([["custom-key", "custom-value"]]);
});
