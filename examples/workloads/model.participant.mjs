// Replace these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const book = (seat) => call("n1", "book", seat);
export const cancel = (ticket) => call("n1", "cancel", ticket);
export const isFree = (seat) => call("n1", "isFree", seat);
