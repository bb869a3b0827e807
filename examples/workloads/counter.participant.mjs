// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const add = (amount) => call("n1", "add", amount);
export const read = () => call("n1", "read");
