/** Which engine `try` uses for Postgres, and what it says about it. */
import type { PropertyResult } from "../../run/result.ts";
import type { Looked } from "../../run/services/look/looked.ts";
import { requirePackages } from "../../runtime/packages.ts";
import { SQL_ENGINE } from "../../runtime/undecided.ts";

/** Why Seedbed's SQL engine could not serve this run; null if it could. */
export function refusalIn(properties: readonly PropertyResult[]): string | null {
  return (
    properties.find(({ name, verdict }) => name === SQL_ENGINE && verdict === "unknown")?.reason.split("\n")[0] ?? null
  );
}

/** Throws PackageError, with the refusal, if there is no PGlite to fall back to. */
export function requireFallback(refusal: string): void {
  requirePackages(`${refusal}.\nThe fallback to PGlite`, ["@electric-sql/pglite"]);
}

export function engineLines({ hosts }: Looked, refusal: string | null): readonly string[] {
  if (!Object.values(hosts).some((host) => "server" in host && host.server === "postgres")) return [];
  if (refusal === null)
    return ["Postgres is Seedbed's SQL engine: transactions overlap, and runs are checked for lost updates"];
  return [
    `Postgres is PGlite, because ${refusal}`,
    "  With PGlite transactions never overlap, so lost updates, write skew and deadlocks cannot show.",
  ];
}
