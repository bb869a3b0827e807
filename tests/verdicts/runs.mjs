// The few runs that decide a cell.
import { execute, UsageError } from "seedbed";

/** A broken system stops at its first failure, so only a wrong cell takes all of its seeds. */
export const SEEDS = { correct: 4, allowed: 2, broken: 10 };
/** Before those, this many seeds have the smallest size. */
const SMALL_SEEDS = 2;

/** The odd seeds have no faults. No breakage needs load or a bulk, which take most of the time. */
function inputOf(scenario, seed, isSmall = false) {
  const light = Object.keys(scenario.settings).flatMap((name) => {
    if (/\bloadFactor$/.test(name)) return [[name, 1]];
    if (/\brunSize$/.test(name)) return [[name, scenario.settings[name].of.at(isSmall ? 0 : -1)]];
    return /\bhasBulk$/.test(name) ? [[name, false]] : [];
  });
  return {
    seed: `${seed}`,
    settings: { ...Object.fromEntries(light), ...(seed % 2 === 1 && { hasFaults: false, healing: "all" }) },
  };
}

export const runSeed = (scenario, seed, options) => execute(scenario, inputOf(scenario, seed), options);

const inputsOf = (scenario, length, isSmall) => Array.from({ length }, (_, i) => inputOf(scenario, i + 1, isSmall));

export function outcomeOf(scenario, seeds) {
  return outcomeOfInputs(scenario, [...inputsOf(scenario, SMALL_SEEDS, true), ...inputsOf(scenario, seeds, false)]);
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
