// Manages pg connections for the workloads of scenarios/sql. A query resolves to null if its connection is lost.
import { createRequire } from "node:module";

// Define `navigator` as Node 21 does. Without it, pg constructs a Response to detect its runtime, which loads undici at
// every boot.
globalThis.navigator ??= { userAgent: "Node.js" };
const pg = createRequire(import.meta.url)("pg");

const AS_TEXT = { getTypeParser: () => (text) => text };
const clients = new Map();
const names = new Map();

function close({ id }) {
  clients.get(id)?.connection.stream.destroy();
  clients.delete(id);
}

async function open({ id, server }) {
  const client = new pg.Client({ host: server, user: "postgres", types: AS_TEXT });
  clients.set(id, client);
  client.on("error", () => close({ id }));
  await client.connect().catch(() => close({ id }));
}

async function query({ id, text, values }) {
  if (!clients.has(id)) return null;
  if (!names.has(text)) names.set(text, `s${names.size}`);
  try {
    const request = values.length === 0 ? text : { name: names.get(text), text, values: [...values] };
    const { rows, command, rowCount } = [await clients.get(id).query(request)].flat().at(-1);
    return { rows, command, count: rowCount ?? 0 };
  } catch (error) {
    return error instanceof pg.DatabaseError ? { code: error.code, message: error.message } : null;
  }
}

function cancel({ id }) {
  if (!clients.has(id)) return;
  const { host, port, processID, secretKey } = clients.get(id);
  const connection = new pg.Connection();
  connection.on("error", () => {}).on("connect", () => connection.cancel(processID, secretKey));
  connection.connect(port, host);
}

const OPERATIONS = { open, query, cancel, close };

export const invoke = (operation) => OPERATIONS[operation.f](operation);
