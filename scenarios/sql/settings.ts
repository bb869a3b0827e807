/** The settings that all scenarios of the SQL layer have. */
import type { ScenarioContext } from "../../run/scenario.ts";
import { PACE_SETTING } from "../pace.ts";

const OWN_SETTINGS = {
  clients: { kind: "integer", min: 3, max: 4, about: "client processes" },
  chaosUs: { kind: "integer", min: 1_500_000, max: 2_500_000, about: "length of the chaos phase, in microseconds" },
  latencyUs: { kind: "integer", min: 200, max: 1_500, isLogarithmic: true, about: "mean one-way latency" },
  keys: { kind: "integer", min: 2, max: 5, about: "accounts, lists, names or priorities that the workload uses" },
  isolation: {
    kind: "choice",
    of: ["read-committed", "read-committed", "repeatable-read", "serializable", "mixed"],
    about: "the isolation level; mixed: each transaction draws one",
  },
  driver: { kind: "choice", of: ["pg", "plain"], about: "pg: that package, as a guest; plain: a built-in client" },
  thinkUsMax: {
    kind: "integer",
    min: 20_000,
    max: 100_000,
    isLogarithmic: true,
    about: "maximum think time between a client's transactions",
  },
  pauseUsMax: { kind: "choice", of: [0, 10_000, 30_000], about: "maximum think time within a transaction" },
  interruptionsPerMille: {
    kind: "choice",
    of: [0, 100, 300],
    about: "transactions that are cancelled, time out, stall, lose their connection, or are rolled back",
  },
  schemaChangesPerMille: { kind: "choice", of: [0, 60, 200], about: "operations that change indexes or add a column" },
  hasRenames: { kind: "boolean", inOlderRepros: false, about: "schema changes also rename, and use enumerations" },
} as const;

export const SQL_SETTINGS: typeof OWN_SETTINGS & { readonly pace: typeof PACE_SETTING } = {
  ...OWN_SETTINGS,
  pace: PACE_SETTING,
};

/**
 * A replacement for the setting `driver` that allows only the built-in client, so that a scenario does not need the
 * optional package `pg`.
 */
export const PLAIN_DRIVER = { kind: "choice", of: ["plain"], about: "plain: a built-in client" } as const;

export type SqlContext = ScenarioContext<typeof SQL_SETTINGS>;

export const LEVELS = ["read-committed", "repeatable-read", "serializable"] as const;
export type Level = (typeof LEVELS)[number];

export const sqlOf = (level: Level): string => level.replace("-", " ");
