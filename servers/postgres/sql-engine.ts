/**
 * Runs Seedbed's own SQL engine as a guest: `seedbed serve sql` on one node. It accepts the same main flags as the
 * PGlite server.
 */
import { isIPv4 } from "node:net";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import type { Host, Program } from "../../sim/host.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { SQL_ENGINE, UNDECIDED, type Undecided } from "../../runtime/engine/undecided.ts";
import type { GuestOptions } from "../../runtime/guests/boot.ts";
import { sqlServer } from "../../runtime/guests/emulators.ts";
import { requireOptions } from "../../runtime/guests/options.ts";
import { programOf } from "../../runtime/guests/project/program.ts";
import { bootGuest } from "../../runtime/guests/realm.ts";
import { INSTALL_POSTGRES } from "../../runtime/packages/installed.ts";
import type { Front } from "./commit-delays.ts";
import { NAME_PGLITE } from "./engine.ts";

/**
 * The diagnostics channels (systems/sql/records.ts) on which the engine reports unsupported statements and internal
 * errors.
 */
const REFUSED = "sql.refused";
const INTERNAL = "sql.internal";
const TEXT_MAX = 120;
const PORT_MAX = 65_535;
const USE_INSTALLED = `A real Postgres has all SQL, and serves a test that names no engine. ${INSTALL_POSTGRES}`;

const FLAGS = {
  port: { type: "string", default: "5432" },
  bind: { type: "string", default: "127.0.0.1" },
  dir: { type: "string", default: "sqldata" },
  sql: { type: "string" },
  set: { type: "string", short: "c", multiple: true },
} as const;

export function sqlEngineGuest(options: GuestOptions, front: Front): Program {
  requireOptions(options);
  const argv = translate(options.argv ?? []);
  const channels = [...new Set([...(options.channels ?? []), REFUSED, INTERNAL])];
  const program = programOf(fileURLToPath(sqlServer));
  return (host) => void bootGuest(reporting(front(host)), program, { ...options, argv, channels }, "service");
}

function translate(argv: readonly string[]): string[] {
  const refuse = (why: string): never => {
    throw new UsageError(`postgres() with engine "seedbed" takes --port, --bind, --dir, --sql and -c: ${why}`);
  };
  const parse = (): ReturnType<typeof parseArgs<{ options: typeof FLAGS }>> => {
    try {
      return parseArgs({ args: [...argv], options: FLAGS });
    } catch (error) {
      return refuse(`${(error as Error).message}\n${NAME_PGLITE}`);
    }
  };
  const { port, bind, dir, sql, set = [] } = parse().values;
  if (!/^[1-9]\d*$/.test(port) || Number(port) > PORT_MAX) refuse(`${quoted(port)} is not a port.`);
  if (!isIPv4(bind)) refuse(`${quoted(bind)} is not an IPv4 address.`);
  for (const setting of set) if (!/^[^=]+=/.test(setting)) refuse(`expected name=value, found ${quoted(setting)}.`);
  const script = sql === undefined ? [] : [`--sql=${sql}`];
  return [`--listen=${bind}:${port}`, `--data-dir=${dir}`, ...script, ...set.map((setting) => `--set=${setting}`)];
}

/** Wraps `host` so that an unsupported statement or a bug in the SQL engine makes the run's verdict unknown. */
export function reporting(host: Host): Host {
  const report = (cause: string, remedy: string): void =>
    host.observe(UNDECIDED, (): Undecided => ({ property: SQL_ENGINE, cause, remedy }));
  const reportBug = (what: string): void =>
    report(`Seedbed's SQL engine failed, which is a bug in Seedbed: ${what}`, USE_INSTALLED);
  const observe: Host["observe"] = (kind, data) => {
    if (kind === REFUSED) {
      const record = data() as { kind: string; feature: string; sql: string };
      const what = record.kind === "limit" ? "has reached a limit:" : "does not support";
      report(`Seedbed's SQL engine ${what} ${record.feature}${statementOf(record)}`, USE_INSTALLED);
    }
    if (kind === INTERNAL) {
      const record = data() as { message: string; sql: string };
      reportBug(`${brief(record.message)}${statementOf(record)}`);
    }
    host.observe(kind, data);
  };
  const onUncaught: Host["onUncaught"] = (handler) =>
    host.onUncaught((error, rejected) => {
      if (handler(error, rejected)) return true;
      // An uncaught SqlError is not a bug in the engine: it comes from the user's --sql or -c flag.
      if ((error as Error | null)?.name !== "SqlError") reportBug(brief(String(error)));
      return false;
    });
  return Object.create(host, { observe: { value: observe }, onUncaught: { value: onUncaught } }) as Host;
}

function statementOf({ sql }: { readonly sql: string }): string {
  return sql === "" ? "" : ` (in: ${brief(sql)})`;
}

function brief(text: string): string {
  const flat = text.replace(/\s+/g, " ").trim();
  return flat.length > TEXT_MAX ? `${flat.slice(0, TEXT_MAX - 1)}…` : flat;
}
