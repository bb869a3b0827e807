// Replace the body of this function with a call of your own system.
import { call } from "./rpc.mjs";

export const admit = async () => (await call("n1", "count")) <= 5;

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { readUsage: () => call("n1", "usage") };
