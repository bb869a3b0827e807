// An HTTP service that stores items in a file, with the gross defect that the variable DEFECT names.
import * as fs from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { defective, REFUSAL } from "./defects.mjs";

const file = fs.openSync("/items.log", "a+");
fs.fsyncSync(fs.openSync("/", "r"));
// A power loss may tear the last record, so each record begins on a new line, and ends with a mark.
const lines = fs.readFileSync("/items.log", "utf8").split("\n");
const records = lines.flatMap((line) => /^(\w+)\.$/.exec(line)?.[1] ?? []);

async function append(record) {
  fs.writeSync(file, `\n${record}.\n`);
  fs.fsyncSync(file);
  records.push(record);
}

function create() {
  const items = new Set();
  return { apply: (id) => void items.add(id), handlersOf: (add) => ({ add, list: () => [...items] }) };
}

const { add, list } = await defective(process.env.DEFECT || undefined, {
  create,
  log: { records, append },
  nowUs: () => performance.now() * 1_000,
  sleep: (ms) => setTimeout(ms, undefined, { ref: false }),
});

createServer(async (request, response) => {
  try {
    const result = request.method === "POST" ? await add((await json(request)).id) : await list();
    response.end(JSON.stringify(result ?? {}));
  } catch (error) {
    response.writeHead(error.message === REFUSAL ? 429 : 500).end();
  }
}).listen(3000);
