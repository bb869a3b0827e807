/**
 * Chooses the engine of a Postgres server for which the test names none. The choice depends on the machine, so a run
 * records it in its settings, and a run with that setting uses the same engine again.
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

/** The name of the setting that records the choice. Every scenario accepts it, and none draws it. */
export const POSTGRES_ENGINE = "postgresEngine";

/** The Postgres engine of one run. `wanted` comes from its input. `isUsed` becomes true once a server asks for it. */
export type PostgresChoice = { readonly wanted: PostgresEngine | undefined; isUsed: boolean };

let current: PostgresChoice | null = null;

/** Sets the Postgres engine of the run that is about to start. Pass null when that run has ended. */
export function choosePostgres(choice: PostgresChoice | null): void {
  current = choice;
}

/** Returns the best engine that this machine has. */
export function bestPostgres(): PostgresEngine {
  return runAs(null, installedPostgres) === null ? "seedbed" : "installed";
}

/** Returns the engine that the current run wants, or else the best one. It may not be installed. */
export function wantedPostgres(): PostgresEngine {
  if (current !== null) current.isUsed = true;
  return current?.wanted ?? bestPostgres();
}
