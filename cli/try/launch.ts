/** The flags that `try` and `record` share for real processes. */
import * as fs from "node:fs";
import * as path from "node:path";
import { millisecondsOf, pairs } from "../../runtime/command/values.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { shellFlag } from "../../runtime/text/shell.ts";
import { SERVERS } from "../../servers/kinds.ts";
import {
  KINDS,
  kindsOf,
  type Launch,
  placeOf,
  requireLaunch,
  SERVER_FORM,
} from "../../services/processes/definition.ts";
import { requireInstalled } from "../../services/processes/private-server.ts";
import { readEnvFile } from "../../services/project/env-file.ts";

export type LaunchArguments = {
  readonly start?: readonly string[];
  readonly prepare?: readonly string[];
  readonly server?: readonly string[];
  readonly env?: readonly string[];
  readonly files?: readonly string[];
  readonly startup?: string | undefined;
  readonly isolation?: boolean;
};

const UNPRIVILEGED_PORT_MIN = 1024;

/** Throws a UsageError that names the first of these flags that is set, followed by `why`. */
export function refuseFlags(flags: { readonly [name: string]: unknown }, why: string): void {
  const [name] = Object.entries(flags).find(([, value]) => (Array.isArray(value) ? value.length > 0 : value)) ?? [];
  if (name !== undefined) throw new UsageError(`--${name} ${why}`);
}

/**
 * True if `--start` was given. Without it, throws UsageError if a flag that requires it is set, including any flag in
 * `others`.
 */
export function hasStart(args: LaunchArguments, others: { readonly [name: string]: unknown }): boolean {
  const { start = [], prepare, server, startup, isolation } = args;
  const flags = { prepare, server, startup, "no-isolation": isolation === false, ...others };
  if (start.length === 0)
    refuseFlags(flags, "applies to real processes. Add --start with the application's own command.");
  return start.length > 0;
}

/**
 * Builds the description of how to start the application's real processes. It offers all installed servers. Those named
 * by flags or URLs come first, because the order decides DATABASE_URL.
 */
export function launchOf({
  start = [],
  prepare = [],
  server = [],
  files = [],
  startup,
  ...args
}: LaunchArguments): Launch {
  const env = pairs("--env", args.env ?? []);
  for (const each of server)
    if (placeOf(each) === null) throw new UsageError(`--server: ${SERVER_FORM}; found ${quoted(each)}.`);
  if (startup !== undefined) millisecondsOf("--startup", startup);
  kindsOf({ servers: server }).forEach(requireInstalled);
  const installed = KINDS.filter((kind) => SERVERS[kind].standalone!.installed() !== null);
  if (installed.length === 0) requireInstalled(KINDS[0]!);
  const dotenv = isReadable(".env") ? readEnvFile(".env") : {};
  const texts = [...Object.values(env), ...start, ...prepare, ...Object.values(dotenv)];
  const named = [...texts.join(" ").matchAll(/\b([a-z][\w+]*):\/\/(?:\S*@)?([\w.-]+)(?::(\d+))?/g)].flatMap(
    ([, scheme, host, port]) =>
      installed
        .filter((kind) => SERVERS[kind].standalone!.schemes.test(scheme!))
        .map((kind) => {
          const isUsual =
            /^(?:localhost|[\d.]+)$/.test(host!) && Number(port ?? SERVERS[kind].port) === SERVERS[kind].port;
          return isUsual ? kind : `${kind}@${host}${port === undefined ? "" : `:${port}`}`;
        }),
  );
  const chosen = [
    ...new Set([...server, ...named.filter((each) => (placeOf(each)?.port ?? 0) >= UNPRIVILEGED_PORT_MIN)]),
  ];
  const launch = {
    start,
    ...(prepare.length > 0 && { prepare }),
    servers: [...chosen, ...installed.filter((kind) => !kindsOf({ servers: chosen }).includes(kind))],
    ...(Object.keys(env).length > 0 && { env }),
    ...(files.length > 0 && { files: files.map((each) => path.resolve(each)) }),
    ...(startup !== undefined && { startup }),
    root: process.cwd(),
  };
  requireLaunch(launch);
  return launch;
}

function isReadable(file: string): boolean {
  try {
    fs.accessSync(file, fs.constants.R_OK);
    return fs.statSync(file).isFile();
  } catch {
    return false;
  }
}

/** Formats the flags for real processes again, for use in a suggested command. */
export function launchText({ start, prepare, server, env, files, startup, isolation }: LaunchArguments): string {
  const flags = Object.entries({ start, prepare, server, env, files, startup }).flatMap(([name, values = []]) =>
    [values].flat().map((value) => shellFlag(`--${name}`, value)),
  );
  return [...flags, ...(isolation === false ? ["--no-isolation"] : [])].join(" ");
}
