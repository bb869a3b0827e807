/**
 * A document in Seedbed and in Yjs, as an editor uses it: each edit is an update, a listener gets the bytes to send,
 * and another one reads the patches. In Yjs, the patches are the `path` and the `delta` of its events.
 */
import * as Y from "yjs";
import * as crdt from "../../../systems/crdt/index.ts";
import type { Patch } from "./trace.ts";

export type BenchDocument = {
  /** Adds both listeners, and returns the list that gets the bytes of local updates. */
  listen(): Uint8Array[];
  type(patches: readonly Patch[]): void;
  addCard(text: string): void;
  typeInCard(position: number, text: string): void;
  receive(bytes: Uint8Array): void;
  save(): Uint8Array;
  read(): unknown;
};

const { crdtRecord, fugueText } = crdt;
export const BOARD = crdtRecord({
  text: fugueText,
  cards: crdt.movableList(crdtRecord({ comments: crdt.fugueList(crdt.jsonValueCodec), text: fugueText })),
});

/** The names of the writers decide a tie in one trace, so they ascend with `agent` in both libraries. */
export function seedbedDocument(saved?: Uint8Array, agent?: number): BenchDocument {
  const options = agent === undefined ? {} : { random: { uint32: () => agent } };
  const document = saved === undefined ? new crdt.CrdtDocument(BOARD, options) : crdt.CrdtDocument.load(BOARD, saved);
  return {
    listen: () => {
      const sent: Uint8Array[] = [];
      document.observe(({ patches }) => patches.length);
      document.subscribe(({ changes, isLocal }) => isLocal && sent.push(changes));
      return sent;
    },
    type: (patches) => document.update(({ text }) => applyTo(text, patches)),
    addCard: (text) =>
      document.update(({ cards }) => {
        const card = cards.get(cards.push());
        card.text.push(text);
        card.comments.push([{ by: "ann", text }]);
      }),
    typeInCard: (position, text) => document.update(({ cards }) => cards.get(cards.idAt(position)).text.push(text)),
    receive: (bytes) => void document.receive(bytes),
    save: () => document.save(),
    read: () => document.read(),
  };
}

/** Yjs computes a delta only when it is read, by a walk over the whole text. */
export function yjsDocument(saved?: Uint8Array, agent?: number, readsDeltas = true): BenchDocument {
  const doc = new Y.Doc();
  if (agent !== undefined) doc.clientID = 2 ** 31 + agent;
  if (saved !== undefined) Y.applyUpdate(doc, saved);
  const text = doc.getText("text");
  const cards = doc.getArray<Y.Map<Y.Text>>("cards");
  return {
    listen: () => {
      const sent: Uint8Array[] = [];
      text.observe((event) => readsDeltas && event.delta);
      cards.observeDeep((events) => readsDeltas && events.map(({ path, delta }) => [path, delta]));
      doc.on("update", (update, origin) => origin !== "remote" && sent.push(update));
      return sent;
    },
    type: (patches) => doc.transact(() => applyTo(text, patches)),
    addCard: (text) => {
      const comments = Y.Array.from([{ by: "ann", text }]);
      cards.push([new Y.Map(Object.entries({ comments, text: new Y.Text(text) }))]);
    },
    typeInCard: (position, added) => {
      const text = cards.get(position).get("text")!;
      text.insert(text.length, added);
    },
    receive: (bytes) => Y.applyUpdate(doc, bytes, "remote"),
    save: () => Y.encodeStateAsUpdate(doc),
    read: () => ({ text: text.toString(), cards: cards.toJSON() }),
  };
}

function applyTo(text: Pick<crdt.ListEditor<string>, "insert" | "delete">, patches: readonly Patch[]): void {
  for (const [position, count, inserted] of patches) {
    if (count > 0) text.delete(position, count);
    if (inserted.length > 0) text.insert(position, inserted);
  }
}
