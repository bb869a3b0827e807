/** The rows in the engine against rows in memory, and clusters whose nodes have an engine. */
import { expect, test } from "vitest";
import type { Host } from "../../../sim/host.ts";
import { Random } from "../../../sim/random.ts";
import { concatenate } from "../../kit/bytes.ts";
import { readFile, replaceFile } from "../../kit/files.ts";
import { inProgram } from "../../kit/program.fixture.ts";
import { BYTES, encode } from "../../kit/shape.ts";
import { type Cluster, COUNTERS, withCluster } from "../cluster.fixture.ts";
import { RetryError } from "../errors.ts";
import { Registry } from "../registry.ts";
import { type Item, SortedRows } from "../sorted-rows.ts";
import { startRangeNode } from "../start.ts";
import { emptyState, FRONT, frontOf, StateCodec } from "../state.ts";
import { Engine } from "./engine.ts";
import { ImageParser, readImage } from "./images.ts";
import { headWrite } from "./layout.ts";
import { engineSettingsOf } from "./options.ts";
import { StoredRows } from "./stored-rows.ts";

const lsm = {
  memtableBytes: 512,
  blockBytes: 64,
  tableBytes: 512,
  level1Bytes: 1_024,
  cacheBytes: 512,
  indexBytes: 600,
};
const engine = { cacheBytes: 2_000, unsavedBytes: 4_096, prefetchKeysMin: 2, lsm };
const services = new Map([[1, { ...COUNTERS, row: BYTES, isPending: (row: string) => row.length % 3 === 0 }]]);
const codec = new StateCodec(services);
const members = [{ id: 1, node: "n1", store: 1 }];
const descriptor = { id: 7, start: "\x01", end: null, generation: 1, revision: 1, members };
const plain = (items: readonly Item[]): string => items.map(({ key, row, bytes }) => `${key}=${row}/${bytes}`).join();

async function compareWithMemory(host: Host, random: Random): Promise<string> {
  const opened = (await Engine.open(host, "/engine", engineSettingsOf(host, engine))) as Engine;
  const model = new SortedRows([]);
  const key = (): string => `\x01${random.below(60)}`;
  let rows = new StoredRows(opened, services, { range: 7, side: 0 }, { count: 0, bytes: 0 });
  let saving = Promise.resolve();
  const save = (): Promise<void> => {
    const front = encode(FRONT, frontOf(emptyState(descriptor, 0, 0), rows.count));
    return rows.save(headWrite(7, { member: 1, side: 0, bytes: rows.bytes, position: new Uint8Array(0), front }));
  };
  for (let i = 0; i < 3_000; i++) {
    const [changed, row] = [key(), "v".repeat(random.below(20))];
    const isPut = random.below(3) > 0;
    const batch = i % 200 < 100 ? [...new Set([changed, key(), key()])].sort() : [];
    rows.prefetch(batch.length, (at) => batch[at]!);
    if (batch.some((one) => one <= changed && rows.get(one) !== model.get(one))) return `prefetch at step ${i}`;
    for (const each of [rows, model])
      isPut ? each.put({ key: changed, row, bytes: changed.length + row.length + 1 }) : each.delete(changed);
    const start = key();
    const span = { start, end: random.pick([null, key(), `${start}\0`]) };
    const [isBackward, limit] = [i % 2 === 0, random.between(1, 40)];
    const [found, wanted, pending, due]: Item[][] = [[], [], [], []];
    rows.scan(span, (item) => found.push(item) < limit, isBackward);
    model.scan(span, (item) => wanted.push(item) < limit, isBackward);
    rows.scanPending(span, (item) => void pending.push(item));
    model.scan(span, (item) => void (item.row.length % 3 === 0 && due.push(item)), false);
    const isSame =
      plain(found) === plain(wanted) && plain(pending) === plain(due) && rows.get(start) === model.get(start);
    if (!isSame || rows.bytes !== model.bytes || rows.count !== model.items.length) return `differs at step ${i}`;
    if (i % 400 === 0 && plain(rows.cut(start).items) !== plain(model.cut(start).items)) return `cut at step ${i}`;
    if (i % 7 === 0) await host.timers.sleep(random.below(2_000));
    if (i % 20 > 0) continue;
    await saving;
    saving = save();
  }
  await saving;
  await save();
  const pieces: Uint8Array[] = [];
  for await (const piece of readImage(opened, rows.space, opened.snapshot())) pieces.push(piece);
  const image = concatenate(pieces);
  if (image.join() !== codec.encode({ ...emptyState(descriptor, 0, 0), rows: model }).join())
    return "the image differs";
  const parser = new ImageParser({ codec, services }, opened, { range: 7, side: 1 });
  for (let at = 0, length = 0; at < image.length; at += length) {
    length = random.between(1, 30);
    await opened.write(parser.add(image.slice(at, at + length)), { sync: false });
  }
  const { writes, bytes } = parser.finish();
  await opened.write(writes, { sync: true });
  rows = new StoredRows(opened, services, { range: 7, side: 1 }, { count: 0, bytes });
  if (plain(rows.items) !== plain(model.items) || bytes !== model.bytes) return "the parsed image differs";
  const short = new ImageParser({ codec, services }, opened, { range: 8, side: 0 });
  short.add(image.slice(0, -1));
  expect(() => short.finish()).toThrow();
  return "same";
}

test("stored rows behave as rows in memory, also during a save, and their image is a snapshot's bytes", () =>
  withCluster({ nodes: ["n1"] }, async ({ ask }) => {
    expect(await ask(({ host }) => compareWithMemory(host, new Random("stored-rows", "test")))).toBe("same");
  }));

test("rows that a snapshot is about to replace refuse the reads of leftover work", () =>
  inProgram(async (host) => {
    const opened = (await Engine.open(host, "/engine", engineSettingsOf(host, engine))) as Engine;
    const rows = new StoredRows(opened, services, { range: 7, side: 0 }, { count: 0, bytes: 0 });
    rows.put({ key: "\x01a", row: "v", bytes: 4 });
    expect(rows.get("\x01a")).toBe("v");
    rows.retire();
    expect(() => rows.get("\x01a")).toThrow(RetryError);
    expect(() => rows.scan({ start: "\x01", end: null }, () => true, false)).toThrow(RetryError);
  }));

const KEYS = Array.from({ length: 40 }, (_, i) => `key-${i}`);

async function addToAll({ ask }: Cluster): Promise<void> {
  for (const key of KEYS) await ask(({ add }) => add(key, 1));
}

function agree({ replicasOn }: Cluster): boolean {
  const states = ["n1", "n2", "n3"].map((node) => replicasOn(node).find(({ range }) => range === 2));
  const isVoter = states.every((view) => view?.state != null && view.voters.includes(view.member));
  return isVoter && new Set(states.map((view) => view!.state!.checksum())).size === 1;
}

const raft = { snapshotThresholdEntries: 10, snapshotKeepEntries: 1, chunkBytes: 100 };
const checked = { ...engine, isChecked: true };

test("nodes with and without an engine exchange snapshots, and a migrated node needs its engine", () =>
  withCluster({ raft }, async (cluster) => {
    const { control, ask, until, reconfigure, serving } = cluster;
    const installs = (): number => control.world.properties.marks.get("raft.snapshot-installed") ?? 0;
    await addToAll(cluster);
    for (const node of ["n1", "n2", "n3"]) {
      const before = installs();
      control.kill(node);
      await addToAll(cluster);
      if (node !== "n3") reconfigure(node, { engine: checked });
      control.boot(node);
      await until(() => agree(cluster) && serving().length === 2);
      expect(installs()).toBeGreaterThan(before);
    }
    expect(await ask(({ add }) => add(KEYS[0], 0))).toBe(4);
    expect(await ask(({ host }) => Registry.open(host, "n1", 0), "n1")).toMatchObject({
      message: "/ranges has its rows in an engine, so the node needs the option engine.",
    });
  }));

test("a node that reads a damaged table exits, verifies its engine, and joins as a new store", () =>
  withCluster({ raft, engine: checked }, async (cluster) => {
    const { control, ask, until } = cluster;
    await addToAll(cluster);
    await control.run(control.nowUs + 1_000_000);
    const folder = "/ranges/engine-1";
    await ask(async ({ host }) => {
      for (const name of (await host.disk.list(folder)).filter((each) => each.endsWith(".table"))) {
        const bytes = (await readFile(host, `${folder}/${name}`))!;
        await replaceFile(host, { folder, name }, bytes.fill(0, 0, bytes.length >> 1));
      }
    }, "n1");
    control.kill("n1");
    control.boot("n1");
    await until(() => control.stateOf("n1") === "down");
    control.boot("n1");
    await addToAll(cluster);
    await until(() => agree(cluster));
    expect(control.world.properties.marks.get("ranges.engine-damaged")).toBe(1);
    expect(await ask(({ host }) => host.disk.list(folder), "n1")).toContain("SUSPECT");
    expect(await ask(({ add }) => add(KEYS[0], 0))).toBe(2);
  }));

test("invalid options of the engine are refused", () =>
  withCluster({ nodes: ["n1"] }, async ({ ask }) => {
    const refusalOf = async (wrong: object) =>
      (await ask(({ host }) => startRangeNode(host, { nodes: ["client"], services: [], engine: wrong }))).message;
    expect(await refusalOf({ cache: 1 })).toContain(`The engine has no option "cache". Did you mean "cacheBytes"?`);
    expect(await refusalOf({ unsavedBytes: 0 })).toBe("unsavedBytes is 0: it has to be an integer from 1.");
    expect(await refusalOf({ lsm: { blockBytes: 1 } })).toMatch(/^In engine.lsm: The option blockBytes/);
  }));
