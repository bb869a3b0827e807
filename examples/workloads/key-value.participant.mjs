// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const read = (key) => call("n1", "read", key);
export const write = (key, value) => call("n1", "write", key, value);
export const cas = (key, from, to) => call("n1", "cas", key, from, to);

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { writeAnotherKey: () => write("other", "x") };
