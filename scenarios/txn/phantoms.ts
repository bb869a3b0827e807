/**
 * The scenario for phantom reads. Each client scans several tables for a name, and inserts a row with that name into
 * one table only if it finds none.
 */
import { satisfies } from "../../run/named-checks.ts";
import type { Scenario } from "../../run/scenario.ts";
import { txnScenario } from "./base.ts";
import { listed } from "./index.ts";
import { keysOf } from "./settings.ts";

export const txnPhantoms: Scenario = txnScenario({
  ...listed("txn-phantoms"),
  isolations: ["serializable"],
  workload: () => (turn, process) => ({ f: "insert", value: [turn, process] }),
  asRead: ({ value }) => ({ f: "look", value }),
  perform: async ({ f, value }, { txn, host, context, pause }) => {
    const [name, id] = value as [number, number];
    const keys = keysOf(context);
    const prefixes = [keys[0], keys[keys.length >> 1], keys.at(-1)].map((table) => `${table}/${name}/`);
    const isBackward = host.random.chance(500_000);
    const found = await Promise.all(prefixes.map((prefix) => txn.scan({ prefix, limit: 1, isBackward })));
    if (f === "look") return { type: "ok" };
    if (found.flat().length > 0) return { type: "fail", error: "taken" };
    await pause();
    txn.put(`${host.random.pick(prefixes)}${id}`, "");
    return { type: "ok" };
  },
  finalRead: () => ({ f: "look", value: [0, 0] }),
  checks: [satisfies("adya-g2")],
  paths: ["one-phase", "commit", "uncertainty", "refresh", "ambiguous"],
});
