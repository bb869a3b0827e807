/**
 * Chooses the engine of a Postgres server if the test does not name an engine. The choice depends on what is installed,
 * so a run records it in its settings, and a replay with those settings uses the same engine.
 */
import { runAs } from "../guards/guards.ts";
import { installedPostgres } from "../packages/installed.ts";

/** The engines that can serve as Postgres, in order of preference. */
export const POSTGRES_ENGINES = ["installed", "seedbed", "pglite"] as const;

/**
 * The implementation of Postgres. "installed" is the locally installed server. "seedbed" is Seedbed's own SQL engine,
 * which supports less SQL. Both run transactions concurrently, whereas "pglite" runs one at a time.
 */
export type PostgresEngine = "installed" | "seedbed" | "pglite";

export const ENGINE_NAMES: { readonly [engine in PostgresEngine]: string } = {
  installed: "the installed Postgres",
  seedbed: "Seedbed's SQL engine",
  pglite: "PGlite",
};

/** The name of the setting that records a run's Postgres engine. Every scenario accepts it, but it is never drawn. */
export const POSTGRES_ENGINE = "postgresEngine";

/**
 * The default Postgres engine of one run. `wanted` is the engine that the run's input asks for, if any. `isUsed`
 * becomes true once a server uses the default engine.
 */
export type PostgresChoice = { readonly wanted: PostgresEngine | undefined; isUsed: boolean };

let current: PostgresChoice | null = null;

/** Sets the Postgres engine of the run that is about to start. Pass null when that run has ended. */
export function choosePostgres(choice: PostgresChoice | null): void {
  current = choice;
}

/** Returns "installed" if this computer has a Postgres server installed, and otherwise Seedbed's own SQL engine. */
export function bestPostgres(): PostgresEngine {
  return runAs(null, installedPostgres) === null ? "seedbed" : "installed";
}

/** Returns the engine that the current run's input asks for, even if it is not installed, or else `bestPostgres()`. */
export function wantedPostgres(): PostgresEngine {
  if (current !== null) current.isUsed = true;
  return current?.wanted ?? bestPostgres();
}
