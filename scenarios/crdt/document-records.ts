/**
 * The three versions of the document's record type that `document-deploys.ts` deploys, with their random edits and
 * invariants. Each edit is also logged in the field `facts`, which all versions have, so the other fields can be
 * checked against that log.
 */
import type { HostRandom } from "../../sim/host.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { bytesOfArray } from "../../systems/kit/byte-string.ts";

const { crdtRecord, fugueText, movableList, pnCounter, textCodec } = crdt;
const KEYS = ["a", "b", "__proto__"];

/** A log entry that describes one edit. `of` is the card id, the tag or the key that was edited. */
type Fact = { kind: "card" | "erase" | "vote" | "label" | "tag" | "note"; of: string; operation: number };
type Text = crdt.OriginListType<string>;
type Counts = ReturnType<typeof crdt.crdtMap<string, ReturnType<typeof crdt.counter.store.create>, crdt.MvOp<number>>>;
type Fields = {
  facts: crdt.OriginListType<Fact[]>;
  text: Text;
  typed: typeof crdt.pnCounter;
  cards: crdt.MovableListType<crdt.RecordType<{ text: Text; votes: typeof crdt.pnCounter; labels: Counts }>>;
  tags: crdt.OrSetType<string>;
  notes: crdt.TableType<string, Text>;
};

const COMMON = {
  facts: crdt.fugueList(crdt.jsonValueCodec as crdt.ValueCodec<Fact>),
  text: fugueText,
  typed: pnCounter,
};
/** The application's own codec. Each version lists it in the option `codecs`, because only one has its field. */
export const TAG_CODEC: crdt.ValueCodec<string> = { ...textCodec, name: "tag", tag: 40 };
const [tags, notes] = [crdt.orSet(TAG_CODEC), crdt.crdtTable(textCodec, fugueText)];
const CARD = { text: fugueText, votes: pnCounter, labels: crdt.crdtMap(textCodec, crdt.counter.store) };

/** A record type with the fields of all versions. Only the checks use it: no node is deployed with it. */
export const ALL_FIELDS: crdt.RecordType<Fields> = crdtRecord({
  ...COMMON,
  cards: movableList(crdtRecord(CARD)),
  tags,
  notes,
});
/**
 * The three versions of the record type, oldest first. The second adds two fields. The third adds two more, and drops
 * `tags`.
 */
export const RECORDS: readonly crdt.RecordType[] = [
  crdtRecord({ ...COMMON, cards: movableList(crdtRecord({ text: CARD.text })) }),
  crdtRecord({ ...COMMON, cards: movableList(crdtRecord({ text: CARD.text, votes: CARD.votes })), tags }),
  crdtRecord({ ...COMMON, cards: movableList(crdtRecord(CARD)), notes }),
];

/** A document with any version of the record type. In its `fields`, those that the version lacks are undefined. */
export type Notes = crdt.CrdtDocument<Fields>;

const secretOf = (id: string): string => `<secret of ${id}>`;

/** Makes one edit that the document's version allows, as part of the client's `operation`. */
export function editNotes(document: Notes, random: HostRandom, operation: number): void {
  document.update(({ facts, cards, tags, notes }) => {
    const action = random.below(8);
    const key = random.pick(KEYS);
    const id = cards.length === 0 ? null : random.pick(cards.ids());
    const card = id === null ? null : cards.get(id);
    const note = (kind: Fact["kind"], of: string): void => facts.push([{ kind, of, operation }]);
    if (action === 0 && id !== null) {
      cards.erase(id);
      note("erase", id);
    } else if (action < 3 && card?.votes) {
      card.votes.add(1);
      cards.move(id!, random.below(cards.length));
      note("vote", id!);
    } else if (action === 3 && card?.labels) {
      card.labels.at(key).add(1);
      note("label", id!);
    } else if (action < 6 && tags) {
      tags.add(`${operation}`);
      note("tag", `${operation}`);
    } else if (action < 6 && notes) {
      notes.add(key).push("n");
      note("note", key);
    } else {
      const written = action === 6 && id !== null ? id : cards.push();
      cards.get(written).text.push(secretOf(written));
      note("card", written);
    }
  });
}

/** Types `count` keystrokes at one place, each as an update. Some of them are backspaces. */
export function typeNotes(document: Notes, random: HostRandom, count: number): void {
  const start = random.between(0, document.fields.text.length);
  for (let i = 0, end = start; i < count; i++) {
    const step = end > start && random.chance(200_000) ? -1 : 1;
    document.update(({ text, typed }) => {
      if (step < 0) text.delete(end - 1);
      else text.insert(end, "k");
      typed.add(step);
    });
    end += step;
  }
}

/**
 * Returns a summary of the document's actual values, and the summary that its log of edits (`facts`) implies. The
 * document must have the fields of all versions.
 */
export function tallyOf(document: Notes): { readonly actual: unknown; readonly expected: unknown } {
  const { facts, text, typed, cards, tags, notes } = document.read();
  const named = (kind: Fact["kind"]): string[] => facts.flatMap((fact) => (fact.kind === kind ? [fact.of] : []));
  const count = (kind: Fact["kind"], of: string): number => named(kind).filter((each) => each === of).length;
  const ids = document.fields.cards.ids();
  const actual = {
    typed: text.length,
    ids: ids.toSorted(),
    cards: cards.map((it) => [it.text, it.votes, Object.values(it.labels).reduce((sum, each) => sum + each, 0)]),
    tags,
    notes: KEYS.map((key) => (Object.hasOwn(notes, key) ? notes[key]!.length : 0)),
  };
  const expected = {
    typed,
    ids: [...new Set(named("card"))].filter((id) => count("erase", id) === 0).sort(),
    cards: ids.map((id) => [secretOf(id).repeat(count("card", id)), count("vote", id), count("label", id)]),
    tags: [...new Set(named("tag"))].sort(),
    notes: KEYS.map((key) => count("note", key)),
  };
  return { actual, expected };
}

/** Returns the content of an erased card that is still in `bytes`, or undefined if there is none. */
export function erasedContentIn(document: Notes, bytes: Uint8Array): string | undefined {
  const secrets = document.fields.facts.read().flatMap(({ kind, of }) => (kind === "erase" ? [secretOf(of)] : []));
  const text = secrets.length === 0 ? "" : bytesOfArray(bytes);
  return secrets.find((secret) => text.includes(secret));
}
