/**
 * Reads the inputs of `seedbed mysql`: its configuration file, the initial layout, and passwords from the environment.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { z } from "zod";
import { millisecondsOf } from "../../../../runtime/command/values.ts";
import { quoted, UsageError } from "../../../../runtime/command/errors.ts";
import { demandDocument, demandUniqueKeys, parseJson } from "../../../../runtime/files/json-document.ts";
import { MIB, readTextFile } from "../../../../runtime/files/text-file.ts";
import { type Layout, serversOfLayout } from "../../layout.ts";
import type { OpenManagerOptions } from "../index.ts";
import { parseServer } from "../session.ts";

const SEE = "See systems/mysql/docs/mysql-cli.md.";
const NAME = z.string().min(1);
const ID = z.int().min(0);

const CONFIG = z.strictObject({
  database: NAME,
  shardKey: NAME,
  shardKeys: z.record(z.string(), NAME).optional(),
  user: NAME,
  replicationUser: NAME,
  store: NAME.optional(),
  routing: NAME.optional(),
  timeout: NAME.optional(),
  catchUp: NAME.optional(),
});

export const ROLES = ["active", "standby", "backup"] as const;

const LAYOUT = z.strictObject({
  isSemiSync: z.boolean(),
  pools: z.array(
    z.strictObject({
      name: NAME,
      range: z.strictObject({ min: ID, max: ID.nullable() }),
      primary: NAME,
      replicas: z.array(z.strictObject({ server: NAME, role: z.enum(ROLES) })),
    }),
  ),
  spares: z.array(NAME),
});

export type Config = Omit<OpenManagerOptions, "account" | "replicationAccount"> & {
  readonly user: string;
  readonly replicationUser: string;
};

function readJson(file: string): unknown {
  const text = readTextFile(file, { bytesMax: MIB });
  const value = parseJson(text, file);
  demandUniqueKeys(text, file);
  return value;
}

export function readConfig(file: string = "mysql.json"): Config {
  if (!fs.existsSync(file))
    throw new UsageError(`${file} does not exist. Write it, or name another with --config. ${SEE}`);
  const value = readJson(file);
  if (Object.keys(value ?? {}).some((key) => /password/i.test(key)))
    throw new UsageError(`${file}: passwords are read from the environment only. ${SEE}`);
  demandDocument(CONFIG, value, file, SEE);
  const {
    store = "mysql-topology",
    routing = "routing.json",
    timeout = "60s",
    catchUp = "60s",
    ...rest
  } = CONFIG.parse(value);
  return {
    ...rest,
    store: path.resolve(path.dirname(file), store),
    routing: path.resolve(path.dirname(file), routing),
    timeoutMs: millisecondsOf(`${file}: timeout`, timeout),
    catchUpUs: millisecondsOf(`${file}: catchUp`, catchUp) * 1_000,
  };
}

export function readLayout(file: string): Layout {
  const value = readJson(file);
  demandDocument(LAYOUT, value, file, SEE);
  const layout = LAYOUT.parse(value);
  for (const server of serversOfLayout(layout)) checkedServer(server, file);
  return layout;
}

export function checkedServer(server: string, where: string): string {
  if (parseServer(server) !== null) return server;
  // Mask the text before an @ in the message, because it may be a password.
  throw new UsageError(`${where}: expected a server as host:port, found ${quoted(server.replace(/^.*@/s, "***@"))}.`);
}

export function passwordIn(variable: string, user: string): string {
  const password = process.env[variable];
  if (password === undefined) throw new UsageError(`Set ${variable} to the password of the account ${user}.`);
  return password;
}
