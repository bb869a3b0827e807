/**
 * Documents beside Yjs: the bytes of a catch-up and of a save after erasures, and the processor time of the
 * cases in document-cases.ts. The libraries take turns in one process. Each round loads the save once, so a load includes
 * the time in which V8 compiles the decoder.
 */
import * as Y from "yjs";
import { Random } from "../../../sim/random.ts";
import * as crdt from "../../../systems/crdt/index.ts";
import { hasPublicData, SKIP_NOTICE } from "../../public-data.ts";
import { headline, median, secondsOf } from "../measure.ts";
import type { CreateCaseDocument, Writers } from "./document-cases.ts";
import { documentCases, seedbedCaseDocument, wordOf, yjsCaseDocument } from "./document-cases.ts";

const LIBRARIES = [seedbedCaseDocument, yjsCaseDocument];
const ROUNDS = 3;
const ITEMS = 5_000;

/** Prints the figures. */
export async function benchDocumentSync(): Promise<void> {
  for (const keystrokes of [100, 2_500, 100_000]) {
    const [ours, theirs] = LIBRARIES.map((create) => catchUpBytes(create, keystrokes));
    printBytes(`catch-up after ${keystrokes.toLocaleString("en")} keystrokes`, ours!, theirs!);
  }
  printBytes("save after 5,000 erased items", ...erasedBytes());
  if (!hasPublicData("editing-traces")) process.stdout.write(`  traces: ${SKIP_NOTICE}\n`);
  const edits: number[] = [];
  const loads: number[] = [];
  for (const [name, draw] of Object.entries(documentCases())) {
    const { edit, load, saved } = await compare(draw());
    edits.push(edit);
    loads.push(load);
    process.stdout.write(`  ${name}: edit ${edit.toFixed(2)}, load ${load.toFixed(2)}, save ${saved.toFixed(2)}\n`);
  }
  for (const [name, ratios] of Object.entries({ "time to load": loads, "time to edit and receive": edits })) {
    const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    headline(name, median(ratios).toFixed(2), `median of ${ratios.length} cases, from ${range}`);
  }
}

function printBytes(name: string, ours: number, theirs: number): void {
  headline(name, (ours / theirs).toFixed(2), `${ours.toLocaleString("en")} bytes; Yjs ${theirs.toLocaleString("en")}`);
}

/** A device opens a text of 500 kB and types. Returns the bytes that a peer with the first text then needs. */
function catchUpBytes(create: CreateCaseDocument, keystrokes: number): number {
  const random = new Random("1", "catch-up");
  const [peer, writer] = [create(), create()];
  peer.text.insert(0, wordOf(random, 500_000));
  writer.receive([peer.save()]);
  for (let i = 0; i < keystrokes; i++) writer.text.insert(1000 + i, wordOf(random, 1));
  const changes = writer.changesSince(peer.version());
  peer.receive([changes]);
  if (peer.read().text !== writer.read().text) throw new Error("The peer has not caught up.");
  return changes.length;
}

function erasedBytes(): [ours: number, theirs: number] {
  const random = new Random("1", "erased");
  const ours = new crdt.CrdtDocument(crdt.crdtRecord({ items: crdt.movableList(crdt.fugueText) }));
  const theirs = new Y.Doc();
  for (let i = 0; i < ITEMS; i++) {
    const text = wordOf(random, 1000);
    const id = ours.fields.items.push();
    ours.fields.items.get(id).push(text);
    ours.fields.items.erase(id);
    theirs.getArray().push([new Y.Text(text)]);
    theirs.getArray().delete(0);
  }
  return [ours.save().length, Y.encodeStateAsUpdate(theirs).length];
}

/** Returns Seedbed's figures for one case, relative to those of Yjs. Each is the median of the rounds. */
async function compare(writers: Writers): Promise<Record<"edit" | "load" | "saved", number>> {
  const rounds: Awaited<ReturnType<typeof measure>>[][] = [];
  for (let round = 0; round < ROUNDS; round++)
    rounds.push([await measure(seedbedCaseDocument, writers), await measure(yjsCaseDocument, writers)]);
  if (rounds.some(([ours, theirs]) => ours!.length !== theirs!.length)) throw new Error("The libraries disagree.");
  const ratio = (key: "edit" | "load" | "saved"): number => median(rounds.map(([a, b]) => a![key] / b![key]));
  return { edit: ratio("edit"), load: ratio("load"), saved: ratio("saved") };
}

/** One reader receives all updates: singly from a single writer, and otherwise in one batch. Its save is then loaded. */
async function measure(create: CreateCaseDocument, writers: Writers) {
  const updates: Uint8Array[] = [];
  const documents = writers.map(() => create((bytes) => updates.push(bytes)));
  const reader = create();
  const edit = await secondsOf(() => {
    for (const [i, document] of documents.entries())
      for (const each of writers[i]!) document.update(() => each(document));
    for (const batch of writers.length === 1 ? updates.map((bytes) => [bytes]) : [updates]) reader.receive(batch);
    reader.read();
  });
  const saved = reader.save();
  let length = 0;
  const load = await secondsOf(() => {
    const loaded = create();
    loaded.receive([saved]);
    const { text, list } = loaded.read();
    length = text.length + list.length;
  });
  return { edit, load, saved: saved.length, length };
}
