// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const add = (element) => call("n1", "add", element);
export const read = () => call("n1", "read");
