// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const add = (element) => call("n1", "add", element);
export const read = () => call("n1", "read");

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { addAgain: async () => Promise.all((await read()).slice(0, 3).map(add)) };
