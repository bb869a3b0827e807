import { oneCall } from "./one-call.mjs";

export const faults = oneCall("./faults.mjs");
