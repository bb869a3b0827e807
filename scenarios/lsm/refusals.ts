/**
 * Invalid calls that the LSM tree must reject without any effect. The commit model detects a call that changes data.
 */
import type { Host } from "../../sim/host.ts";
import { openLsm } from "../../systems/lsm/lsm.ts";
import { KEY_BYTES_MAX, RANGE_DELETES_MAX } from "../../systems/lsm/options.ts";
import type { Lsm } from "../../systems/lsm/types.ts";
import { StorageError, type StorageErrorCode } from "../../systems/storage/store.ts";

type Refusal = readonly [code: StorageErrorCode, call: (lsm: Lsm, host: Host) => unknown];

const invalid = (call: Refusal[1]): Refusal => ["INVALID_ARGUMENT", call];
const badChange = (change: unknown): Refusal =>
  invalid((lsm) => lsm.write([{ key: "a", value: "refused" }, change as never]));
const badOptions = (options: unknown): Refusal => invalid((_, host) => openLsm(host, "/refused", options as never));

function withCursor(code: StorageErrorCode, range: unknown, isClosed: boolean, count: number): Refusal {
  return [
    code,
    (lsm) => {
      const cursor = lsm.iterator(range as never);
      if (isClosed) cursor.close();
      return cursor.nextMany(count).finally(() => cursor.close());
    },
  ];
}

export const REFUSALS: readonly Refusal[] = [
  ...[
    null,
    7,
    { key: 1, value: "" },
    { key: "k" },
    { key: "k".repeat(KEY_BYTES_MAX + 1), value: "" },
    { family: "unknown", key: "k", value: "" },
    { type: "delete-range", key: "b", end: "a" },
    { type: "unknown", key: "k", value: "" },
  ].map(badChange),
  ...[
    null,
    7,
    { unknown: 1 },
    { blockBytes: 1 },
    { levelRatio: 1_000 },
    { levelRatio: 2.5 },
    { paranoid: 1 },
    { families: [] },
    { families: null },
    { families: { "": {} } },
    { families: { ["f".repeat(256)]: {} } },
    { families: { f: null } },
    { families: { f: { unknown: () => null } } },
    { families: { f: { merge: 1 } } },
  ].map(badOptions),
  invalid((_, host) => openLsm(host, "relative")),
  invalid((lsm) => lsm.write("batch" as never)),
  invalid((lsm) => lsm.write(Array(RANGE_DELETES_MAX + 1).fill({ type: "delete-range", key: "a", end: "b" }))),
  invalid((lsm) => lsm.put("a", null as never)),
  invalid((lsm) => lsm.put("a", "refused", { sync: 1 as never })),
  invalid((lsm) => lsm.get(new Uint8Array(KEY_BYTES_MAX + 1))),
  invalid((lsm) => {
    const snapshot = lsm.snapshot();
    snapshot.release();
    snapshot.release();
    return lsm.get("a", { snapshot });
  }),
  withCursor("INVALID_ARGUMENT", null, false, 1),
  withCursor("INVALID_ARGUMENT", { reverse: 1 }, false, 1),
  withCursor("INVALID_ARGUMENT", {}, false, 0),
  withCursor("INVALID_ARGUMENT", {}, false, 1.5),
  withCursor("CLOSED", {}, true, 1),
];

/** Calls that a closed database must reject with the code CLOSED. */
export const AFTER_CLOSE: readonly Refusal[] = [
  ["CLOSED", (lsm) => lsm.get("a")],
  ["CLOSED", (lsm) => lsm.delete("a")],
  ["CLOSED", (lsm) => lsm.iterator()],
  ["CLOSED", (lsm) => lsm.snapshot()],
  ["CLOSED", (lsm) => lsm.flush()],
  ["CLOSED", (lsm) => lsm.compact()],
];

export async function checkRefusal([code, call]: Refusal, lsm: Lsm, host: Host): Promise<void> {
  let isRefused = false;
  try {
    await call(lsm, host);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    isRefused = error.code === code;
  }
  host.always(isRefused, "bad-calls-are-refused");
}
