/** How the processor time of the CRDT library and of yjs grows with ten times the work. */
import * as Y from "yjs";
import * as crdt from "../../../systems/crdt/index.ts";
import { medianOf, row, secondsOf } from "../measure.ts";

/** An insert into a text, or a write to a map. */
type Edit = { at: number; text: string; actor?: number } | { key: string; value: number | Uint8Array };
/** What is timed: editing, saving and loading; merging a saved state; or delivering the encoded updates. */
type Work = "edit" | "merge" | "reversed" | "duplicates";

const each = (edit: (i: number) => Edit) => (length: number) => Array.from({ length }, (_, i) => edit(i));
const keys = each((i) => ({ key: `key${i}`, value: i }));
const placeOf = (i: number): number => (Math.imul(i, 0x9e3779b1) >>> 4) % (i + 1);
const ROWS: readonly (readonly [string, number, Work, (size: number) => Edit[]])[] = [
  ["paste 1 MB", 1e6, "edit", (size) => [{ at: 0, text: "x".repeat(size) }]],
  ["5,000 random inserts", 5_000, "edit", each((i) => ({ at: placeOf(i), text: "x" }))],
  ["10,000 keys", 10_000, "edit", keys],
  ["10,000 overwrites", 10_000, "edit", each((i) => ({ key: "key", value: i }))],
  ["1 MB of bytes", 1e6, "edit", (size) => [{ key: "key", value: new Uint8Array(size).fill(7) }]],
  ["200 reversed updates", 200, "reversed", each((i) => ({ at: i, text: "x" }))],
  ["1,000 duplicates", 1_000, "duplicates", keys],
  [
    "merge text of 500 actors",
    500,
    "merge",
    each((i) => ({ at: i, text: "x", actor: Math.imul(i, 0x9e3779b1) >>> 0 })),
  ],
];

/** Prints the figures. A first run includes compilation. Warm runs show what outgrowing the CPU's caches costs. */
export async function benchCrdtScale(): Promise<void> {
  for (const [name, size, work, editsOf] of ROWS) {
    const runs = [ours, yjs].flatMap((prepare) => [size, 10 * size].map((count) => prepare(editsOf(count), work)));
    for (const mode of ["first run", "warm"]) {
      const ms: number[] = [];
      for (const [i, run] of runs.entries()) {
        const length = mode === "warm" && i % 2 === 0 ? 10 : 1;
        const time = () => secondsOf(() => void Array.from({ length }, () => run()));
        globalThis.gc!();
        ms.push((1000 / length) * (await (mode === "warm" ? medianOf(3, time) : time())));
      }
      const pair = (i: number): string => `${ms[i]!.toFixed(1)} / ${ms[i + 1]!.toFixed(1)} ms`;
      row(`${name}, tenfold, ${mode}`, `${(ms[1]! / ms[0]!).toFixed(1)} times`, `${pair(0)}; yjs ${pair(2)}`);
    }
  }
}

function ours(edits: readonly Edit[], work: Work): () => unknown {
  const [first, text] = [edits[0]!, crdt.fugueText];
  const register = crdt.mvRegister<unknown>("key" in first && first.value !== 0 ? crdt.bytesCodec : crdt.integerCodec);
  const map = crdt.crdtMap(crdt.textCodec, register.store);
  type State = ReturnType<typeof map.create> & ReturnType<typeof text.create>;
  const type = ("key" in first ? map : text) as unknown as crdt.CrdtType<State, unknown>;
  const updates: Uint8Array[] = [];
  const save = (state = type.create()): Uint8Array => {
    for (const edit of edits) {
      const op =
        "key" in edit
          ? map.update(state.store, edit.key, (old) => crdt.putOver(old, state.seen, "a", edit.value))
          : text.insert(state, `${edit.actor ?? 1}`, edit.at, edit.text);
      crdt.applyValidated(type, state, op);
      if (work !== "edit") updates.push(crdt.encodeOp(type, op));
    }
    return crdt.encodeState(type, state);
  };
  const read = (state: State) => [
    state,
    "key" in first ? register.valuesOf(map.get(state.store, first.key)!) : text.read(state),
  ];
  if (work === "edit") return () => read(crdt.decodeState(type, save()));
  const saved = save();
  return (state = type.create()) => {
    if (work === "merge") crdt.mergeValidated(type, state, crdt.decodeState(type, saved));
    else if (work === "reversed")
      for (const bytes of updates.toReversed()) type.apply(state, crdt.decodeOp(type, bytes));
    else for (const bytes of [...updates, ...updates]) crdt.applyValidated(type, state, crdt.decodeOp(type, bytes));
    return read(state);
  };
}

function yjs(edits: readonly Edit[], work: Work): () => unknown {
  const updates: Uint8Array[] = [];
  const save = (doc = new Y.Doc()): Uint8Array => {
    if (work === "reversed" || work === "duplicates") doc.on("update", (update) => updates.push(update));
    for (const edit of edits)
      if ("key" in edit) doc.getMap("map").set(edit.key, edit.value);
      else
        Object.assign(doc, { clientID: edit.actor ?? 1 })
          .getText("text")
          .insert(edit.at, edit.text);
    return Y.encodeStateAsUpdate(doc);
  };
  const load = (all: readonly Uint8Array[], doc = new Y.Doc()) => {
    for (const update of all) Y.applyUpdate(doc, update);
    return [doc, doc.getMap("map").get("key"), doc.getText("text").toString()];
  };
  if (work === "edit") return () => load([save()]);
  const all = { merge: [save()], reversed: updates.toReversed(), duplicates: [...updates, ...updates] }[work];
  return () => load(all);
}
