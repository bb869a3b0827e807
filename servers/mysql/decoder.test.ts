import * as fc from "fast-check";
import { expect, test } from "vitest";
import { COMMAND, command, errorPayload, framed, loginPayload, Packets } from "./wire.ts";
import { mysqlDatabaseIn } from "./decoder.ts";
import { trafficDecoder } from "../traffic.ts";
import { sweep } from "../../tests/sweep.ts";

const [CLIENT, SERVER] = [
  { host: "api", port: 50_000 },
  { host: "db", port: 3306 },
];
const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const string = (text) => bytes([text.length], text);
const column = (name, type) =>
  bytes(...["def", "app", "t", "t", name, name].map(string), [12, 45, 0, 0, 0, 0, 0, type, 0, 0, 0, 0, 0]);
const ok = (affected = 0, id = 0, status = 2) => bytes([0, affected, id, status, 0, 0, 0]);
const EOF = bytes([0xfe, 0, 0, 2, 0]);
const LOGIN = framed([loginPayload({ flags: 0, mariadbFlags: 0, collation: 45, user: "app", database: "shop" })], 1);
const COLUMNS = [column("n", 3), column("at", 12), EOF];
const EXECUTE = bytes([COMMAND.execute, 7, 0, 0, 0, 0, 1, 0, 0, 0, 4, 1, 253, 0, 1, 0, 6, 0], string("it's"), [0xff]);

/** Each request with its response. */
const DIALOGUE = [
  [command(COMMAND.query, "insert into t values ()"), [ok(1, 5)]],
  [
    command(COMMAND.query, "BEGIN; SELECT * FROM t"),
    [ok(0, 0, 8), bytes([2]), ...COLUMNS, bytes(string("1"), [0xfb]), EOF],
  ],
  [
    command(COMMAND.prepare, "SELECT '?', ?, ?, ?"),
    [bytes([0, 7, 0, 0, 0, 2, 0, 3, 0, 0, 0, 0]), ...Array(3).fill(column("?", 6)), EOF, ...COLUMNS],
  ],
  [EXECUTE, [bytes([2]), ...COLUMNS, bytes([0, 0, 9, 0, 0, 0, 7, 0xe8, 7, 1, 2, 3, 4, 5]), EOF]],
  [bytes([COMMAND.close, 7, 0, 0, 0]), []],
  [command(COMMAND.query, "DELETE FROM t"), [errorPayload(1213, "40001", "Deadlock")]],
];

function decoded(writes) {
  const decode = trafficDecoder();
  return writes.flatMap(([from, written]) => {
    const found = decode("1", from, written);
    return found?.requests ?? found?.responses ?? [];
  });
}

const START = [
  [SERVER, framed([bytes("\x0a8.0.0\0")], 0)],
  [CLIENT, LOGIN],
  [SERVER, framed([ok()], 2)],
];

test("statements show with their parameters and results, however the bytes are cut", () => {
  const writes = DIALOGUE.flatMap(([request, response]) => [
    [CLIENT, framed([request], 0)],
    [SERVER, framed(response, 1)],
  ]);
  const single = writes.flatMap(([from, all]) => [...all].map((byte) => [from, bytes([byte])]));
  for (const each of [writes, single])
    expect(decoded([...START, ...each])).toEqual([
      ...["(connect)", "ready", "insert into t values ()", "INSERT 1: {insertId: 5}"],
      ...["BEGIN; SELECT * FROM t", "OK; {n: 1, at: null}", "(prepare)", "ready"],
      ...["SELECT '?', 'it''s', -1, NULL", "{n: 9, at: 2024-01-02 03:04:05}", "DELETE FROM t", "ERROR 1213: Deadlock"],
    ]);
  expect([LOGIN, LOGIN.subarray(1)].map(mysqlDatabaseIn)).toEqual(["shop", ""]);
});

test("damaged packets do not throw", () => {
  const damage = (payload, at, byte) =>
    Buffer.from(payload.map((each, i) => (i === at ? byte : each)).subarray(0, 3 * at + 1));
  const damaged = fc.property(fc.nat(40), fc.nat(255), fc.nat(25), (at, byte, chosen) => {
    let count = 0;
    const write = (payloads, first) =>
      framed(
        payloads.map((each) => (count++ === chosen ? damage(each, at, byte) : each)),
        first,
      );
    decoded([
      ...START,
      ...DIALOGUE.flatMap(([request, response]) => [
        [CLIENT, write([request], 0)],
        [SERVER, write(response, 1)],
      ]),
    ]);
  });
  fc.assert(damaged, { seed: 1, numRuns: sweep(500, 2_000) });
});

test("a payload of 16 MiB or more is split and joined", () => {
  for (const size of [0xff_ffff, 0x100_0000]) {
    const packets = new Packets();
    packets.add(framed([Buffer.alloc(size), bytes("a")], 0));
    expect([packets.next(), packets.next()].map(({ payload, sequence }) => [payload.length, sequence])).toEqual([
      [size, 1],
      [1, 2],
    ]);
  }
});
