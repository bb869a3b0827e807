/** The journal of a replica after damage and after crashes, with and without peers. */
import { expect, test } from "vitest";
import { checkEveryCrash } from "../../run/crash/check-every-crash.ts";
import type { Host } from "../../sim/host.ts";
import { sweep } from "../../tests/sweep.ts";
import { readFile, replaceFile } from "./files.ts";
import { Journal } from "./journal.ts";
import type { Protection } from "./journal-damage.ts";
import { inProgram } from "./program.fixture.ts";

const ALONE = { hasPeers: false, skipsDamage: false };
const SEAL_BYTES = 10;

/** Opens a list of numbers, as another boot would. Without `protection`, it writes the format of 0.11.0. */
async function openList(host: Host, protection?: Protection) {
  const all: number[] = [];
  const recordOf = (number: number) => Uint8Array.of(1, 0, 0, 0, number);
  const journal = await Journal.open(host, {
    ...{ folder: "/list", name: "list", bytesMax: 1_000, protection },
    absorb: (record) => all.push(record[4]!) > 0,
    snapshot: () => all.map(recordOf),
  });
  return { all, append: (number: number) => journal.append(recordOf(number)) };
}

/** Leaves 1 and 2 in snapshot-2, and 3 to 5 in journal-2. */
async function fill(host: Host, protection?: Protection) {
  for (const numbers of [
    [1, 2],
    [3, 4, 5],
  ]) {
    const { append } = await openList(host, protection);
    for (const number of numbers) await append(number);
  }
  return await filesOf(host);
}

async function filesOf(host: Host): Promise<Record<string, Uint8Array>> {
  const read = async (name: string) => [name, await readFile(host, `/list/${name}`)];
  return Object.fromEntries(await Promise.all((await host.disk.list("/list")).map(read)));
}

const put = (host: Host, name: string, bytes: Uint8Array) => replaceFile(host, { folder: "/list", name }, bytes);
const flipped = (bytes: Uint8Array, i: number) => bytes.with(i, bytes[i]! ^ (1 << (i % 8)));

test("no crash makes the only copy refuse, lose a record, or keep a damaged file", async () => {
  const { verdict, text } = await checkEveryCrash(
    {
      program: (host) => host,
      workload: async (host, note) => {
        for (const batch of [[1, 2, 3], [4]]) {
          const { append } = await openList(host, ALONE);
          await Promise.all(batch.map((one) => append(one).then(() => note(one))));
        }
      },
      verify: async (host, notes) => {
        const { all } = await openList(host, ALONE);
        expect(all).toEqual([1, 2, 3, 4].slice(0, Math.max(notes.length, all.length)));
        expect((await host.disk.list("/list")).join()).not.toContain("damaged");
      },
    },
    { sectorBytes: 16, checksMax: sweep(100, 10_000), recoveryChecksMax: sweep(40, 10_000) },
  );
  expect(verdict, text).toBe("held");
}, 600_000);

test("the only copy refuses a flipped bit anywhere before its last seal, and changes nothing", () =>
  inProgram(async (host) => {
    const files = await fill(host, ALONE);
    for (const [name, bytes] of Object.entries(files)) {
      for (let i = 0; i < bytes.length - SEAL_BYTES; i++) {
        await put(host, name, flipped(bytes, i));
        await expect(openList(host, ALONE)).rejects.toThrow(new RegExp(`${name} is damaged.*skipsDamage: true`));
        expect(await filesOf(host)).toEqual({ ...files, [name]: flipped(bytes, i) });
      }
      await put(host, name, bytes);
    }
  }));

test("an emptied snapshot is damage, although 0.11.0 wrote empty snapshots", () =>
  inProgram(async (host) => {
    await openList(host);
    expect((await filesOf(host))["snapshot-1"]).toHaveLength(0);
    await openList(host, ALONE);
    await put(host, "snapshot-2", new Uint8Array(0));
    await expect(openList(host, ALONE)).rejects.toThrow("snapshot-2 is damaged at byte 0");
  }));

test.each([
  [{ ...ALONE, hasPeers: true }, ALONE, 45],
  [{ ...ALONE, skipsDamage: true }, ALONE, 45],
  [{ ...ALONE, skipsDamage: true }, undefined, 25],
])("with %o, the intact records are loaded, and no damaged file is erased or overwritten", (lenient, writer, offset) =>
  inProgram(async (host) => {
    const files = await fill(host, writer);
    const versions = [flipped(files["journal-2"]!, offset), flipped(files["journal-2"]!, offset - 1)];
    for (const bytes of versions) {
      await put(host, "snapshot-2", files["snapshot-2"]!);
      await put(host, "journal-2", bytes);
      await expect(openList(host, ALONE)).rejects.toThrow("journal-2 is damaged");
      expect((await openList(host, lenient)).all).toEqual([1, 2, 3, 5]);
      expect((await openList(host, ALONE)).all).toEqual([1, 2, 3, 5]);
      for (const name of ["snapshot-4", "journal-4"]) await host.disk.unlink(`/list/${name}`);
    }
    expect(await filesOf(host)).toEqual({ "journal-2.damaged": versions[0], "journal-2.damaged-2": versions[1] });
  }),
);

test("a torn tail of 0.11.0 recovers by itself", () =>
  inProgram(async (host) => {
    await put(host, "journal-2", (await fill(host))["journal-2"]!.slice(0, -3));
    expect((await openList(host, ALONE)).all).toEqual([1, 2, 3, 4]);
  }));
