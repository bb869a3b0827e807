// A small library for nodes: messages arrive on stdin and leave on stdout, one JSON object on each line.
import { createInterface } from "node:readline";

export const node = { id: "", ids: [] };
const waiting = new Map();
let nextId = 1;

export function send(dest, body) {
  console.log(JSON.stringify({ src: node.id, dest, body }));
}

/** Resolves to the body of the reply, which may be an error. */
export function call(dest, body) {
  send(dest, { ...body, msg_id: nextId });
  return new Promise((resolve) => waiting.set(nextId++, resolve));
}

/** Each handler gets a request's body and sender. What it returns becomes the fields of the reply. */
export function serve(handlers) {
  const init = ({ node_id, node_ids }) => void Object.assign(node, { id: node_id, ids: node_ids });
  const all = { init, ...handlers };
  createInterface({ input: process.stdin }).on("line", async (line) => {
    const { src, body } = JSON.parse(line);
    if (body.in_reply_to !== undefined) {
      waiting.get(body.in_reply_to)?.(body);
      waiting.delete(body.in_reply_to);
      return;
    }
    const fields = await all[body.type](body, src);
    if (body.msg_id !== undefined) send(src, { type: `${body.type}_ok`, ...fields, in_reply_to: body.msg_id });
  });
}
