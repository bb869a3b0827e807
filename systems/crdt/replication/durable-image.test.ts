/** What a disk holds durably, read without its replica. */
import { expect, it } from "vitest";
import { Clock } from "../causal/clock.ts";
import { type DurableFile, DurableImageReader } from "./durable-image.ts";
import { frame } from "../../kit/frame.ts";
import { hash64 } from "./observation.ts";
import { encodeRecord, type StoreRecord } from "./record.ts";

const bytes = Uint8Array.of(1, 2, 3);
const delta = (from: number, through: number, key = ""): StoreRecord => ({
  kind: "delta",
  key,
  actor: "a",
  from,
  through,
  bytes,
});
const state = (count: number): StoreRecord => ({
  kind: "state",
  key: "",
  seen: Clock.of([{ actor: "a", counter: count }]),
  bytes,
});
const operation = (sequence: number, needs: number): StoreRecord => ({
  kind: "operation",
  actor: "a",
  sequence,
  needs: needs === 0 ? new Clock() : Clock.of([{ actor: "b", counter: needs }]),
  bytes,
});

function file(name: string, ...records: readonly StoreRecord[]): { path: string; bytes: Uint8Array } {
  return {
    path: `/crdt/${name}`,
    bytes: Uint8Array.from(records.flatMap((record) => [...frame(encodeRecord(record))])),
  };
}

/** How many updates of a are found, by key. */
function countsOf(...files: readonly DurableFile[]): { readonly [key: string]: number } {
  return Object.fromEntries([...new DurableImageReader().read(files).seen].map(([key, seen]) => [key, seen.get("a")]));
}

it("finds a snapshot and what the journal adds to it, object by object", () => {
  const files = [file("journal-3", delta(3, 3), delta(4, 5), delta(1, 1, "k")), file("snapshot-3", state(2))];
  expect(countsOf(...files)).toEqual({ "": 5, k: 1 });
  const { states } = new DurableImageReader().read(files);
  expect(states.map(({ seen, stateHash }) => [seen.get("a"), stateHash])).toEqual([[2, hash64(bytes)]]);
});

it("skips the records that follow a missing update, and reads only the newest pair of files", () => {
  expect(countsOf(file("snapshot-1", state(2)), file("journal-1", delta(4, 4), delta(5, 5)))).toEqual({ "": 2 });
  expect(countsOf(file("journal-1", operation(1, 0), operation(2, 1), operation(3, 0)))).toEqual({ "": 1 });
  expect(countsOf(file("journal-1", delta(2, 2)), file("snapshot-2", state(7)))).toEqual({ "": 7 });
});

it("counts nothing behind a torn record, nor a snapshot that has no name yet", () => {
  const { path, bytes: whole } = file("journal-1", delta(1, 1), delta(2, 2));
  expect(countsOf({ path, bytes: whole.subarray(0, -1) }, file("snapshot-2.tmp", state(9)))).toEqual({ "": 1 });
  expect(countsOf()).toEqual({});
});

it("follows a journal that grows, is torn, is cut and is written over", () => {
  const reader = new DurableImageReader();
  const two = file("journal-1", delta(1, 1), delta(2, 2));
  const torn = { ...two, bytes: two.bytes.subarray(0, -1) };
  const versions = [file("journal-1", delta(1, 1)), torn, two, two, file("journal-1", delta(1, 3), delta(4, 4)), torn];
  expect(versions.map((version) => reader.read([version]).seen.get("")?.get("a"))).toEqual([1, 1, 2, 2, 4, 1]);
});

it("starts over when an earlier file changes, grows or disappears", () => {
  const reader = new DurableImageReader();
  const journal = file("journal-1", delta(3, 3));
  const snapshots = [[state(2)], [state(1)], [state(1), state(2)]].map((records) => [file("snapshot-1", ...records)]);
  const images = [...snapshots, []].map((files) => reader.read([journal, ...files]).seen.get(""));
  expect(images.map((seen) => seen?.get("a"))).toEqual([3, 1, 3, 0]);
});
