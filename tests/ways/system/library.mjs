// Runs the campaign of a row through the library, and exits as the command would.
import { runCampaign, Store, selectScenarios } from "seedbed";

const row = JSON.parse(process.argv[3]);
const scenarios = await selectScenarios({ arguments: ["echo.scenario.mjs"] });
const store = Store.create(process.argv[2], {});
const { report } = await runCampaign({
  scenarios,
  runs: Array.from({ length: 24 }, (_, seed) => ({ entry: scenarios[0], input: { seed: `${seed}` } })),
  store,
  base: null,
  seedsText: "0..23",
  workers: Number(row.workers),
  hasMonitors: row.monitors,
  hasDesignRules: row["design-rules"],
  validation: row.validate,
  isVerifyingAll: row["verify-determinism"],
  runMsMax: row["run-timeout"] && 300_000,
});
store.close();
process.exitCode = ["held", "failed", "unknown"].indexOf(report.verdict);
