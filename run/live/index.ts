/** `seedbed/live`: targets for `seedbed live`, which tests real servers. See docs/services/live.md. */
export type { LiveCommand, LiveContext, LiveFaultKind, LiveNode, LiveTarget, LiveWorkload } from "./target.ts";
export { target } from "./target-schema.ts";
