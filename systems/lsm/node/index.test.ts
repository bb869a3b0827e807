import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { crc32OfRange } from "../../kit/checksum.ts";
import { nativeCrc32 } from "../../storage/node/directory.ts";
import { entriesOf } from "../memory-disk.fixture.ts";
import { open } from "./index.ts";

test("a checkpoint is a database of its own, and never overwrites anything", async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-lsm-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const [original, copy] = [path.join(folder, "original"), path.join(folder, "backups", "copy")];
  const lsm = await open(original);
  await lsm.put("a", "1");
  await lsm.checkpoint(copy);
  await lsm.put("b", "2");
  for (const used of [copy, original, folder])
    await expect(lsm.checkpoint(used)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  await lsm.put("c", "3");
  await lsm.close();
  const restored = await open(copy);
  expect(await entriesOf(restored.iterator())).toEqual(["a=1"]);
  await restored.close();
});

test("the native checksum is the same function as the simulated one", () => {
  const bytes = Uint8Array.from({ length: 1_000 }, (_, i) => i * i);
  for (const [start, end, before] of [
    [0, 1_000, 0],
    [4, 900, 7],
    [1, 200, 0xffff_ffff],
    [3, 20, 1],
  ] as const)
    expect(nativeCrc32(bytes, start, end, before)).toBe(crc32OfRange(bytes, start, end, before));
});
