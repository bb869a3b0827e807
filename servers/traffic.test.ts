import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { binary, long } from "./mongodb/bson.ts";
import { bsonOf } from "./mongodb/json.ts";
import { message as mongodbMessage } from "./mongodb/wire.ts";
import { DECODER as http } from "./http/decoder.ts";
import { methodFrame } from "./rabbitmq/frames.ts";
import { trafficDecoder } from "./traffic.ts";

const [CLIENT, SERVER] = [
  { host: "api", port: 50_000 },
  { host: "db", port: 1 },
];
const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const int32 = (n) => [n >> 24, n >> 16, n >> 8, n];
const message = (type, ...parts) => bytes(type, int32(bytes(...parts).length + 4), ...parts);
const resp = (...words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
const READY = message("Z", "I");
const command = (json, more = {}) => mongodbMessage(new Map([...bsonOf(json), ...Object.entries(more)]));
const TRANSACTION = { lsid: new Map([["id", binary(Buffer.alloc(16, 10), 4)]]), txnNumber: long(2), autocommit: false };

/** The first request, the later ones, the responses, and all of them as text. */
const DIALOGUES = {
  http: [
    "HEAD / HTTP/1.1\r\nAuthorization: secret\r\n\r\n",
    'POST /pay HTTP/1.1\r\nIdempotency-Key: k1\r\nContent-Length: 8\r\n\r\n{"a":\n1}',
    "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nHTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n2\r\npa\r\n2\r\nid\r\n0\r\n\r\n",
    ["HEAD /", 'POST /pay (key k1) {"a": 1}', "200", "201 paid"],
  ],
  redis: [
    resp("auth", "secret"),
    resp("evalsha", "abc", "1", "lock", "500") + resp("hgetall", "h") + resp("subscribe", "a", "news") + resp("ping"),
    `+OK\r\n$-1\r\n${resp("message", "hi")}${resp("subscribe", "a", "1")}${resp("subscribe", "news", "2")}${resp("message", "news", "hi")}*2\r\n:1\r\n$1\r\n\0\r\n`,
    [
      "AUTH",
      "EVALSHA <script> lock 500",
      "HGETALL h",
      "SUBSCRIBE a news",
      "PING",
      "OK",
      "nil",
      "[message, hi]",
      "[subscribe, a, 1]",
      "(pushed) [subscribe, news, 2]",
      "(pushed) [message, news, hi]",
      "[1, <1 bytes>]",
    ],
  ],
  mongodb: [
    command({ saslStart: 1, payload: "secret" }),
    bytes(
      command({ find: "t", filter: { k: "a" } }, { ...TRANSACTION, startTransaction: true }),
      command({ update: "t", updates: [{ q: { k: "a" }, u: { $inc: { n: 1 } }, upsert: true }] }),
      command({ commitTransaction: 1 }, TRANSACTION),
    ),
    bytes(
      command({ ok: 1, payload: "secret" }),
      command({ ok: 1, cursor: { firstBatch: [{ _id: 7 }] } }),
      command({ ok: 1, n: 1, nModified: 1 }),
      command({ ok: 0, code: 251, errmsg: "aborted" }),
    ),
    [
      "(connect)",
      'find t {k: "a"} (starts transaction 0a0a0a.2)',
      'update t {k: "a"} {$inc: {n: 1}} upsert',
      "commitTransaction (in transaction 0a0a0a.2)",
      "ok",
      "{_id: 7}",
      "matched 1, modified 1",
      "ERROR 251: aborted",
    ],
  ],
  postgres: [
    message("", int32(196_608), "user\0app\0\0"),
    bytes(
      message("p", "secret\0"),
      message("P", "\0select id from t where k = $1 and v = $2\0\0\0"),
      message("B", "\0\0", [0, 0, 0, 2], int32(3), "o'k", int32(-1), [0, 0]),
      message("S"),
      message("Q", "oops\0"),
    ),
    bytes(
      READY,
      message("T", [0, 1], "id\0", new Uint8Array(18)),
      message("D", [0, 1], int32(1), "7"),
      message("C", "SELECT 1\0"),
      READY,
      message("E", "C42601\0Msyntax error\0\0"),
      READY,
    ),
    [
      "(connect)",
      "select id from t where k = 'o''k' and v = NULL",
      "oops",
      "ready",
      "{id: 7}",
      "ERROR 42601: syntax error",
    ],
  ],
};

test.each(Object.entries(DIALOGUES))(
  "%s is decoded, wherever its writes are cut",
  (_, [first, later, responses, texts]) => {
    const property = fc.property(fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 }), (sizes) => {
      const decode = trafficDecoder();
      const found = [...decode("a", CLIENT, bytes(first)).requests];
      for (const [from, all] of [
        [CLIENT, bytes(later)],
        [SERVER, bytes(responses)],
      ])
        for (let at = 0, i = 0; at < all.length; at += sizes[i++ % sizes.length]) {
          const write = decode("a", from, all.subarray(at, at + sizes[i % sizes.length]));
          found.push(...(write?.requests ?? write?.responses ?? []));
        }
      expect(found).toEqual(texts);
    });
    fc.assert(property, { seed: 1, numRuns: 30 });
  },
);

test.each(Object.entries(DIALOGUES))(
  "damaged %s yields one-line texts or nothing, and never an error",
  (_, [first, later, responses]) => {
    const property = fc.property(fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 }), (flips) => {
      const decode = trafficDecoder();
      decode("a", CLIENT, bytes(first));
      for (const [from, all] of [
        [CLIENT, bytes(later)],
        [SERVER, bytes(responses)],
      ]) {
        for (const [at, byte] of flips) all[at % all.length] = byte;
        const write = decode("a", from, all);
        expect(String(write?.messages)).not.toContain("a bug in Seedbed");
        for (const text of write?.requests ?? write?.responses ?? []) expect(text).toMatch(/^.{0,400}$/);
      }
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  },
);

const crash = () => {
  throw new TypeError("no text");
};

test.each([
  ["detects the protocol", crash, "GET"],
  ["parses", () => ({ name: "own", request: crash }), "a bug in Seedbed): TypeError: no text"],
  [
    "describes",
    () => ({ name: "own", request: () => ({ length: 3, value: { text: "", traced: crash } }) }),
    "a bug in Seedbed",
  ],
])("an error while a decoder %s does not reach the host that writes", (_, open, shown) => {
  const spy = vi.spyOn(http, "open").mockImplementation(open);
  try {
    expect(trafficDecoder()("a", CLIENT, bytes("GET")).messages).toEqual([expect.stringContaining(shown)]);
  } finally {
    spy.mockRestore();
  }
});

test("RabbitMQ's rejection of a publish is named", () => {
  const decode = trafficDecoder();
  decode("a", CLIENT, bytes("AMQP\0\0\x09\x01"));
  const nack = Buffer.from(methodFrame(1, "basic.nack", { deliveryTag: 3 }), "latin1");
  expect(decode("a", SERVER, nack).responses).toEqual(["(pushed) reject publish 3"]);
});

test("of another protocol, lines are shown, and the words in bytes if contents are traced", () => {
  expect(trafficDecoder()("a", CLIENT, bytes('hello\r\n{"a":1}\n'))).toEqual({ messages: ["hello", '{"a":1}'] });
  const binary = bytes([0, 1], "items", [3], "e23", [255]);
  expect(trafficDecoder()("a", CLIENT, binary)).toBeNull();
  expect(trafficDecoder()("a", CLIENT, binary, true)).toEqual({ messages: ["<12 bytes: items e23>"] });
});

test("a script is named by its commands, also by its hash on another connection", () => {
  const decode = trafficDecoder();
  const code = "if redis.call('get', KEYS[1]) then return redis.call('del', KEYS[1]) end";
  expect(decode("a", CLIENT, bytes(resp("eval", code, "1", "k")))).toMatchObject({
    requests: ["EVAL <script: GET DEL> k"],
    scripts: { "<script: GET DEL>": code },
  });
  const call = resp(
    "evalsha",
    createHash("sha1").update(code).digest("hex"),
    "4",
    "q:a",
    "q:b",
    "q:c",
    "q:d",
    "\0job7",
  );
  expect(decode("b", CLIENT, bytes(call)).requests).toEqual(["EVALSHA <script: GET DEL> q:{a,b,c,d} <5 bytes: job7>"]);
});

test("the further channels of a subscription are no replies to the next one", () => {
  const decode = trafficDecoder();
  decode("a", CLIENT, bytes(resp("subscribe", "x", "y") + resp("subscribe", "z")));
  const { responses } = decode("a", SERVER, bytes(...["x", "y", "z"].map((name) => resp("subscribe", name, "1"))));
  expect(responses).toEqual(["[subscribe, x, 1]", "(pushed) [subscribe, y, 1]", "[subscribe, z, 1]"]);
});

test("Postgres is decoded after a TLS handshake", () => {
  const decode = trafficDecoder();
  const record = bytes([0x16, 3, 3, 0, 2], "{}");
  const writes = [
    [CLIENT, message("", int32(80_877_103))],
    [SERVER, bytes("S")],
    ...[CLIENT, SERVER, CLIENT].map((from) => [from, record]),
    [CLIENT, bytes(DIALOGUES.postgres[0], message("Q", "select 1\0"))],
    [SERVER, READY],
  ];
  const decoded = writes.map(([from, each]) => decode("a", from, each));
  expect(decoded.flatMap((each) => each?.requests ?? each?.responses ?? [])).toEqual([
    "(connect)",
    "select 1",
    "ready",
  ]);
});
