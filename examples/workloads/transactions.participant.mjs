// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const transact = (steps) => call("n1", "transact", steps);

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { commitNothing: () => transact([]) };
