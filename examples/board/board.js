// A board of cards that the tabs of one browser share. The page changes only through the document's patches.
import { CrdtDocument, crdtRecord, fugueText, movableList, UndoHistory } from "seedbed/crdt";
import { createEditor, TYPING } from "./card-editor.js";
import { connectTabs } from "./tabs.js";

const PAUSE_MS = 500;

const board = new CrdtDocument(crdtRecord({ cards: movableList(crdtRecord({ text: fugueText })) }));
const { cards } = board.fields;
const history = new UndoHistory(board);
const list = document.querySelector("ol");
const editors = new Map();
/** By tab: the id of a card, and a cursor in its text. */
const cursors = new Map();
const tabs = connectTabs(board, (tab, cursor) => {
  cursors.set(tab, cursor);
  showCursors();
});
let pause;

board.observe(({ patches, origin }) => {
  if (origin === TYPING) {
    clearTimeout(pause);
    pause = setTimeout(() => history.endStep(), PAUSE_MS);
    return;
  }
  for (const patch of patches) apply(patch);
  showCursors();
});

function apply(patch) {
  if (patch.ids) editors.get(patch.ids[0]).apply(patch);
  else if ("from" in patch) {
    const focused = document.activeElement;
    const row = list.removeChild(list.children[patch.from]);
    list.insertBefore(row, list.children[patch.to] ?? null);
    if (row.contains(focused)) editors.get(row.id).view.focus();
  } else {
    for (const row of [...list.children].slice(patch.position, patch.position + patch.deleteCount)) {
      editors.get(row.id).view.destroy();
      editors.delete(row.id);
      row.remove();
    }
    const next = list.children[patch.position] ?? null;
    for (const [i, id] of patch.insertedIds.entries()) list.insertBefore(createRow(id, patch.insert[i]), next);
  }
}

function createRow(id, { text }) {
  const editor = createEditor(board, { id, text, onSelect: (bytes) => tabs.shareCursor({ id, bytes }) });
  editors.set(id, editor);
  const row = Object.assign(document.createElement("li"), { id });
  const button = (textContent, edit) =>
    Object.assign(document.createElement("button"), { textContent, onclick: () => asOneStep(edit) });
  row.append(
    editor.view.dom,
    button("Up", () => cards.move(id, Math.max(0, cards.positionOf(id) - 1))),
    button("Down", () => cards.move(id, Math.min(cards.length - 1, cards.positionOf(id) + 1))),
    button("Delete", () => cards.delete(id)),
  );
  return row;
}

function asOneStep(edit) {
  history.endStep();
  edit();
  history.endStep();
}

function showCursors() {
  for (const [id, editor] of editors)
    editor.showCursors([...cursors.values()].filter((it) => it?.id === id).map(({ bytes }) => bytes));
}

document.querySelector("#add").onclick = () => asOneStep(cards.push);
document.querySelector("#undo").onclick = () => history.undo();
document.querySelector("#redo").onclick = () => history.redo();
document.querySelector("#offline").onchange = ({ target }) => tabs.setOnline(!target.checked);
addEventListener("keydown", (event) => {
  if (!(event.ctrlKey || event.metaKey) || event.key.toLowerCase() !== "z") return;
  event.preventDefault();
  if (event.shiftKey) history.redo();
  else history.undo();
});
