// The record of a board. A later deploy may add fields anywhere: older tabs keep and forward them, and the server needs
// no change. Never give a field another type.
import { CrdtDocument, crdtRecord, fugueText, movableList } from "seedbed/crdt";

const card = crdtRecord({ text: fugueText });
const record = crdtRecord({ cards: movableList(card) });

export function createBoard() {
  return new CrdtDocument(record);
}
