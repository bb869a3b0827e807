/** `seedbed/services`: the short form of a scenario, for an application with its servers (docs/services.md). */
export { application } from "./application.ts";
export type { Application, FinalState, Invariant, ProgramHost, Request, ServerHost } from "./definition.ts";
