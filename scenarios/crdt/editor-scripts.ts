/**
 * Short test scripts in which two users edit replicas of a CRDT document. The scripts for undo are in undo-model.ts.
 */
import { UndoHistory } from "../../systems/crdt/index.ts";
import { bytesOfArray } from "../../systems/kit/byte-string.ts";
import type { CheckedDocument, Target } from "./checked-document.ts";
import { outcomeOf, type Untyped } from "./editor-calls.ts";
import { dropsWaiting } from "./knobs.ts";
import { applyPatch, pathText } from "./plain-copy.ts";
import { call, type Pair } from "./undo-model.ts";

/** The changes that bring a peer up to date always pass the size check if they have at most this many bytes. */
const SMALL_BYTES = 600;
/** A message that names this many earlier deletions grows by twice as many bytes. Half of that growth is tolerated. */
const DELETIONS = 80;

/**
 * Both users make several concurrent edits of one field. Afterwards they must have the same value, and the same
 * position for a cursor, which no other field may accept.
 */
export function diverge({ own, peer, exchange }: Pair, target: Target): void {
  const [mine, theirs] = [own, peer].map(({ document }): Untyped => document.fields);
  const cursor = mine.title.cursorAt(
    target.random.between(0, mine.title.length),
    target.random.pick(["before", "after"]),
  );
  for (const user of [own, peer, own, peer]) user.update(target, undefined, 4);
  exchange();
  const found = [theirs.title, theirs.lines].map((editor) => outcomeOf(() => editor.positionOf(cursor)));
  const expected = [mine.title.positionOf(cursor), "throws foreign-context"];
  peer.expect("document-cursors", "the position of the title's cursor in [title, lines]", found, expected);
}

/** Checks that a register keeps concurrent values until a write has seen them, and that `read` returns the last one. */
export function writeTogether({ own, peer, exchange }: Pair, { random }: Target): void {
  const { colour } = own.document.fields as Untyped;
  const values = random.chance(500_000) ? [5, 7, 6] : [7, 6, 5];
  const write = (user: CheckedDocument, value: number): unknown =>
    update(user, `colour.set(${value})`, null, (all) => all.colour.set(value));
  write(own, values[0]!);
  write(peer, values[1]!);
  exchange();
  const both = values.slice(0, 2).sort();
  own.expect("document-sync", "colour's [readAll, read]", [colour.readAll().sort(), colour.read()], [both, both[1]]);
  write(peer, values[2]!);
  exchange();
  own.expect("document-sync", "after a later write, colour's readAll", colour.readAll(), values.slice(2));
}

/** Checks that of two users who move a new card concurrently, the one who has moved it more often wins. */
export function moveTogether({ own, peer, exchange }: Pair): void {
  const ids = update(own, "push three cards", null, ({ cards }) => [0, 1, 2].map(() => cards.push())) as string[];
  exchange();
  const last = own.value.cards.length - 1;
  const move = (user: CheckedDocument, position: number): unknown =>
    update(user, `move the last new card to ${position}`, null, ({ cards }) => cards.move(ids[2], position));
  move(peer, 0);
  for (const position of [last - 2, last - 1]) move(own, position);
  const expected = own.value.cards;
  exchange();
  own.expect("document-sync", "after concurrent moves, the list of cards", own.value.cards, expected);
  update(peer, "erase the new cards", null, ({ cards }) => ids.map((id) => cards.erase(id)));
}

/**
 * Checks that synchronization is incremental. When a peer lacks only one edit, the changes that `changesSince` returns
 * for it, and the event that it emits on catching up, must be much smaller than the whole saved document.
 */
export function catchUp({ own, peer }: Pair, target: Target): void {
  own.update({ ...target, field: "score" }, undefined, 1);
  const [saved, changes] = [own.document.save(), own.document.changesSince(peer.document.version())];
  const count = peer.unsent.length;
  peer.receive("a save", saved);
  const bytes = Math.max(...[changes, ...peer.unsent.slice(count)].map(({ length }) => length));
  const bytesMax = Math.max(SMALL_BYTES, saved.length >> 1);
  peer.expect("document-sync", "the size of a catch-up or its event", bytes, Math.min(bytes, bytesMax));
}

/**
 * Checks that messages do not grow with earlier deletions. A user makes the same small change before and after many
 * scattered deletions, while the peer edits too. Its events, its catch-up and the peer's event must keep their size.
 */
export function repeatChange({ own, peer, exchange }: Pair, { random }: Target): void {
  const card = update(own, "cards.push()", null, ({ cards }) => cards.push());
  const kind = random.pick(["text", "parts", "groups"]);
  let serial = 0;
  /** Returns edits that add two elements, and remove one of them again. */
  const editsOf = (number: number): ((all: Untyped) => unknown)[] => {
    const { text, parts } = (own.document.fields as Untyped).cards.get(card);
    if (kind === "text") return [() => text.push("ab"), () => text.delete(text.length - 1)];
    if (kind === "parts") return [() => [parts.push(), parts.push()], () => parts.erase(parts.idAt(parts.length - 1))];
    return [
      ({ groups }) => [number, -number].map((member) => groups.at("many").add(member)),
      ({ groups }) => groups.at("many").delete(-number),
    ];
  };
  const measure = (): number[] => {
    exchange();
    const counts = [own, peer].map(({ unsent }) => unsent.length);
    update(peer, "score.add(1)", null, ({ score }) => score.add(1));
    for (const edit of editsOf(++serial)) update(own, `a small edit of ${kind}`, null, edit);
    const changes = own.document.changesSince(peer.document.version());
    peer.receive("changesSince", changes);
    return [own.unsent.slice(counts[0]), [changes], peer.unsent.slice(counts[1]! + 1)].map((all) =>
      all.reduce((sum, { length }) => sum + length, 0),
    );
  };
  const before = measure();
  update(own, `${DELETIONS} scattered deletions in ${kind}`, null, (all) => {
    for (let i = 0; i < DELETIONS; i++) for (const edit of editsOf(++serial)) edit(all);
  });
  const after = measure();
  const allowed = after.map((bytes, i) => Math.min(bytes, before[i]! + DELETIONS));
  own.expect("document-sync", "the size of [the events, the catch-up, the forwarded event]", after, allowed);
  update(own, "erase the card and delete the group", null, (all) => [all.cards.erase(card), all.groups.delete("many")]);
}

/**
 * Lets one user erase a key and fill it again, while the other edits the old value. The elements and writes of the new
 * value reuse the ids of the old one.
 */
export function refillErased({ own, peer, exchange }: Pair, { random }: Target): void {
  const refill = (text: string): unknown =>
    update(own, `erase notes.a, and add it with "${text}"`, null, ({ notes }) => {
      notes.erase("a");
      const note = notes.add("a");
      note.text.push(text);
      note.tags.add(random.below(2));
      note.isDone.set(true);
    });
  refill("old text");
  exchange();
  update(peer, "edit notes.a", null, ({ notes }) => {
    const { text, tags, isDone } = notes.get("a");
    text.insert(random.below(text.length), "new");
    text.delete(random.below(text.length - 3), 3);
    tags.delete(random.below(2));
    isDone.set(false);
  });
  refill("other text");
}

/**
 * Checks edits from inside an observer. The observer undoes the edit that triggered it, adds another observer, redoes
 * the edit, and throws.
 */
export function editInListener({ own }: Pair): void {
  const { document, value: before } = own;
  const history = new UndoHistory(document);
  let copy = {};
  let stop = document.observe(() => {
    stop();
    history.undo();
    copy = document.read();
    stop = document.observe(({ patches }) => patches.map((patch) => applyPatch(copy, patch)));
    history.redo();
    throw new Error("This observer throws on purpose.");
  });
  const outcome = update(own, `title.push("!"); an observer undoes and redoes`, history, (all) => all.title.push("!"));
  stop();
  history.stop();
  const expected = { outcome: "throws AggregateError", title: `${before.title}!`, copy: document.read() };
  own.expect("document-events", "the result", { outcome, title: own.value.title, copy }, expected);
}

/**
 * Checks that erased content does not leak. One user erases a secret in a table, a map or a movable list, at any depth.
 * The other user has edited and deleted the secret, perhaps concurrently, and then undoes that. Afterwards no result of
 * `save` or `changesSince`, and no event, may contain the secret.
 */
export function eraseSecret({ own, peer, exchange }: Pair, { random }: Target): void {
  const [secret, version] = [`secret ${random.uint32()}`, own.document.version()];
  const card = update(peer, "cards.push()", null, ({ cards }) => cards.push());
  const path = random.pick([["notes"], ["labels"], ["labels", "a"], ["cards"], ["cards", card, "parts"]]) as string[];
  const edit = (user: CheckedDocument, text: string, act: (container: Untyped) => unknown): Untyped =>
    update(user, `in ${pathText(path)}: ${text}`, null, (all) =>
      act(path.reduce((editor, step) => (editor.at ?? editor.get)?.(step) ?? editor[step], all)),
    );
  const name = edit(peer, `write "${secret}"`, (container) => {
    const key = container.push?.() ?? (path.length === 2 ? secret : "a");
    if (path[0] !== "labels") (container.add ?? container.get)(key).text.push(secret);
    else (path.length === 2 ? container : container.at(key)).at(secret).set(1);
    return key;
  });
  exchange();
  const history = new UndoHistory(peer.document);
  edit(peer, `edit and delete "${name}"`, (container) => {
    container.get?.(name).text.push(secret);
    container.delete(name);
  });
  if (random.chance(500_000)) exchange();
  edit(own, `erase "${name}"`, (container) => container.erase(name));
  const events: Uint8Array[] = [];
  const stop = own.document.subscribe(({ changes }) => events.push(changes));
  if (path[0] === "notes") edit(own, `add "${name}"`, (container) => void container.add(name));
  exchange();
  own.expect("document-erased", "the outcome of an undo of erased edits", call(peer, history, "undo"), false);
  history.stop();
  stop();
  for (const user of [own, peer]) expectGone(user, secret, version, events);
}

/**
 * Checks that deleted content does not leak. One user writes a secret, as text or as a map's key, and then removes it:
 * in the same update, in a nested update, in a later update, or by an undo. The other user gets the events in any
 * order.
 */
export function removeSecret({ own, peer }: Pair, { random }: Target): void {
  const [secret, version] = [`secret ${random.uint32()}`, own.document.version()];
  const place = random.pick(["title", "code", "notes", "counts", "groups", "labels"]);
  const editorOf = (all: Untyped): Untyped =>
    place === "notes" ? all.notes.add("a").text : place === "labels" ? all.labels.at("a") : all[place];
  const write = (all: Untyped): void => {
    const editor = editorOf(all);
    if ("insert" in editor) editor.insert(0, secret);
    else editor.at(secret)[place === "labels" ? "set" : "add"](1);
  };
  const remove = (all: Untyped): void => {
    const editor = editorOf(all);
    if ("insert" in editor) editor.delete(0, secret.length);
    else editor.delete(secret);
  };
  const way = random.pick([
    "the same update",
    "a nested update",
    "a later update",
    ...(place === "code" ? [] : ["undo"]),
  ]);
  const history = new UndoHistory(own.document);
  const [sentCount, seenCount] = [own.unsent.length, peer.unsent.length];
  update(own, `write "${secret}" in ${place}, to be removed by ${way}`, null, (all) => {
    write(all);
    if (way === "the same update") remove(all);
    if (way === "a nested update") own.document.update(remove);
  });
  if (way === "a later update") update(own, `remove "${secret}"`, null, remove);
  if (way === "undo") call(own, history, "undo");
  history.stop();
  const sent = own.unsent.slice(sentCount);
  for (const bytes of random.chance(500_000) || dropsWaiting() ? sent : sent.toReversed())
    peer.receive("an event", bytes);
  expectGone(own, secret, version, own.unsent.slice(-1));
  expectGone(peer, secret, version, peer.unsent.slice(seenCount).slice(-1));
}

/** Checks that the secret is not in the user's saved document, its changes since `version`, or any of `events`. */
function expectGone(user: CheckedDocument, secret: string, version: Uint8Array, events: readonly Uint8Array[]): void {
  const has = (bytes: Uint8Array): boolean => bytesOfArray(bytes).includes(secret);
  const results = {
    "save()": [user.document.save()],
    "changesSince()": [user.document.changesSince(version)],
    "its last update event": events,
  };
  for (const [source, all] of Object.entries(results))
    user.expect("document-erased", `whether ${source} has the removed text`, all.some(has), false);
}

function update(user: CheckedDocument, text: string, origin: unknown, edit: (editors: Untyped) => unknown): unknown {
  const run = (): unknown => user.document.update(edit, { origin }) ?? "done";
  return user.call(() => `update(${text})`, { origin, isLocal: true }, run);
}
