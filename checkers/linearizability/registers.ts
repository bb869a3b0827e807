/** The checkers of registers and key-value stores, which most scenarios use. */
import type { HistoryChecker } from "../checker.ts";
import { choiceOption } from "../named-checker.ts";
import { checkSequential } from "../sequential/check.ts";
import { INIT, linearizable } from "./model-checker.ts";
import { casRegisterModel, kvModel, refineRegister, registerModel } from "./models/register.ts";
import { registerZones } from "./special/register-zones.ts";

const CONSISTENCY_MODELS = ["linearizable", "sequential"] as const;
const CONSISTENCY = {
  "consistency-models":
    "linearizable, or sequential: one order over all keys that keeps each process's order (linearizable)",
};

export const REGISTER: HistoryChecker = register("register", "linearizable register: read, write", registerModel);
export const CAS_REGISTER: HistoryChecker = register(
  "cas-register",
  "linearizable register with compare-and-set: read, write, cas",
  casRegisterModel,
);
export const KV: HistoryChecker = register("kv", "linearizable key-value store: get, put, delete, cas", kvModel);

function register(name: string, summary: string, modelOf: typeof registerModel): HistoryChecker {
  return linearizable(name, summary, { ...INIT, ...CONSISTENCY }, (options, operations) => {
    const { init = null } = options;
    const exact = modelOf({ init });
    const setup = { model: refineRegister(exact, operations), exact, special: registerZones(init) };
    if (choiceOption(options, "consistency-models", CONSISTENCY_MODELS, "linearizable") === "linearizable")
      return setup;
    return { ...setup, weaker: (budget, check) => checkSequential(operations, init, budget, check) };
  });
}
