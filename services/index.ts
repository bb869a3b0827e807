/**
 * The entry point `seedbed/services`, which defines scenarios for an application and its servers
 * (docs/services/services.md).
 */
export { application } from "./application.ts";
export type {
  Application,
  ApplicationUpgrade,
  FinalState,
  Invariant,
  ProgramHost,
  Request,
  ServerHost,
  SetupStep,
} from "./definition.ts";
export type { Processes } from "./processes/definition.ts";
export { processes } from "./processes/scenario.ts";
export type { OutsideCall, OutsideContext, OutsideRequest, OutsideResponse } from "./outside/call.ts";
