// One user of the board, for board.scenario.js. It has no IndexedDB, so after a crash only the server has its edits.
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { Client } from "./client.js";
import { createBoard } from "./record.js";

globalThis.WebSocket = WebSocket;

const board = createBoard();
const waiting = [];
const client = new Client(board, "ws://n1:8000/test", () => {
  if (client.status === "refused") throw new Error(`The client was refused: ${client.error}`);
  if (isSettled()) for (const resolve of waiting.splice(0)) resolve();
});

/** Makes an update, and resolves when the page would show "saved". */
function save(edit) {
  board.update(edit);
  return new Promise((resolve) => (isSettled() ? resolve() : waiting.push(resolve)));
}

export const read = () => board.read().cards.map(({ text }) => text);
export const state = () => board.read();
export const isSettled = () => client.status === "saved";
export const edit = (item) => save(({ cards }) => cards.get(cards.push()).text.push(item));

export function remove(item) {
  const position = read().indexOf(item);
  return position < 0 ? "refused" : save(({ cards }) => cards.delete(cards.idAt(position)));
}

export const actions = {
  async goOffline() {
    client.disconnect();
    await sleep(Math.random() * 2_000);
    client.connect();
  },
  moveCard() {
    const { cards } = board.fields;
    if (cards.length > 0) cards.move(cards.idAt(0), cards.length - 1);
  },
};
