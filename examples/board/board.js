// The page of a board of cards. It changes only through the document's patches.
import { UndoHistory } from "seedbed/crdt";
import { persist } from "./browser-storage.js";
import { createEditor, TYPING } from "./card-editor.js";
import { Client } from "./client.js";
import { createBoard } from "./record.js";
import { openTrash } from "./trash.js";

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

board.observe(({ patches, origin }) => {
  if (origin === TYPING) {
    clearTimeout(pause);
    pause = setTimeout(() => history.endStep(), PAUSE_MS);
    return;
  }
  for (const patch of patches) apply(patch, origin === history);
  showCursors();
});

function apply(patch, isUndo) {
  // A patch inside a card has the path ["cards", position, field]. Show any fields that you add here.
  const [field, , cardField] = patch.path;
  if (field !== "cards" || (patch.ids && cardField !== "text")) return;
  if (patch.ids) editors.get(patch.ids[0]).apply(patch, { movesCaret: isUndo });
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
  const editor = createEditor(board, { id, text, onSelect: (bytes) => client?.shareCursor({ id, bytes: [...bytes] }) });
  editors.set(id, editor);
  const row = Object.assign(document.createElement("li"), { id });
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
document.querySelector("#undo").onclick = () => history.undo();
document.querySelector("#redo").onclick = () => history.redo();
document.querySelector("#offline").onchange = ({ target }) => (target.checked ? client.disconnect() : client.connect());
addEventListener("keydown", (event) => {
  const key = event.key.toLowerCase();
  if (!(event.ctrlKey || event.metaKey) || event.altKey || (key !== "z" && key !== "y")) return;
  event.preventDefault();
  if (event.shiftKey || key === "y") history.redo();
  else history.undo();
});

// Browsers offer service workers only on HTTPS and on the local machine.
navigator.serviceWorker?.register("/service-worker.js");
await persist(board, `board/${name}`, showStorageError).catch(showStorageError);
client = new Client(board, `${location.origin.replace("http", "ws")}/${encodeURIComponent(name)}`, showConnection);
document.querySelector("fieldset").disabled = false;
