/**
 * Chooses the engine (implementation) of a Postgres server. If a run needs an engine that this machine lacks, as a
 * replay from another machine may, its verdict is unknown.
 */
import { fileURLToPath } from "node:url";
import {
  bestPostgres,
  ENGINE_NAMES,
  type PostgresEngine,
  wantedPostgres,
} from "../../runtime/engine/default-postgres.ts";
import { POSTGRES, UNDECIDED, type Undecided } from "../../runtime/engine/undecided.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { postgresServer } from "../../runtime/guests/emulators.ts";
import { firstBasesOf } from "../../runtime/guests/project/own-programs.ts";
import { INSTALL_POSTGRES } from "../../runtime/packages/installed.ts";
import { type InstalledPackage, PackageError, requirePackages } from "../../runtime/packages/packages.ts";
import type { Program } from "../../sim/host.ts";

type Named = { readonly engine?: PostgresEngine | undefined };

/** The advice that ends an error about an option or a fault that only PGlite supports. */
export const NAME_PGLITE = 'If the test is meant for PGlite, which is no longer the default, give it engine: "pglite".';

/** Returns the installed PGlite. Throws PackageError if there is none. */
export function requirePglite(): InstalledPackage {
  return requirePackages("postgres()", ["@electric-sql/pglite"], firstBasesOf(fileURLToPath(postgresServer)))[0]!;
}

/** Returns how to install the engine, or null if this machine has it. */
function lackOf(engine: PostgresEngine): string | null {
  if (engine !== "pglite") return engine === "installed" && bestPostgres() !== engine ? INSTALL_POSTGRES : null;
  try {
    runAs(null, requirePglite);
    return null;
  } catch (error) {
    if (error instanceof PackageError) return error.message;
    throw error;
  }
}

/** Returns the engine that the test names, or else the default one of the current run. */
export function engineOf({ engine }: Named): PostgresEngine {
  if (engine !== undefined) return engine;
  const wanted = wantedPostgres();
  // If the wanted engine is missing, return an available one so that the scenario can be built. `onEngine` then makes
  // the run's verdict unknown when the server boots.
  return lackOf(wanted) === null ? wanted : bestPostgres();
}

/** Returns the program that `programOf` makes for the server's engine, which is decided at each boot. */
export function onEngine(server: Named, programOf: (engine: PostgresEngine) => Program): Program {
  const first = engineOf(server);
  const programs = new Map([[first, programOf(first)]]);
  if (server.engine !== undefined) return programs.get(first)!;
  return (host) => {
    const engine = wantedPostgres();
    const remedy = lackOf(engine);
    const cause = `this run needs ${ENGINE_NAMES[engine]} as its Postgres, which this machine lacks`;
    if (remedy !== null) return host.observe(UNDECIDED, (): Undecided => ({ property: POSTGRES, cause, remedy }));
    if (!programs.has(engine))
      programs.set(
        engine,
        runAs(null, () => programOf(engine)),
      );
    return programs.get(engine)!(host);
  };
}
