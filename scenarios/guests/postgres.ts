/**
 * A bank in Postgres, with clients that use pg. The total balance must stay constant, and committed transfers must
 * persist.
 */
import { guestClient, postgres } from "../../servers/index.ts";
import { satisfies } from "../../run/named-checks.ts";
import { type Check, type Scenario, scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { network, SETTINGS, spread, WITHOUT_CRASHES } from "./common.ts";
import { delivery } from "./delivery.ts";
import { floorsOf } from "../floors.ts";

const ACCOUNTS = 3;
const BALANCE = 100;
const OPERATIONS = 100;
const SCHEMA = `CREATE TABLE IF NOT EXISTS ledger (id int);
  CREATE TABLE IF NOT EXISTS accounts AS SELECT generate_series(1, ${ACCOUNTS}) AS id, ${BALANCE} AS balance`;

/**
 * Checks that every committed transfer appears exactly once in the ledger table, which the final `audit` operation
 * reads.
 */
const ledger: Check = {
  name: "delivery",
  check: (run) => {
    const history = run.history.flatMap((entry) => {
      if (entry.f === "transfer") return [{ ...entry, f: "add", value: (entry.value as { id: number }).id }];
      return entry.f === "audit" ? [{ ...entry, f: "read" }] : [];
    });
    return delivery().check({ ...run, history });
  },
};

export const guestPostgres: Scenario = scenario({
  ...listed("guest-postgres"),
  floors: floorsOf(1),
  settings: {
    ...SETTINGS,
    skipsSync: { kind: "boolean", truePerMillion: 0, about: "deliberate bug: synchronous_commit is off" },
    autocommits: { kind: "boolean", truePerMillion: 0, about: "deliberate bug: a transfer is not a transaction" },
  },
  node: (_, { settings }) =>
    postgres({ engine: "pglite", argv: ["--sql", SCHEMA, "-c", `synchronous_commit=${!settings.skipsSync}`] }),
  client: (host, { settings }) =>
    guestClient("./programs/pg-client.mjs", { env: { AUTOCOMMITS: String(settings.autocommits) } })(host),
  network,
  operations: (random, context) =>
    spread(random, context, OPERATIONS, (id) => {
      const from = random.between(1, ACCOUNTS);
      const value = { id, from, to: (from % ACCOUNTS) + 1, amount: random.between(1, 40) };
      return random.chance(600_000) ? { f: "transfer", value } : { f: "read", value: null };
    }),
  livenessOperations: (process) => [{ process, afterUs: 1_000, f: "read", value: null }],
  finalOperations: () => [
    // A transfer of 0 succeeds whatever the balances are, so the ledger has an entry even if faults blocked all other
    // transfers.
    { process: 0, afterUs: 1_000, f: "transfer", value: { id: OPERATIONS, from: 1, to: 2, amount: 0 } },
    { process: 0, afterUs: 1_000, f: "audit", value: null },
  ],
  faults: { kinds: [...WITHOUT_CRASHES, "kill", "power-loss"], killsClients: true },
  checks: [satisfies("bank", { "total-amount": ACCOUNTS * BALANCE }), ledger],
});
