/**
 * CRDT documents beside Yjs, in processor time. The libraries take turns in one process, and each figure is the median
 * ratio of the rounds after a first one that warms up.
 *
 * Edits are the first transactions of each editing trace, or keystrokes in random cards. Every update is received
 * singly by all other writers, or by one reader. Both sides listen for patches. A load decodes and validates the whole
 * trace or board, and reads all of it. It leaves the copy of each text to that text's first edit, so the edits of a board
 * include those copies.
 */
import { isDeepStrictEqual } from "node:util";
import { gzipSync } from "node:zlib";
import { buildSync } from "esbuild";
import { Random } from "../../../sim/random.ts";
import { CrdtDocument } from "../../../systems/crdt/index.ts";
import { hasPublicData, SKIP_NOTICE } from "../../public-data.ts";
import { headline, median, secondsOf } from "../measure.ts";
import { type BenchDocument, BOARD, seedbedDocument, yjsDocument } from "./document-libraries.ts";
import { loadTrace, type Trace } from "./trace.ts";

type Create = (saved?: Uint8Array, agent?: number) => BenchDocument;
/** Makes the edits, and returns a document that has them. */
type Work = () => BenchDocument;

const TRACES = ["sveltecomponent", "seph-blog1", "friendsforever", "clownschool"];
const ROUNDS = 3;
/** A round of loads takes a few milliseconds, so one garbage collection can double it. */
const LOAD_ROUNDS = 15;
const EDITS = 5_000;
const LOADS = 5;
const CARDS = 1_000;
const EDITORS: readonly Create[] = [seedbedDocument, yjsDocument, (saved, agent) => yjsDocument(saved, agent, false)];

/** Prints the figures. */
export async function benchDocuments(): Promise<void> {
  if (!hasPublicData("editing-traces")) process.stdout.write(`  traces: ${SKIP_NOTICE}\n`);
  for (const name of hasPublicData("editing-traces") ? TRACES : []) {
    const trace = loadTrace(name);
    await compareEdits(name, (create) => () => replay(create, trace, EDITS));
    const saves = [EDITORS[0]!, EDITORS[2]!].map((create) => replay(create, trace).save());
    await compareLoads(name, saves);
  }
  const boards = new Map(EDITORS.map((create) => [create, boardOf(create, CARDS)]));
  await compareEdits("1,000 cards", (create) => typeInCards(create, boards.get(create)!));
  await compareLoads("1,000 cards", [...boards.values()]);
  await compareSizes();
  compareBundles();
}

async function compareEdits(name: string, prepare: (create: Create) => Work): Promise<void> {
  const [ours, theirs, withoutDeltas] = await inTurns(EDITORS.map((create) => () => prepare(create)));
  const each = `${((median(ours!) / EDITS) * 1e6).toFixed(0)} µs an update`;
  const note = `${each}; ${ratio(ours!, withoutDeltas!)} if Yjs computes no patches`;
  headline(`edit and receive: ${name}`, ratio(ours!, theirs!), note);
}

async function compareLoads(name: string, saves: readonly Uint8Array[]): Promise<void> {
  const loadOf = (create: Create, i: number) => (): Work => () => {
    for (let count = 1; count < LOADS; count++) create(saves[i]).read();
    const document = create(saves[i]);
    document.read();
    return document;
  };
  const [ours, theirs] = await inTurns([seedbedDocument, yjsDocument].map(loadOf), { rounds: LOAD_ROUNDS });
  const [size, theirSize] = saves.map(({ length }) => (length / 1e3).toFixed(0));
  const note = `${((median(ours!) / LOADS) * 1e3).toFixed(0)} ms; saved in ${size} kB, and in ${theirSize} kB by Yjs`;
  headline(`load: ${name}`, ratio(ours!, theirs!), note);
}

/** Returns the seconds of each library in each round. All must end with the same value. */
async function inTurns(
  preparations: readonly (() => Work)[],
  { rounds = ROUNDS, isCompared = true } = {},
): Promise<number[][]> {
  const seconds = preparations.map((): number[] => []);
  for (let round = 0; round <= rounds; round++) {
    const values: unknown[] = [];
    for (const [i, prepare] of preparations.entries()) {
      const work = prepare();
      let document: BenchDocument | undefined;
      const taken = await secondsOf(() => {
        document = work();
      });
      if (round > 0) seconds[i]!.push(taken);
      else if (isCompared) values.push(document!.read());
    }
    if (!values.every((value) => isDeepStrictEqual(value, values[0])))
      throw new Error("The libraries end with different values.");
  }
  return seconds;
}

function ratio(ours: readonly number[], theirs: readonly number[]): string {
  return median(ours.map((seconds, round) => seconds / theirs[round]!)).toFixed(2);
}

/** Before each step, its writer receives what the original writer had seen. The last document gets all updates. */
function replay(create: Create, { agents, steps }: Trace, count = steps.length): BenchDocument {
  const documents = Array.from({ length: agents }, (_, agent) => create(undefined, agent));
  const sent = documents.map((document) => document.listen());
  const updates: Uint8Array[] = [];
  for (const { agent, receives, patches } of steps.slice(0, count)) {
    for (const i of receives) documents[agent]!.receive(updates[i]!);
    documents[agent]!.type(patches);
    updates.push(sent[agent]!.pop()!);
  }
  if (agents === 1 && count === steps.length) return documents[0]!;
  const reader = create();
  reader.listen();
  for (const update of updates) reader.receive(update);
  return reader;
}

function boardOf(create: Create, cards: number): Uint8Array {
  const document = create();
  for (let i = 0; i < cards; i++) document.addCard(`Card ${i}: buy milk and bread`);
  return document.save();
}

function typeInCards(create: Create, saved: Uint8Array, cards = CARDS): Work {
  const [writer, reader] = [create(saved), create(saved)];
  const [sent] = [writer, reader].map((document) => document.listen());
  const random = new Random("1", "cards");
  return () => {
    for (let i = 0; i < EDITS; i++) {
      writer.typeInCard(random.below(cards), "x");
      reader.receive(sent!.pop()!);
    }
    return reader;
  };
}

function moveCards(saved: Uint8Array, count: number): Work {
  const [writer, reader] = [0, 1].map(() => CrdtDocument.load(BOARD, saved));
  writer!.subscribe(({ changes }) => reader!.receive(changes));
  for (const document of [writer!, reader!]) document.observe(({ patches }) => patches.length);
  const random = new Random("1", "moves");
  return () => {
    for (let i = 0; i < EDITS; i++)
      writer!.update(({ cards }) => cards.move(cards.idAt(random.below(count)), random.below(count)));
    return seedbedDocument();
  };
}

async function compareSizes(): Promise<void> {
  const boards = [10 * CARDS, CARDS].map((count) => ({ count, saved: boardOf(seedbedDocument, count) }));
  const typing = boards.map(
    ({ count, saved }) =>
      () =>
        typeInCards(seedbedDocument, saved, count),
  );
  const moving = boards.map(
    ({ count, saved }) =>
      () =>
        moveCards(saved, count),
  );
  const [large, small] = await inTurns(typing, { isCompared: false });
  const [largeMoves, smallMoves] = await inTurns(moving, { isCompared: false });
  const figures = `keystroke ${ratio(large!, small!)}, move ${ratio(largeMoves!, smallMoves!)}`;
  headline("one edit in 10,000 cards", figures, "relative to our own in 1,000 cards");
}

function compareBundles(): void {
  const kbOf = (names: string, from: string): string[] => {
    const stdin = { contents: `export { ${names} } from "${from}";`, resolveDir: import.meta.dirname };
    const { contents } = buildSync({ stdin, bundle: true, minify: true, format: "esm", write: false }).outputFiles[0]!;
    return [gzipSync(contents), contents].map(({ length }) => (length / 1e3).toFixed(0));
  };
  const types = "crdtRecord, crdtTable, movableList, fugueText, fugueList, jsonValueCodec, textCodec";
  const ours = kbOf(`CrdtDocument, UndoHistory, ${types}`, "../../../systems/crdt/index.ts");
  const positions = "createRelativePositionFromTypeIndex, createAbsolutePositionFromRelativePosition";
  const theirs = kbOf(`Doc, UndoManager, applyUpdate, encodeStateAsUpdate, encodeStateVector, ${positions}`, "yjs");
  headline(
    "bundle for a browser, with gzip",
    `${ours[0]} kB`,
    `Yjs ${theirs[0]} kB; minified ${ours[1]} kB, Yjs ${theirs[1]} kB`,
  );
}
