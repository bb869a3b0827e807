/** One message of each variant of the network protocols. Fields differ from each other, so that a swap shows. */
import { PACKET_CODEC } from "../../systems/balancer/packet.ts";
import { Clock } from "../../systems/crdt/causal/clock.ts";
import { keyedCodec } from "../../systems/crdt/replication/keyed-message.ts";
import { replicaCodec } from "../../systems/crdt/replication/message.ts";
import { opCodec } from "../../systems/crdt/replication/op-message.ts";
import { crc32 } from "../../systems/kit/checksum.ts";
import { COMMANDS } from "../../systems/kv/command.ts";
import { kvCodec } from "../../systems/kv/protocol.ts";
import { pingCodec } from "../../systems/membership/detector/ping.ts";
import { swimCodec } from "../../systems/membership/detector/swim-message.ts";
import { gmCodec } from "../../systems/membership/gm/message.ts";
import { makeRecord } from "../../systems/membership/gm/record.ts";
import { entropyCodec } from "../../systems/membership/kv/message.ts";
import { multicastCodec } from "../../systems/membership/multicast/message.ts";
import { overlayCodec } from "../../systems/membership/overlay/message.ts";
import { makeBranch } from "../../systems/membership/route/branch.ts";
import { raftCodec } from "../../systems/raft/codec.ts";

const bytes = Uint8Array.of(7, 8);
const seen = Clock.of([{ actor: "a", counter: 9 }]);
const words = (text) => text.split(" ");
/** Numbers its fields in the order given. */
const numbered = (names, first = 1) => Object.fromEntries(words(names).map((name, i) => [name, first + i]));

const entry = { index: 5, term: 3, data: bytes, checksum: crc32(bytes) };
const chunk = { ...numbered("snapshotIndex snapshotTerm snapshotChecksum totalBytes offset", 4), data: bytes };
const raft = Object.entries({
  append: {
    ...numbered("prevIndex prevTerm commit", 4),
    entries: [entry, { ...entry, index: 6, isConfiguration: true }],
  },
  "append-reply": { isSuccess: true, ...numbered("index hintIndex hintTerm", 4) },
  heartbeat: { commit: 4, round: 5 },
  "heartbeat-reply": { round: 4 },
  vote: { lastIndex: 4, lastTerm: 5, isTransfer: true },
  "vote-reply": { isGranted: true },
  "pre-vote": { lastIndex: 4, lastTerm: 5, isTransfer: false },
  "pre-vote-reply": { isGranted: false },
  "snapshot-chunk": chunk,
  "snapshot-reply": { snapshotIndex: 4, nextOffset: 5 },
  "timeout-now": {},
  "read-index": { context: 4 },
  "read-index-reply": { context: 4, isConfirmed: true, index: 5 },
  forward: { context: 4, data: bytes },
  "repair-request": { index: 4, offset: 5 },
  "repair-chunk": chunk,
}).map(([kind, fields]) => ({ cluster: 9, message: { kind, from: 1, to: 2, term: 3, ...fields } }));

const writes = [
  { f: "put", key: "k", value: "é" },
  { f: "delete", key: "k" },
  { f: "cas", key: "k", value: ["a", "b"] },
].map((write) => ({ kind: "write", session: 2, sequence: 3, write }));
const subjects = [
  null,
  { kind: "register", client: "c", registration: 4 },
  { kind: "write", session: 4, sequence: 5 },
  { kind: "get", key: "k" },
];
const statuses = words("ok not-leader unknown-session stale-sequence retry");
const reply = { kind: "reply", value: "v", isSwapped: true, session: 2, leader: 3 };
const kv = [
  { kind: "register", registration: 2 },
  { kind: "get", key: "k", isStaleOk: true },
  ...writes,
  ...subjects.map((subject, i) => ({ ...reply, status: statuses[i], subject })),
].map((message) => ({ ...message, request: 1 }));
const commands = writes.map(({ write }) => ({ from: 1, number: 4, client: "2", sequence: 3, command: write }));

const overlay = [
  { kind: "join", ref: 300 },
  { kind: "join-success", ref: 1, passive: ["p"] },
  { kind: "join-deny", ref: 1, active: ["a"] },
  { kind: "forward-join", node: "n", ttl: 1, seen: ["s"] },
  { kind: "neighbour", ref: 2, isHigh: true },
  { kind: "neighbour-accept", ref: 1 },
  { kind: "neighbour-deny", ref: 1, passive: ["p"] },
  { kind: "disconnect" },
  { kind: "shuffle", node: "n", ttl: 1, active: ["a"], passive: ["p"] },
  { kind: "shuffle-reply", combined: ["a", "p"] },
];
const news = words("alive suspect dead").map((condition) => ({ node: "n", condition, incarnation: 4 }));
const swim = [
  { kind: "ping", isRelayed: true },
  { kind: "ack" },
  { kind: "ping-request", target: "t" },
  { kind: "relayed-ack", target: "t", targetIncarnation: 3 },
].map((message) => ({ ...message, sequence: 1, incarnation: 2, news }));
const ping = words("ping pong").map((kind) => ({ kind, ...numbered("boot sequence sentUs") }));
const version = { node: "n", epoch: 1, clock: 2 };
const gm = [
  { type: "records", records: [makeRecord(version, ["a", "b"])], ttls: [3] },
  { type: "summary", summary: { count: 2, high: 0xfedcba98, low: 3 }, isAnswer: true },
  { type: "digest", after: "a", through: "z", versions: [version] },
  { type: "want", nodes: ["n"] },
  { type: "ages", ages: [{ ...version, ageUs: 4 }] },
  { type: "tags", message: { type: "records", records: [makeRecord(version, ['{"a":"b"}'])], ttls: [3] } },
];
const name = { origin: "o", boot: 1, number: 2 };
const children = [makeBranch("a", [makeBranch("b", [])])];
const multicast = [
  { type: "packet", packet: { ...name, topic: "t", payload: bytes }, children, ttl: 3 },
  ...words("have graft").map((type) => ({ type, names: [name] })),
];
const entropy = [
  { type: "page", ...numbered("boot walk page"), keys: words("k l").map((key) => ({ key, clock: seen })) },
  { type: "answer", ...numbered("boot walk page"), wanted: ["k"] },
  { type: "entry", boot: 1, bytes },
];

const client = { source: 1, protocol: "tcp", address: "a", port: 2 };
const balancer = { boot: 1, connection: 2 };
const backend = { ...balancer, protocol: "udp", port: 3 };
const request = { request: 4, payload: "p" };
const packets = Object.entries({
  resolve: { source: 1, name: "n" },
  resolved: { source: 1, name: "n", address: "a" },
  open: client,
  end: client,
  send: { ...client, ...request },
  accept: { source: 1, via: "v" },
  reply: { source: 1, ...request, server: "s", via: "v" },
  refuse: { source: 1, reason: "r" },
  syn: backend,
  fin: backend,
  ask: { ...backend, ...request },
  "syn-ack": balancer,
  reset: balancer,
  answer: { ...balancer, ...request, server: "s" },
  command: { source: 1, task: "t", action: "a", argument: "x" },
  done: { source: 1, task: "t", action: "a", result: "r" },
}).map(([type, fields]) => ({ type, ...fields }));

const withBoots = (messages) => messages.map((message) => ({ ...message, boot: 1, of: 2 }));
const transfers = [
  { type: "want", seen, transfer: 4, offset: 5 },
  { type: "part", transfer: 4, offset: 5, total: 7, bytes },
  { type: "report", seen, boots: Clock.of([{ actor: "b", counter: 4 }]), time: 5 },
];
const replica = [
  { type: "ack" },
  { type: "gap" },
  { type: "delta", from: 4, through: 5, bytes },
  { type: "digest", bytes },
  ...transfers,
].map((message) => ({ ...message, have: 3 }));
const operations = [
  { type: "operations", entries: [{ kind: "operation", actor: "a", sequence: 3, needs: seen, bytes }] },
  { type: "have", durable: seen, isGap: true },
  ...transfers,
];
const digest = "0123456789abcdef";
const keyed = [
  { type: "nodes", level: 1, nodes: [{ index: 15, digest }] },
  { type: "bucket", index: 3, isFirst: false, isLast: true, entries: [{ key: "k", digest }] },
  { type: "objects", records: [{ kind: "state", key: "k", seen, bytes }] },
  { type: "want", keys: ["k"] },
  { type: "have", acks: [{ key: "k", count: 3 }] },
];

export const WIRE_SAMPLES = {
  raft: [raftCodec, raft],
  kv: [kvCodec, kv],
  "kv commands": [COMMANDS, commands],
  overlay: [overlayCodec, overlay],
  swim: [swimCodec, swim],
  ping: [pingCodec, ping],
  "global membership": [gmCodec, gm],
  multicast: [multicastCodec, multicast],
  "anti-entropy": [entropyCodec, entropy],
  balancer: [PACKET_CODEC, packets],
  replicas: [replicaCodec, withBoots(replica)],
  "replicas of operations": [opCodec, withBoots(operations)],
  "keyed replicas": [keyedCodec, withBoots(keyed)],
};
