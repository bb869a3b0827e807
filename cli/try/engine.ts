/** Chooses the engine that serves as Postgres in `seedbed try`, and describes the choice to the user. */
import type { PropertyResult } from "../../run/result.ts";
import type { ProbeResult, PostgresEngine } from "../../services/probe/probe-result.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { INSTALL_POSTGRES, installedPostgres } from "../../runtime/packages/installed.ts";
import { requirePackages } from "../../runtime/packages/packages.ts";
import { bestPostgres, ENGINE_NAMES, POSTGRES_ENGINES } from "../../runtime/engine/default-postgres.ts";
import { POSTGRES, SQL_ENGINE } from "../../runtime/engine/undecided.ts";

export class EngineChoice {
  #engine: PostgresEngine;
  /** The reasons why the engines tried earlier could not serve the application. */
  readonly #refusals: string[] = [];
  readonly #isGiven: boolean;

  /** `given` is the value of `--engine`. An engine that the user has named is never replaced by a fallback. */
  constructor(given: string | undefined) {
    const named = POSTGRES_ENGINES.find((engine) => engine === given);
    if (named !== given) throw new UsageError(`--engine must be installed, seedbed or pglite, not ${quoted(given)}.`);
    this.#isGiven = given !== undefined;
    this.#engine = named ?? bestPostgres();
  }

  get engine(): PostgresEngine {
    return this.#engine;
  }

  get name(): string {
    return ENGINE_NAMES[this.#engine];
  }

  get canFallBack(): boolean {
    return !this.#isGiven && this.#engine !== "pglite";
  }

  /**
   * Switches to the next Postgres engine, because the current one failed for the reason `refusal`. Throws UsageError if
   * there is no fallback.
   */
  fallBack(refusal: string): void {
    if (!this.canFallBack) throw new UsageError(`${refusal}.\nWithout --engine, try goes on with another engine.`);
    this.#refusals.push(refusal);
    this.#engine = POSTGRES_ENGINES[POSTGRES_ENGINES.indexOf(this.#engine) + 1]!;
    const better = installedPostgres() === null ? `A real Postgres can serve it. ${INSTALL_POSTGRES}\n` : "";
    if (this.#engine === "pglite")
      requirePackages(`${this.#refusals.join(".\n")}.\n${better}The fallback to PGlite`, ["@electric-sql/pglite"]);
  }

  lines({ hosts }: ProbeResult): readonly string[] {
    if (!Object.values(hosts).some((host) => "server" in host && host.server === "postgres")) return [];
    const installed = installedPostgres();
    const because = this.#refusals.length === 0 ? null : `, because ${this.#refusals.join(", and ")}`;
    const advice = installed === null ? [`  A real Postgres has all SQL and its own locks. ${INSTALL_POSTGRES}`] : [];
    if (this.#engine === "installed")
      return [
        `Postgres is a private server of the installed version ${installed!.version}: transactions overlap, with real locks`, // not null, because the probe has used it
        "  It has no disk faults. --engine seedbed has them, but less SQL.",
        "  Programs get an ordinary role, so row security applies, unless they log in as postgres.",
      ];
    if (this.#engine === "seedbed")
      return [
        `Postgres is Seedbed's SQL engine${because ?? ": transactions overlap, and runs are checked for lost updates"}`,
        "  It refuses triggers, functions, row security and other SQL outside of its subset.",
        ...advice,
      ];
    return [
      `Postgres is PGlite${because ?? ""}`,
      "  With PGlite transactions never overlap, so a run in which one has to wait is unknown.",
      "  Programs run as a superuser, so row security does not apply.",
      ...advice,
    ];
  }
}

/** Returns why the Postgres engine could not serve a run, or null if it could. */
export function refusalIn(properties: readonly PropertyResult[]): string | null {
  const refused = properties.find(
    ({ name, verdict }) => [SQL_ENGINE, POSTGRES].includes(name) && verdict === "unknown",
  );
  return refused?.reason.split("\n")[0] ?? null;
}
