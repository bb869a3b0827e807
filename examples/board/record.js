// The record of a board. A later deploy may add fields anywhere: older tabs keep and forward them, and the server needs
// no change. Never give a field another type.
import {
  CrdtDocument,
  crdtMap,
  crdtRecord,
  fugueText,
  jsonValueCodec,
  movableList,
  mvRegister,
  textCodec,
} from "seedbed/crdt";

const card = crdtRecord({ text: fugueText });
/** For each deleted card that is not erased yet, which tab deleted it and when. See trash.js. */
const trash = crdtMap(textCodec, mvRegister(jsonValueCodec).store);
const record = crdtRecord({ cards: movableList(card), trash });

export function createBoard() {
  return new CrdtDocument(record);
}
