/**
 * The board (a document of cards and notes) that `crdt-document` edits, its random edits, and its invariants.
 *
 * Ordinary edits can be undone. Permanent edits cannot, and each records a fact in the same update: a text has one more
 * stamp character, a card is pinned or archived, or a card or a note is erased. No edit deletes a stamp or restores an
 * archived card. So the facts list what no move, merge or undo may change.
 *
 * A shared edit parks (deletes) or claims a pinned card, and several nodes often make it concurrently. Its undo also
 * removes its fact, so the card must be parked or claimed exactly while one such fact is left.
 */
import type { HostRandom } from "../../sim/host.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { bytesOfArray } from "../../systems/kit/byte-string.ts";

type Fact = { readonly kind: "stamp" | "pin" | "archive" | "erase" | "park" | "claim" | "cursor"; readonly of: string };
type Register = crdt.MvRegisterType<number>;
type Text = typeof crdt.fugueText;
type Counter = typeof crdt.pnCounter;
type Card = crdt.RecordType<{ text: Text; colour: Register; claim: Register; parts: crdt.MovableListType<Counter> }>;
type Registers = crdt.MapStore<string, crdt.MvStore<number>>;
type Fields = {
  title: Text;
  cards: crdt.MovableListType<Card>;
  notes: crdt.TableType<string, Text>;
  labels: crdt.MapType<string, Registers, crdt.MapOp<string, crdt.MvOp<number>>>;
  tags: crdt.OrSetType<string>;
  facts: crdt.OriginListType<Fact[]>;
};
export type Board = crdt.CrdtDocument<Fields>;
type Editors = crdt.Editors<Fields>;
type Format = Board["format"];
export type Edit = (board: Editors, random: HostRandom) => void;

const { crdtMap, fugueText, textCodec } = crdt;
const REGISTER = crdt.mvRegister(crdt.integerCodec);
export const BOARD: crdt.RecordType<Fields> = crdt.crdtRecord({
  title: fugueText,
  cards: crdt.movableList(
    crdt.crdtRecord({ text: fugueText, colour: REGISTER, claim: REGISTER, parts: crdt.movableList(crdt.pnCounter) }),
  ),
  notes: crdt.crdtTable(textCodec, crdt.rgaText),
  labels: crdtMap(textCodec, crdtMap(textCodec, REGISTER.store).store),
  tags: crdt.orSet(textCodec),
  facts: crdt.fugueList(crdt.jsonValueCodec as crdt.ValueCodec<Fact>),
});

const STAMP = "#";
const KEYS = ["a", "__proto__", "\ud83d"];
const TEXTS = ["a", "- a\n", "😀", "\ude00"];

/**
 * Returns a random undoable edit. The edit is tied to one part of the board, so that repeated calls of it within an
 * undo step often touch the same data.
 */
export function drawOrdinaryEdit(random: HostRandom, format: Format): Edit {
  const key = random.pick(KEYS);
  const position = random.below(3);
  return random.pick<Edit>([
    ({ title }, draws) => editText(title, draws, "title"),
    ({ title }, draws) => editText(title, draws, "title"),
    ({ notes, facts }, draws) =>
      draws.chance(200_000) ? notes.delete(key) : editText(notes.add(key), draws, noteName(facts.read(), key)),
    (board, draws) => editCards(board, draws, position, format),
    (board, draws) => editCards(board, draws, position, format),
    ({ labels, tags }, draws) => {
      const inner = draws.pick(KEYS);
      const isWhole = draws.chance(250_000);
      if (isWhole) labels.delete(key);
      else if (draws.chance(250_000)) labels.at(key).delete(inner);
      else labels.at(key).at(inner).set(draws.below(9));
      tags[draws.pick(["add", "delete"] as const)](inner);
    },
  ]);
}

export function editPermanently(board: Editors, random: HostRandom, format: Format): void {
  const { title, cards, notes, labels, facts } = board;
  const stamp = (text: crdt.ListEditor<string>, of: string): void => {
    text.insert(random.between(0, text.length), STAMP + secretOf(of));
    facts.push([{ kind: "stamp", of }]);
  };
  const action = random.below(format === 1 ? 8 : 11);
  const key = random.pick(KEYS);
  const id = cards.length === 0 ? null : cards.idAt(random.below(cards.length));
  if (action === 0) stamp(title, "title");
  else if (action < 4) stamp(notes.add(key), noteName(facts.read(), key));
  else if (action > 8) {
    labels.erase(key);
    notes.add(key);
    notes.erase(key);
    facts.push([{ kind: "erase", of: noteName(facts.read(), key) }]);
  } else if (action === 4 || id === null) facts.push([{ kind: "pin", of: insertCard(board, random, format) }]);
  else if (action < 7 || isPinned(board, id)) stamp(cards.get(id).text, id);
  else {
    cards[action === 8 ? "erase" : "delete"](id);
    facts.push([{ kind: action === 8 ? "erase" : "archive", of: id }]);
  }
}

/** Moves the first pinned card that is present, and then parks or claims it. */
export function editShared({ cards, facts }: Editors, random: HostRandom, format: Format): void {
  const id = facts.read().find(({ kind, of }) => kind === "pin" && cards.has(of))?.of;
  if (id === undefined) return;
  const { claim } = cards.get(id);
  // Nodes pick the same card here, so this is also where concurrent moves of one card are likely.
  cards.move(id, random.below(cards.length));
  const kind = format === 2 && claim.read() === undefined && random.chance(500_000) ? "claim" : "park";
  if (kind === "claim") claim.set(random.below(2));
  else cards.delete(id);
  facts.push([{ kind, of: id }]);
}

/** Describes an erased card or note whose text is in the bytes. Returns null if there is none. */
export function leakIn(bytes: Uint8Array, facts: readonly Fact[]): string | null {
  const text = bytesOfArray(bytes);
  const leaked = facts.find(({ kind, of }) => kind === "erase" && text.includes(secretOf(of)));
  return leaked === undefined ? null : `the text of ${leaked.of}, which was erased`;
}

/**
 * Describes how the board contradicts its recorded facts (stamp counts, and which cards are present or claimed), or
 * has inconsistent card ids. Returns null if it is consistent.
 */
export function contradictionIn(
  board: Board,
  { title, cards, notes, facts }: ReturnType<Board["read"]>,
): string | null {
  const ids = board.fields.cards.ids();
  if (new Set(ids).size !== ids.length || ids.length !== cards.length) return `the cards have the ids [${ids}]`;
  const stamps = new Map<string, number>();
  const has = (kind: Fact["kind"], id: string): boolean => facts.some((fact) => fact.kind === kind && fact.of === id);
  for (const [i, id] of ids.entries()) {
    const { claim } = cards[i]!;
    if ((claim !== undefined) !== has("claim", id)) return `the card ${id} has the claim ${claim}, against the facts`;
  }
  for (const { kind, of } of facts) {
    if (kind === "stamp") stamps.set(of, (stamps.get(of) ?? 0) + 1);
    if (kind === "pin" && !ids.includes(of) && !has("park", of))
      return `the card ${of} is absent, although every delete of it was undone`;
    if (["archive", "erase", "park"].includes(kind) && ids.includes(of))
      return `the card ${of} is present, although a node has deleted it`;
  }
  const texts = [
    ["title", title],
    ...ids.map((id, i) => [id, cards[i]!.text]),
    ...Object.entries(notes).map(([key, text]) => [noteName(facts, key), text]),
  ];
  for (const [name, text] of texts) {
    const expected = stamps.get(name!) ?? 0;
    if (text!.split(STAMP).length - 1 !== expected)
      return `${name} is ${JSON.stringify(text)}, but should have ${expected} times "${STAMP}"`;
  }
  return null;
}

/** Returns the name of a note in facts. Each erasure gives the note a new name, because the key then starts empty. */
function noteName(facts: readonly Fact[], key: string): string {
  for (let generation = 0; ; generation++) {
    const name = `note ${KEYS.indexOf(key)}.${generation}`;
    if (!facts.some(({ kind, of }) => kind === "erase" && of === name)) return name;
  }
}

/** Returns a string that occurs only in the text of that name, so that it can be searched for after an erasure. */
function secretOf(name: string): string {
  return name === "title" ? "a" : `<${name}>`;
}

function editText(text: crdt.ListEditor<string>, random: HostRandom, name: string): void {
  const position = random.between(0, text.length);
  const deletable = text
    .read()
    .slice(position, position + random.between(1, 4))
    .split(STAMP)[0]!;
  if (deletable !== "" && random.chance(450_000)) text.delete(position, deletable.length);
  else text.insert(position, random.pick([...TEXTS, secretOf(name)]));
}

/**
 * Makes a random edit to the card at `position` or to a new card. The caller picks a small position, so that nodes
 * often edit the same card concurrently.
 */
function editCards(board: Editors, random: HostRandom, position: number, format: Format): void {
  const { cards } = board;
  const action = random.below(10);
  const id = position >= cards.length || action === 0 ? insertCard(board, random, format) : cards.idAt(position);
  const { text, colour, parts } = cards.get(id);
  if (action < 4) cards.move(id, random.below(cards.length));
  else if (action === 4) editText(text, random, id);
  else if (action === 5) colour.set(random.below(9));
  else if (action === 6) parts.get(parts.insert(random.between(0, parts.length))).add(random.between(1, 9));
  else if (action === 7 && parts.length > 0) parts.move(parts.idAt(0), parts.length - 1);
  else if (!isPinned(board, id)) cards.delete(id);
}

function insertCard({ cards }: Editors, random: HostRandom, format: Format): string {
  const id = cards.insert(random.between(0, cards.length));
  // In format 1, a register's first write can be undone only in the step that creates its card.
  if (format === 1) cards.get(id).colour.set(0);
  return id;
}

function isPinned({ facts }: Editors, id: string): boolean {
  return facts.read().some(({ kind, of }) => kind === "pin" && of === id);
}
