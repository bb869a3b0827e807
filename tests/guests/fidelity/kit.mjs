// A case is a function that returns what it observed. It must not depend on speed, port numbers or the size of chunks.
import { once } from "node:events";

export const HOST = "127.0.0.1";
/** More than the buffers of a real loopback connection hold. */
export const FLOOD = Buffer.alloc(16_000_000);

const cleanups = [];
export const afterCase = (cleanup) => cleanups.push(cleanup);
export const cleanUp = () => {
  for (const cleanup of cleanups.splice(0)) cleanup();
};

export function describe(error) {
  const isMistake = error instanceof ReferenceError || (error instanceof TypeError && !error.code && !error.cause);
  if (isMistake) return `BROKEN: ${error.stack}`;
  return [error.name, error.code, error.syscall, error.errno, error.path, error.dest, error.cause?.code].filter(Boolean).join(" ");
}

export async function outcomeOf(run) {
  try {
    return (await run()) ?? null;
  } catch (error) {
    return describe(error);
  }
}

/** A case for each pair of a row and a column. */
export function cross(rows, columns, run) {
  const pairs = Object.keys(rows).flatMap((row) => Object.keys(columns).map((column) => [row, column]));
  return Object.fromEntries(pairs.map(([row, column]) => [`${row} ${column}`, () => run(rows[row], columns[column])]));
}

/** A case for each row. */
export function each(rows, run) {
  return Object.fromEntries(Object.entries(rows).map(([name, row]) => [name, () => run(row)]));
}

/** Resolves at "close" to the named events and the errors in their order; data that follows data is joined. */
export function eventsOf(emitter, names = "data end") {
  const events = [];
  for (const name of names.split(" "))
    emitter.on(name, (chunk) => {
      if (name !== "data") events.push(name);
      else events.push(`${events.at(-1)?.startsWith("data ") ? events.pop() : "data "}${chunk}`);
    });
  emitter.on("error", (error) => events.push(describe(error)));
  return new Promise((resolve) => emitter.on("close", (hadError) => resolve([...events, `close ${hadError}`])));
}

/** Resolves to the port. The server and its connections end with the case. */
export async function listen(server) {
  server.on("connection", (socket) => afterCase(() => socket.destroy()));
  afterCase(() => server.close());
  await once(server.listen(0, HOST), "listening");
  return server.address().port;
}

/** What a function hands to its callback. */
export function calledBack(start) {
  return new Promise((resolve, reject) => start((error, ...values) => (error ? reject(error) : resolve(values))));
}
