/** For each engine: the writes that made its stored samples, and a read of everything. */
import type * as blink from "../../systems/blink/node/index.ts";
import type * as lsm from "../../systems/lsm/node/index.ts";

const text = (bytes: Uint8Array | undefined): string => Buffer.from(bytes ?? []).toString();

async function linesOf(space: lsm.Family | blink.Tree): Promise<string[]> {
  const lines: string[] = [];
  for await (const [key, value] of space.iterator({})) lines.push(`${text(key)}=${text(value)}`);
  return lines;
}

export const LSM_OPTIONS: lsm.LsmOptions = {
  memtableBytes: 1_024,
  families: { sold: { merge: (sum, operand) => Buffer.from(`${text(sum)}+${text(operand)}`) } },
};

/** Leaves tables on two levels, a pending range delete, and synced batches in a log. */
export async function writeLsm(db: lsm.Lsm): Promise<void> {
  for (let i = 0; i < 120; i++) {
    await db.put(`k${(i * 7) % 50}`, `value ${i}`);
    if (i % 20 === 0) await db.family("sold").merge("tea", `${i}`);
    if (i === 40) await db.compact();
    if (i === 50) await db.deleteRange("k2", "k3");
  }
  await db.write(
    [
      { key: "k1", value: null },
      { key: "last", value: "é" },
    ],
    { sync: true },
  );
}

export async function readLsm(db: lsm.Lsm): Promise<unknown> {
  return await Promise.all(db.familyNames().map(async (name) => [name, await linesOf(db.family(name))]));
}

export const BLINK_OPTIONS: blink.BlinkOptions = { pageBytes: 128, segmentBytes: 4_096 };

/** Leaves split pages in two trees, reserved ids, a snapshot, and synced records behind it. */
export async function writeBlink(db: blink.Blink): Promise<void> {
  const stock = await db.openTree("stock");
  for (let i = 0; i < 60; i++) {
    await db.insert(`k${(i * 7) % 50}`, `value ${i}`);
    if (i % 20 === 0) await stock.insert(`order ${await db.generateId()}`, `${i}`);
    if (i === 40) await db.compact();
  }
  await db.write(
    [
      { key: "k1", value: null },
      { tree: stock, key: "last", value: "é" },
    ],
    { sync: true },
  );
}

export async function readBlink(db: blink.Blink): Promise<unknown> {
  await db.verify();
  const names = await db.treeNames();
  const trees = await Promise.all(names.map(async (name) => [name, await linesOf(await db.openTree(name))]));
  return { trees, hasNewIds: (await db.generateId()) > 2 };
}
