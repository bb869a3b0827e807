// Replace these functions with calls of your own system.
import { call } from "./rpc.mjs";

export const book = (seat) => call("n1", "book", seat);
export const cancel = (ticket) => call("n1", "cancel", ticket);
export const isFree = (seat) => call("n1", "isFree", seat);

// Seedbed calls these during the faults. Add all that must keep the guarantee: pause and resume, reconnect, compact.
export const actions = { cancelUnknownTicket: () => cancel("none") };
