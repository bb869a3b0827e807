/**
 * Provides a Postgres server as a guest. With PGlite, the initial database is unpacked from an image that is created
 * once, outside any run.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { POSTGRES_ENGINES, type PostgresEngine } from "../../runtime/engine/default-postgres.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import type { Program } from "../../sim/host.ts";
import type { GuestOptions } from "../../runtime/guests/boot.ts";
import { keepingData, postgresServer } from "../../runtime/guests/emulators.ts";
import { guest } from "../../runtime/guests/guest.ts";
import { sourceOf } from "../../runtime/guests/modules/source.ts";
import { programOf } from "../../runtime/guests/project/program.ts";
import { delayingFront, type Front } from "./commit-delays.ts";
import { onEngine, requirePglite } from "./engine.ts";
import { installedEngine } from "./real/program.ts";
import { sqlEngineGuest } from "./sql-engine.ts";

export type { PostgresEngine };

export type PostgresGuestOptions = GuestOptions & {
  /** The implementation of Postgres to use. Default: "installed" if there is one, and otherwise "seedbed". */
  readonly engine?: PostgresEngine;
};

/**
 * A Postgres server. Pass its flags in `argv` (docs/servers/postgres.md). Throws UsageError if its engine is not
 * installed.
 */
export function postgres({ engine, ...options }: PostgresGuestOptions = {}): Program {
  if (engine !== undefined && !POSTGRES_ENGINES.includes(engine))
    throw new UsageError(`postgres(): engine must be "pglite", "seedbed" or "installed", not ${quoted(engine)}.`);
  const program = onEngine({ engine }, (chosen) => PROGRAMS[chosen](options, delayingFront));
  return Object.assign(keepingData(program), { serverKind: "database" });
}

type ProgramOf = (options: GuestOptions, front: Front, image?: string) => Program;

/** The program of each engine. PGlite takes no front, because its transactions never overlap. */
export const PROGRAMS: { readonly [engine in PostgresEngine]: ProgramOf } = {
  installed: installedEngine,
  seedbed: sqlEngineGuest,
  pglite: (options) =>
    guest(postgresServer, { ...options, argv: ["--image", runAs(null, prepareImage), ...(options.argv ?? [])] }),
};

/**
 * Creates PGlite's initial database image if necessary, and returns its path as the guest sees it. It is stored under
 * node_modules, which guests can read.
 */
function prepareImage(): string {
  const entry = fileURLToPath(postgresServer);
  const pglite = requirePglite();
  const { project, files } = programOf(entry);
  const hash = files.reduce((sum, file) => sum ^ sourceOf(file).hash[0], 0n).toString(16);
  const parts = pglite.folder.split(path.sep);
  const modules = parts.slice(0, parts.lastIndexOf("node_modules") + 1).join(path.sep) || pglite.folder;
  const image = path.join(modules, ".cache", "seedbed", `initdb-${pglite.version}-${hash.slice(0, 16)}`);
  if (!fs.existsSync(image)) {
    const args = [...ownProgram("server", postgresServer.href), "--write-image", image];
    const env = { ...process.env, SEEDBED_PGLITE: pathToFileURL(pglite.entry).href };
    const { stderr } = spawnSync(process.execPath, args, { encoding: "utf8", env });
    if (!fs.existsSync(image))
      throw new UsageError(`PGlite could not create a database in ${image}: ${stderr.slice(-500)}`);
  }
  return project.admit(fs.realpathSync(image));
}
