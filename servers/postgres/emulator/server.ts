/**
 * A Postgres server that serves PGlite over a socket. It is an ordinary Node program that uses `net` and `fs`.
 * docs/servers/postgres.md lists its flags.
 */
import { rmSync } from "node:fs";
import { createServer, isIP } from "node:net";
import { parseArgs } from "node:util";
import { makeService } from "./connections.ts";
import { openDatabase } from "./database.ts";
import { unpackImage, writeImage } from "./image.ts";

export { reports as seedbedReports } from "./reports.ts";

const { values } = parseArgs({
  options: {
    port: { type: "string", default: "5432" },
    bind: { type: "string", default: "127.0.0.1" },
    dir: { type: "string", default: "pgdata" },
    set: { type: "string", short: "c", multiple: true, default: [] },
    extension: { type: "string", multiple: true, default: [] },
    sql: { type: "string" },
    "idle-ms": { type: "string", default: "2000" },
    image: { type: "string" },
    "write-image": { type: "string" },
  },
});

function integerOf(flag: "port" | "idle-ms"): number {
  if (/^\d+$/.test(values[flag])) return Number(values[flag]);
  throw new Error(`--${flag} must be an integer, and is ${JSON.stringify(values[flag])}.`);
}

async function serve(): Promise<void> {
  const port = integerOf("port");
  const idleMsMax = integerOf("idle-ms");
  if (isIP(values.bind) === 0) throw new Error(`--bind must be an IP address, and is ${JSON.stringify(values.bind)}.`);
  if (values.image !== undefined) unpackImage(values.image, values.dir);
  // Remove the lock file, because Postgres does not start if a power loss has torn it. It protects nothing here, since
  // PGlite has no real process id.
  rmSync(`${values.dir}/postmaster.pid`, { force: true });
  const database = await openDatabase(values.dir, values.set, values.extension);
  if (values.sql !== undefined) await database.exec(values.sql);
  const service = await makeService(database, idleMsMax, values.sql ?? "");
  createServer(service).listen(port, values.bind, () => console.log(`Postgres listens on port ${port}.`));
}

await (values["write-image"] === undefined ? serve() : writeImage(values["write-image"]));
