/** A store whose state is broken stops before it writes. */
import { afterEach, expect, test, vi } from "vitest";
import { Log } from "../../systems/blink/log.ts";
import * as blink from "../../systems/blink/node/index.ts";
import { Pages } from "../../systems/blink/pages.ts";
import { KEY_AT } from "../../systems/blink/record.ts";
import { Memtable } from "../../systems/lsm/memtable.ts";
import * as lsm from "../../systems/lsm/node/index.ts";
import { TableBuilder } from "../../systems/lsm/table/builder.ts";
import { Tree } from "../../systems/lsm/tree.ts";
import { freshDirectory } from "./engines.fixture.ts";

afterEach(() => void vi.restoreAllMocks());

/** Changes the arguments of every call of a method. */
function distort(prototype: object, method: string, change: (...given: never[]) => unknown[]): void {
  const original = prototype[method];
  vi.spyOn(prototype as never, method).mockImplementation(function (this: unknown, ...given: never[]) {
    return original.apply(this, change(...given));
  } as never);
}

const BUGS: [claim: string, engine: typeof lsm | typeof blink, plant: () => unknown][] = [
  ["ends where its log does", lsm, () => vi.spyOn(Memtable.prototype, "apply").mockReturnValueOnce()],
  [
    "entries of a table are in order",
    lsm,
    () => distort(TableBuilder.prototype, "add", (key, _sequence, ...rest) => [{ ...key, length: 0 }, 1, ...rest]),
  ],
  [
    "are disjoint",
    lsm,
    () =>
      distort(Tree.prototype, "install", (edit) => [
        edit.level > 0 ? { ...edit, added: [...edit.added, ...edit.added] } : edit,
      ]),
  ],
  [
    "recovery would apply again",
    lsm,
    () => distort(Tree.prototype, "install", (edit) => [{ ...edit, flushed: undefined }]),
  ],
  ["only to durable records", blink, () => vi.spyOn(Log.prototype, "sync").mockResolvedValue()],
  ["segments below the durable address", blink, () => distort(Log.prototype, "deleteBefore", () => [1e9])],
  [
    "only a page that exists",
    blink,
    () => distort(Pages.prototype, "commit", (step, [delta]) => [step, [delta.fill(9, 9, 13)]]),
  ],
];

test.each(BUGS)("the process ends unless it holds that … %s", async (claim, { open }, plant) => {
  const listeners = process.listeners("unhandledRejection");
  process.removeAllListeners("unhandledRejection");
  try {
    const directory = freshDirectory();
    const store = await open(directory);
    await store.write([{ key: "a", value: "1" }], { sync: true });
    const ended = new Promise((resolve) => process.once("unhandledRejection", resolve));
    plant();
    store
      .write([{ key: "b", value: "2" }])
      .then(() => store.compact())
      .catch(() => undefined);
    expect(await ended).toMatchObject({ cause: { claim: expect.stringContaining(claim) } });
    vi.restoreAllMocks();
    const reopened = await open(directory);
    expect(await reopened.get("a")).toEqual(Uint8Array.of(49));
    await reopened.close();
  } finally {
    for (const listener of listeners) process.on("unhandledRejection", listener);
  }
});

test("a B-link tree writes no page whose keys are out of order", async () => {
  const store = await blink.open(freshDirectory());
  for (const key of "xy") await store.insert(key, "1");
  distort(Pages.prototype, "commit", (step, records, ...rest) => [
    step,
    records.map((record) => record.map((byte, at) => (at >= KEY_AT && byte === 120 ? 122 : byte))),
    ...rest,
  ]);
  await expect(store.compact()).rejects.toThrow("keys out of order");
  await expect(store.insert("z", "1")).rejects.toThrow("keys out of order");
  await store.close().catch(() => undefined);
});
