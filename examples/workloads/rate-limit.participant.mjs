// Replace the body of this function with a call of your own system.
import { call } from "./rpc.mjs";

export const admit = async () => (await call("n1", "count")) <= 5;
