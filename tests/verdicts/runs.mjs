// The few runs that decide a cell.
import { execute, UsageError } from "seedbed";

/** A broken system stops at its first failure, so only a wrong cell takes all of its seeds. */
export const SEEDS = { correct: 4, allowed: 2, broken: 10, gross: 120 };
/** Before those, this many seeds have the smallest size. */
const SMALL_SEEDS = 2;
const SMALL_RUNS = 12;

/** No breakage needs load or a bulk, which take most of the time. */
function lightSettings(scenario, isSmall) {
  const light = Object.keys(scenario.settings).flatMap((name) => {
    if (/\bloadFactor$/.test(name)) return [[name, 1]];
    if (/\brunSize$/.test(name)) return [[name, scenario.settings[name].of.at(isSmall ? 0 : -1)]];
    return /\bhasBulk$/.test(name) ? [[name, false]] : [];
  });
  return Object.fromEntries(light);
}

/** The odd seeds have no faults. */
function inputOf(scenario, seed, isSmall = false) {
  return {
    seed: `${seed}`,
    settings: { ...lightSettings(scenario, isSmall), ...(seed % 2 === 1 && { hasFaults: false, healing: "all" }) },
  };
}

export const runSeed = (scenario, seed, options) => execute(scenario, inputOf(scenario, seed), options);

const inputsOf = (scenario, length, isSmall) => Array.from({ length }, (_, i) => inputOf(scenario, i + 1, isSmall));

export function outcomeOf(scenario, seeds) {
  return outcomeOfInputs(scenario, [...inputsOf(scenario, SMALL_SEEDS, true), ...inputsOf(scenario, seeds, false)]);
}

/** The runs are the first ones of a campaign, each with the faults that its seed draws. The first ones are small. */
export function outcomeOfCampaign(scenario, length) {
  const inputOfRun = (_, i) => ({ seed: `table/${i}`, settings: lightSettings(scenario, i < SMALL_RUNS) });
  return outcomeOfInputs(scenario, Array.from({ length }, inputOfRun));
}

/** Each run has just these faults. */
export function outcomeUnder(scenario, faults, isBroken) {
  const inputs = inputsOf(scenario, isBroken ? SEEDS.broken : 1, false).map(({ seed, settings }) => ({
    seed,
    settings: { ...settings, hasFaults: true, healing: "all", chaosUs: 5_000_000 },
    plan: { format: 1, faults },
  }));
  return outcomeOfInputs(scenario, inputs);
}

/** "failed" if a run fails, "refused" for what ends a campaign with exit code 64, and "unknown" if no run holds. */
async function outcomeOfInputs(scenario, inputs) {
  let found = { outcome: "unknown" };
  for (const input of inputs) {
    let result;
    try {
      ({ result } = await execute(scenario, input));
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { outcome: "refused", why: error.message };
    }
    const problem = ["invalid", "unknown"].flatMap((kind) => result.properties.filter((it) => it.verdict === kind))[0];
    const why = problem && `seed ${input.seed}, ${problem.name}: ${problem.reason}`;
    if (result.verdict === "failed") return { outcome: "failed", why };
    if (found.outcome !== "held") found = { outcome: result.verdict, why };
  }
  return found;
}
