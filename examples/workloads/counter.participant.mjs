// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const add = (amount) => call("n1", "add", amount);
export const read = () => call("n1", "read");

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { addZero: () => add(0) };
