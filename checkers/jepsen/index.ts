/** Exports the checkers of Jepsen's workloads, such as sets, queues and the bank. */
export { jepsenCheckers } from "./registry.ts";
