// The page of a board of cards. It changes only through the document's patches.
import { UndoHistory } from "seedbed/crdt";
import { persist } from "./browser-storage.js";
import { createEditor, TYPING } from "./card-editor.js";
import { Client } from "./client.js";
import { createBoard } from "./record.js";
import { openTrash } from "./trash.js";
import { bindUndo } from "./undo-controls.js";

const PAUSE_MS = 500;

const name = new URLSearchParams(location.search).get("board") ?? "main";
const board = createBoard();
const { cards } = board.fields;
// The buttons make updates without an origin.
const history = new UndoHistory(board, { origins: [TYPING, undefined] });
const { deleteCard, eraseExpired } = openTrash(board, history);
const list = document.querySelector("ol");
const editors = new Map();
let client;
let pause;
/** The id of the card that has this user's caret. */
let caretCard;

board.observe(({ patches, origin }) => {
  if (origin === TYPING) return endStepAfterPause();
  for (const patch of patches) apply(patch, origin === history);
  // An edit can move the caret away from the character to which the shared cursor is tied.
  if (patches.some(({ ids }) => ids?.[0] === caretCard)) shareCaret(caretCard);
  showCursors();
});

function endStepAfterPause() {
  clearTimeout(pause);
  // A step must not end in the middle of a word that an input method composes.
  pause = setTimeout(
    () => (editors.get(caretCard)?.view.composing ? endStepAfterPause() : history.endStep()),
    PAUSE_MS,
  );
}

function apply(patch, isUndo) {
  // A patch inside a card has the path ["cards", position, field]. Show any fields that you add here.
  const [field, , cardField] = patch.path;
  if (field !== "cards" || (patch.ids && cardField !== "text")) return;
  if (patch.ids) {
    editors.get(patch.ids[0]).apply(patch, { movesCaret: isUndo });
    if (isUndo && !editors.get(caretCard)?.view.hasFocus) caretCard = patch.ids[0];
  } else if ("from" in patch) moveRow(patch);
  else {
    for (const row of [...list.children].slice(patch.position, patch.position + patch.deleteCount)) removeRow(row);
    const next = list.children[patch.position] ?? null;
    for (const [i, id] of patch.insertedIds.entries()) list.insertBefore(createRow(id, patch.insert[i]), next);
  }
}

/** A moved element loses the focus and its composition, so if the row has the focus, the other rows move instead. */
function moveRow({ from, to }) {
  const rows = [...list.children];
  const row = rows[from];
  if (!row.contains(document.activeElement)) rows[to][from < to ? "after" : "before"](row);
  else if (from < to) row.before(...rows.slice(from + 1, to + 1));
  else row.after(...rows.slice(to, from));
}

function removeRow(row) {
  // The focus goes to the next row as a whole. In its editor or on a button, further keys would change that card.
  if (row.contains(document.activeElement)) (row.nextElementSibling ?? row.previousElementSibling ?? list).focus();
  editors.get(row.id).view.destroy();
  editors.delete(row.id);
  row.remove();
}

function shareCaret(id) {
  caretCard = id;
  if (editors.has(id)) client?.shareCursor({ id, bytes: [...editors.get(id).cursor()] });
}

function createRow(id, { text }) {
  const editor = createEditor(board, { id, text, onSelect: () => shareCaret(id) });
  editors.set(id, editor);
  const row = Object.assign(document.createElement("li"), { id, tabIndex: -1 });
  const button = (textContent, edit) =>
    Object.assign(document.createElement("button"), { textContent, onclick: () => asOneStep(edit) });
  row.append(
    editor.view.dom,
    button("Up", () => cards.move(id, Math.max(0, cards.positionOf(id) - 1))),
    button("Down", () => cards.move(id, Math.min(cards.length - 1, cards.positionOf(id) + 1))),
    button("Delete", () => deleteCard(id)),
  );
  return row;
}

function asOneStep(edit) {
  history.endStep();
  edit();
  history.endStep();
}

function showCursors() {
  const cursors = [...(client?.cursors.values() ?? [])];
  for (const [id, editor] of editors)
    editor.showCursors(cursors.filter((it) => it.id === id).map(({ bytes }) => bytes));
}

function showConnection() {
  const { status, error } = client;
  document.querySelector("#status").textContent = error === null ? status : `${status}: ${error}`;
  showCursors();
  if (status === "saved") eraseExpired();
}

function showStorageError(error) {
  document.querySelector("#problem").textContent = `This browser cannot keep the board for offline use: ${error}`;
}

document.querySelector("#add").onclick = () => asOneStep(cards.push);
document.querySelector("#offline").onchange = ({ target }) => (target.checked ? client.disconnect() : client.connect());
bindUndo(history, {
  redraw() {
    for (const editor of editors.values()) editor.redraw();
  },
});

// Browsers offer service workers only on HTTPS and on the local machine.
navigator.serviceWorker?.register("/service-worker.js");
await persist(board, `board/${name}`, showStorageError).catch(showStorageError);
client = new Client(board, `${location.origin.replace("http", "ws")}/${encodeURIComponent(name)}`, showConnection);
document.querySelector("fieldset").disabled = false;
