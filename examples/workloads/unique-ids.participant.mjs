// Replace the bodies of these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const generate = () => call("n1", "next");
