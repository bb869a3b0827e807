/** A record with every kind of field, and random edits of it. */
import { applyPatch } from "../../../scenarios/crdt/plain-copy.ts";
import { Random } from "../../../sim/random.ts";
import { compareText } from "../../kit/text.ts";
import * as crdt from "../index.ts";

/** Returns JSON with sorted keys, because a copy built from patches gets its keys in the order of the patches. */
export function canonical(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(JSON.stringify(value));
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`;
  const keys = Object.keys(value).sort(compareText);
  return `{${keys.map((key) => `${JSON.stringify(key)}:${canonical(value[key])}`).join()}}`;
}

const { crdtMap, crdtRecord, crdtTable, integerCodec, movableList, textCodec } = crdt;
export const last = crdt.lwwRegister({ codec: crdt.jsonValueCodec, nowUs: () => 0, aheadUsMax: 0 });
const KEYS = ["__proto__", "constructor", ""];
const TEXTS = ["a", "- a\n", "😀", "\ud83d", "\ude00b"];

export const FIELDS = {
  text: crdt.fugueText,
  rga: crdt.rgaText,
  list: crdt.fugueList(crdt.jsonValueCodec),
  paths: crdt.identifierText,
  count: crdt.pnCounter,
  more: crdtRecord({ last, flag: crdt.disableWinsFlag, set: crdt.orSet(textCodec) }),
  registers: crdtMap(textCodec, crdtMap(textCodec, crdt.mvRegister(integerCodec).store).store),
  sets: crdtMap(textCodec, crdt.orSet(textCodec).store),
  counts: crdtMap(textCodec, crdt.counter.store),
  flags: crdtMap(textCodec, crdt.enableWinsFlag.store),
  cards: movableList(crdtRecord({ text: crdt.fugueText, parts: movableList(crdt.pnCounter) })),
  notes: crdtTable(textCodec, crdtTable(textCodec, crdt.rgaText)),
  order: movableList(crdt.enableWinsFlag),
};

/** Makes one edit somewhere in the editor of this type. `keys` are the keys or members for its outermost level. */
export function editRandomly(type, editor, random: Random, keys: readonly string[] = KEYS): void {
  const key = random.pick(keys);
  if (type.fields !== undefined) {
    const field = random.pick(Object.keys(type.fields));
    editRandomly(type.fields[field], editor[field], random);
  } else if ("move" in editor) editItems(type, editor, random);
  else if ("keys" in editor) {
    if (random.below(4) === 0) editor.delete(key);
    else editRandomly(type.inner, editor.add(key), random);
  } else if ("at" in editor) {
    if (random.below(4) === 0) editor.delete(key);
    else editRandomly((type.store ?? type).nested, editor.at(key), random);
  } else if ("push" in editor) {
    const position = random.between(0, editor.length);
    const text = random.pick(TEXTS);
    if (random.below(3) === 0) editor.delete(position, random.between(0, Math.min(5, editor.length - position)));
    else editor.insert(position, typeof editor.read() === "string" ? text : [{ text }, [text]]);
  } else if ("has" in editor) editor[random.pick(["add", "delete"])](key);
  else if ("add" in editor) editor.add(random.between(-2, 2));
  else editor.set(type.name.includes("flag") ? random.below(2) === 0 : random.below(4));
}

function editItems(type, editor, random: Random): void {
  const action = random.below(8);
  const id =
    editor.length === 0 || action < 2 ? editor.insert(random.between(0, editor.length)) : random.pick(editor.ids());
  if (action === 2) editor.delete(id);
  else if (action === 3 || action === 4) editor.move(id, random.below(editor.length));
  else if (action > 0) editRandomly(type.inner, editor.get(id), random);
  if (action === 2 && random.below(4) === 0) editor.restore(id);
}

/** Erases a key or an item at any depth, if there is one. */
export function eraseRandomly(editor, random: Random): void {
  if (!("erase" in editor)) {
    if (!("read" in editor)) eraseRandomly(random.pick(Object.values(editor)), random);
    return;
  }
  const keys = editor.ids?.() ?? Object.keys(editor.read());
  if (keys.length === 0) return;
  const key = random.pick(keys);
  if (random.below(2) === 0) editor.erase(key);
  else eraseRandomly((editor.get ?? editor.at)(key), random);
}

/** Half of the histories keep to one field, where edits meet more often. */
export function drawHistory(seed: number, fields: object = FIELDS) {
  const random = new Random(String(seed), "history");
  const all = Object.entries(fields);
  const type = crdtRecord(Object.fromEntries(seed % 2 === 0 ? all : [all[(seed >> 1) % all.length]]));
  const create = (logBytesMax = 65_536) => new crdt.CrdtDocument(type, { logBytesMax, random });
  const edit = (editors): void => {
    for (let count = random.between(1, 3); count > 0; count--) editRandomly(type, editors, random);
  };
  return { random, type, create, edit };
}

/** Returns a value that follows the document by its patches alone. */
export function follow(document) {
  const copy = document.read();
  document.observe(({ patches }) => {
    for (const patch of patches) applyPatch(copy, patch);
  });
  return copy;
}

/** Returns the list to which the document's patches are added. */
export function patchesOf(document): crdt.Patch[] {
  const all: crdt.Patch[] = [];
  document.observe(({ patches }) => all.push(...patches));
  return all;
}

export function sync(a, b): void {
  a.receive(b.changesSince(a.version()));
  b.receive(a.changesSince(b.version()));
}

/** Two copies of one document. The second one's actor has the greater name. */
export function pair(fields, fill = (_editors) => {}, options = {}) {
  const type = crdtRecord(fields);
  const first = new crdt.CrdtDocument(type, { ...options, random: { uint32: () => 1 } });
  first.update(fill);
  return [first, crdt.CrdtDocument.load(type, first.save(), { ...options, random: { uint32: () => 2 } })];
}
