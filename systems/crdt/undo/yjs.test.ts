/**
 * The same edits, undos and redos here and in Yjs, where both define the result:
 *   - Users take turns, because the two libraries order concurrent inserts differently.
 *   - With two users, the text is a Y.Array of characters. A Y.Text inserts behind tombstones, and all others in front.
 *   - Each user has keys of their own, because Yjs must be told to ignore other writes to a key. It otherwise takes
 *     a user's own undone write for a conflict.
 *   - Yjs gets each character as an item of its own. If restored text is split later, it undoes only the first piece.
 *   - A step deletes only its own user's characters, because in Yjs no other user's step follows what an undo restores.
 *     Any other delete has an origin that is not recorded.
 *   - Cards are tested with one user, because Yjs restores a copy of a card, which other users' steps do not follow.
 */
import { expect, test } from "vitest";
import * as Y from "yjs";
import { Random } from "../../../sim/random.ts";
import { sweep } from "../../../tests/sweep.ts";
import { canonical, pair, sync } from "../document/histories.fixture.ts";
import * as crdt from "../index.ts";

const map = crdt.crdtMap(crdt.textCodec, crdt.mvRegister(crdt.integerCodec).store);

function userOf(document, name: number, isAlone: boolean) {
  const doc = new Y.Doc();
  doc.clientID = name + 1;
  const text = isAlone ? doc.getText("text") : doc.getArray("text");
  const shared = { text, map: doc.getMap("map"), cards: doc.getArray("cards") };
  const manager = new Y.UndoManager(Object.values(shared), {
    captureTimeout: Number.MAX_SAFE_INTEGER,
    ignoreRemoteMapChanges: true,
  });
  const read = () => ({ text: [...text.toJSON()].join(""), map: shared.map.toJSON(), cards: shared.cards.toJSON() });
  return {
    name,
    document,
    history: new crdt.UndoHistory(document, { origins: [undefined] }),
    doc,
    shared,
    manager,
    read,
  };
}

/**
 * Every inserted character and value is new, so that equal results mean equal elements. The parity of `serial`, and so
 * of each character, identifies the user.
 */
function editText(document, ours, theirs, random: Random, serial: number): void {
  const position = random.between(0, ours.length);
  const count = Math.min(random.between(1, 4), ours.length - position);
  if (count > 0 && random.below(5) < 2) {
    const isOwn = (character: string): boolean => character.charCodeAt(0) % 2 === serial % 2;
    const origin = [...ours.read().slice(position, position + count)].every(isOwn) ? undefined : "not recorded";
    document.update(() => ours.delete(position, count), { origin });
    theirs.doc.transact(() => theirs.delete(position, count), origin);
    return;
  }
  const text = String.fromCharCode(0x100 + serial, 0x400 + serial, 0x800 + serial).slice(random.below(3));
  ours.insert(position, text);
  insertSingly(theirs, position, text);
}

function insertSingly(theirs, position: number, text: string): void {
  for (const [i, character] of [...text].entries()) {
    theirs.insert(position + i, theirs instanceof Y.Text ? character : [character]);
    // Items with a gap between their clocks are not joined.
    theirs.doc.getMap("gaps").set("gap", i);
  }
}

function edit({ name, document, shared }, random: Random, serial: number): void {
  const { text, map, cards } = document.fields;
  const key = `${name}${random.below(2)}`;
  const position = random.between(0, cards.length);
  const action = random.below(shared.text instanceof Y.Text ? 10 : 6);
  if (action < 4) editText(document, text, shared.text, random, serial);
  else if (action === 4) shared.map.set(key, map.at(key).set(serial) ?? serial);
  else if (action === 5) for (const each of [map, shared.map]) each.delete(key);
  else if (position === cards.length || action === 6) {
    const title = String.fromCharCode(0xc00 + serial, 0x1000 + serial);
    cards.get(cards.insert(position)).push(title);
    shared.cards.insert(position, [new Y.Text()]);
    insertSingly(shared.cards.get(position), 0, title);
  } else if (action === 7) {
    cards.delete(cards.idAt(position));
    shared.cards.delete(position);
  } else editText(document, cards.get(cards.idAt(position)), shared.cards.get(position), random, serial);
}

test.each([1, 2])(
  "%d users get the same results as in Yjs",
  (count) => {
    let changes = 0;
    for (let seed = 0; seed < sweep(30, 200); seed++) {
      const random = new Random(String(seed), "yjs");
      const text = random.pick([crdt.fugueText, crdt.rgaText]);
      const documents = pair({ text, map, cards: crdt.movableList(text) });
      const users = documents.map((document, name) => userOf(document, name, count === 1));
      for (let serial = 0; serial < 60; serial++) {
        const user = users[random.below(count)];
        const { document, history, manager, read } = user;
        const action = random.pick(["edit", "edit", "edit", "edit", "undo", "undo", "redo"]);
        if (action === "edit") edit(user, random, 2 * serial + user.name);
        else {
          const hasChanged = history[action]();
          expect(hasChanged, `seed ${seed}, step ${serial}`).toBe(manager[action]() !== null);
          changes += Number(hasChanged);
        }
        if (action !== "edit" || random.below(2) === 0) history.endStep(manager.stopCapturing());
        expect(canonical(document.read()), `seed ${seed}, step ${serial}`).toBe(canonical(read()));
        if (count === 1) continue;
        const other = users[1 - user.name];
        sync(document, other.document);
        Y.applyUpdate(other.doc, Y.encodeStateAsUpdate(user.doc, Y.encodeStateVector(other.doc)), "remote");
      }
    }
    expect(changes).toBeGreaterThan(200);
  },
  600_000,
);
