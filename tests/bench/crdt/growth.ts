/**
 * How the cost of a small change grows with the document, beside Yjs, in processor time. Each shape is measured at one
 * size and at ten times that size. SEEDBED_BENCH_SIZE sets the smaller size, which is 10,000 by default.
 *
 * A shape is built in one document, and loaded into a peer that has a `SnapshotStore`, or in Yjs an observer. A round
 * makes 50 edits, of which some delete, and brings them to the peer. A figure is the median of 9 rounds, after a warm-up
 * in a small document. A first catch-up is measured once.
 */
import { setTimeout as sleep } from "node:timers/promises";
import * as Y from "yjs";
import * as crdt from "../../../systems/crdt/index.ts";
import { headline, keptMb, median, secondsOf } from "../measure.ts";
import { type Editor, GROWTH_SHAPES, type GrowthShape, KEYED_SHAPES } from "./growth-shapes.ts";

/** A document with an undo history on demand, in either library. */
type Replica = {
  add(i: number): void;
  edit(i: number, size: number): void;
  update(work: () => void): void;
  save(): Uint8Array;
  /** Adds the observer that a user interface needs, and returns the function with which it renders. */
  follow(): () => unknown;
  version(): Uint8Array;
  changesSince(version: Uint8Array): Uint8Array;
  receive(bytes: Uint8Array): void;
  onUpdate(listener: (bytes: Uint8Array) => void): void;
  history(): { endStep(): void; undo(): void };
};
type Create = () => Replica;

const SIZE = Number(process.env["SEEDBED_BENCH_SIZE"] ?? 10_000);
const EDITS = 50;
const ROUNDS = 9;
/** A first run in a small document lets V8 compile both libraries. */
const WARM_UP_SIZE = 1_000;
const WARM_UP_ROUNDS = 60;
const UNDOS = 100;
const TINY_COUNT = 2_000;

/** Prints the figures. */
export async function benchDocumentGrowth(): Promise<void> {
  for (const [name, shape] of Object.entries(GROWTH_SHAPES)) {
    await compare(shape, WARM_UP_SIZE, (create, size) => exchange(create, size, WARM_UP_ROUNDS));
    const [small, large] = [await compare(shape, SIZE, exchange), await compare(shape, 10 * SIZE, exchange)];
    report(`${name}: 50 edits and their catch-up`, small[0]!, large[0]!);
    report(`${name}: 50 edits, each sent at once`, small[1]!, large[1]!);
  }
  for (const name of ["text", "table"]) {
    const shape = GROWTH_SHAPES[name]!;
    await compare(shape, SIZE / 2, undo);
    const [small, large] = [await compare(shape, SIZE / 10, undo), await compare(shape, SIZE, undo)];
    report(`${name}: 100 undos`, small[0]!, large[0]!);
  }
  const [ours, theirs] = [await tinyKb(seedbed(GROWTH_SHAPES["table"]!)), await tinyKb(yjs(GROWTH_SHAPES["table"]!))];
  headline(
    "memory of a table with one row",
    (ours / theirs).toFixed(2),
    `${ours.toFixed(1)} kB; Yjs ${theirs.toFixed(1)}`,
  );
}

/** Prints the costs of the calls that might visit a whole collection: a catch-up without its edits, and a save. */
export async function benchLargeDocuments(): Promise<void> {
  for (const [name, shape] of Object.entries(KEYED_SHAPES)) {
    await compare(shape, WARM_UP_SIZE, (create, size) => catchUps(create, size, WARM_UP_ROUNDS));
    const [small, large] = [await compare(shape, SIZE, catchUps), await compare(shape, 10 * SIZE, catchUps)];
    report(`${name}: first catch-up`, small[0]!, large[0]!);
    report(`${name}: later ones`, small[1]!, large[1]!);
  }
  const table = GROWTH_SHAPES["table"]!;
  report("table: save", (await compare(table, SIZE, save))[0]!, (await compare(table, 10 * SIZE, save))[0]!);
}

type Pair = readonly [ours: number, theirs: number];

function report(name: string, small: Pair, large: Pair): void {
  const both = (text: (pair: Pair) => number): string => [small, large].map((it) => text(it).toFixed(2)).join("; ");
  headline(
    name,
    both(([ours, theirs]) => ours / theirs),
    `${both(([ours]) => 1e3 * ours)} ms`,
  );
}

async function compare(
  shape: GrowthShape,
  size: number,
  work: (create: Create, size: number) => Promise<number[]>,
): Promise<Pair[]> {
  const [ours, theirs] = [await work(seedbed(shape), size), await work(yjs(shape), size)];
  return ours.map((seconds, i) => [seconds, theirs[i]!]);
}

function filled(create: Create, size: number): Replica {
  const document = create();
  for (let start = 0; start < size; start += 100)
    document.update(() => {
      for (let i = start; i < start + 100; i++) document.add(i);
    });
  return document;
}

/** Returns the seconds that both sides need for a loaded peer's first catch-up with 50 edits, and for a later one. */
async function catchUps(create: Create, size: number, count: number = ROUNDS): Promise<number[]> {
  const [writer, peer] = [filled(create, size), create()];
  peer.receive(writer.save());
  peer.follow();
  await collectGarbage();
  const seconds: number[] = [];
  for (let round = 0; round <= count; round++) {
    for (let i = 0; i < EDITS; i++) writer.edit(round * EDITS + i, size);
    seconds.push(await secondsOf(() => peer.receive(writer.changesSince(peer.version()))));
  }
  return [seconds[0]!, median(seconds.slice(1))];
}

/** Returns the seconds of a save. Each follows an edit and a new element. */
async function save(create: Create, size: number): Promise<number[]> {
  const document = filled(create, size);
  await collectGarbage();
  const seconds: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    document.edit(round, size);
    document.add(size + round);
    seconds.push(await secondsOf(() => void document.save()));
  }
  return [median(seconds)];
}

/** Also waits for the threads that sweep the heap afterwards, because their time would count as that of the next work. */
async function collectGarbage(): Promise<void> {
  globalThis.gc!();
  await sleep(500);
}

/** Returns the seconds until a peer has rendered 50 edits: if it catches up, and if it receives each update. */
async function exchange(create: Create, size: number, count: number = ROUNDS): Promise<number[]> {
  const [writer, peer] = [filled(create, size), create()];
  peer.receive(writer.save());
  const render = peer.follow();
  await collectGarbage();
  let next = 0;
  const rounds = async (deliver: () => void): Promise<number> => {
    const seconds: number[] = [];
    for (let round = 0; round < count; round++)
      seconds.push(
        await secondsOf(() => {
          for (let i = 0; i < EDITS; i++) writer.edit(next++, size);
          deliver();
          render();
        }),
      );
    return median(seconds);
  };
  const catchUp = await rounds(() => peer.receive(writer.changesSince(peer.version())));
  writer.onUpdate((bytes) => peer.receive(bytes));
  return [catchUp, await rounds(() => {})];
}

/** Undoes half of a history of `steps` steps, and returns the average seconds for `UNDOS` of them. */
async function undo(create: Create, steps: number): Promise<number[]> {
  const document = create();
  for (let i = 0; i < 1_000; i++) document.add(i);
  const history = document.history();
  for (let i = 0; i < steps; i++) {
    document.edit(i, 1_000);
    history.endStep();
  }
  return [
    (await secondsOf(() => {
      for (let i = 0; i < steps / 2; i++) history.undo();
    })) *
      (UNDOS / (steps / 2)),
  ];
}

async function tinyKb(create: Create): Promise<number> {
  const before = await keptMb();
  const documents = Array.from({ length: TINY_COUNT }, create);
  for (const document of documents) document.add(0);
  return (((await keptMb()) - before) * 1e3) / documents.length;
}

function seedbed({ type, seedbed: side }: GrowthShape): Create {
  const record = crdt.crdtRecord({ it: type });
  return () => {
    const document = new crdt.CrdtDocument(record);
    const it: Editor = document.fields.it;
    return {
      add: (i) => side.add(it, i),
      edit: (i, size) => side.edit(it, i, size),
      update: (work) => document.update(work),
      save: () => document.save(),
      follow: () => new crdt.SnapshotStore(document).snapshot,
      version: () => document.version(),
      changesSince: (version) => document.changesSince(version),
      receive: (bytes) => void document.receive(bytes),
      onUpdate: (listener) => void document.subscribe(({ changes }) => listener(changes)),
      history: () => new crdt.UndoHistory(document, { stepsMax: 1e6 }),
    };
  };
}

/** Yjs has no snapshots. Its bindings observe the changes, and render the parts that changed. */
function yjs({ type, yjs: side }: GrowthShape): Create {
  return () => {
    const doc = new Y.Doc();
    const root = doc.get("it", type === crdt.fugueText ? Y.Text : "move" in type ? Y.Array : (Y.Map as Editor));
    return {
      add: (i) => side.add(doc, i),
      edit: (i, size) => doc.transact(() => side.edit(doc, i, size)),
      update: (work) => doc.transact(work),
      save: () => Y.encodeStateAsUpdate(doc),
      follow: () => {
        root.observeDeep((events: Y.YEvent<Editor>[]) => events.map(({ changes }) => changes));
        return () => null;
      },
      version: () => Y.encodeStateVector(doc),
      changesSince: (version) => Y.encodeStateAsUpdate(doc, version),
      receive: (bytes) => Y.applyUpdate(doc, bytes),
      onUpdate: (listener) => void doc.on("update", listener),
      history: () => {
        const manager = new Y.UndoManager(root);
        return { endStep: () => manager.stopCapturing(), undo: () => void manager.undo() };
      },
    };
  };
}
