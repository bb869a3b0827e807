// Prints verdict and digest of one run of each package under each barrier policy: of the built-in scenarios that are
// named, or else of packages.scenario.mjs.
import { loadScenario } from "../../campaign/catalog.ts";
import { loadUserFile } from "../../campaign/load-file.ts";
import { execute } from "../../run/execute.ts";

const faults = [
  { kind: "partition", shape: "isolate", hosts: ["n1"], atUs: 700_000, forUs: 100_000 },
  { kind: "kill", hosts: ["n1"], atUs: 1_000_000, forUs: 50_000 },
  { kind: "power-loss", hosts: ["n1"], atUs: 1_400_000, forUs: 50_000 },
];
const input = { seed: "1", settings: { clients: 1, chaosUs: 1_000_000 }, plan: { format: 1, faults } };
const names = process.argv.slice(2);
const scenarios =
  names.length > 0
    ? await Promise.all(names.map((name) => loadScenario({ name, file: null })))
    : (await loadUserFile(`${import.meta.dirname}/packages.scenario.mjs`)).packages;
for (const scenario of scenarios) {
  const digests = [];
  for (const yieldPolicy of [{ every: 256 }, { every: 1 }, "never"]) {
    const { result } = await execute(scenario, input, { yieldPolicy });
    digests.push(`${result.verdict}:${result.digest}`);
  }
  console.log(scenario.name, ...digests);
}
