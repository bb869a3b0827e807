/**
 * The error for a scenario function that threw, or returned an invalid value. The run that called the function fails
 * with the property `scenario-error`, and other runs continue.
 */
import { SimulationError } from "../../sim/world.ts";

/**
 * An error in the scenario's own code. It extends SimulationError so that, if it is thrown during an event, the
 * simulation ends instead of blaming that event's host.
 */
export class ScenarioError extends SimulationError {
  /** The function at fault, and the path in its result, such as "operations()[3].afterUs". */
  readonly part: string;
  /** The problem with the function's result. Null if the function threw, in which case `cause` is the thrown value. */
  readonly what: string | null;
  constructor(part: string, what: string | null, cause?: unknown) {
    super(`${part}: ${what ?? `threw ${cause instanceof Error ? `${cause.name}: ${cause.message}` : String(cause)}`}`);
    this.name = "ScenarioError";
    this.part = part;
    this.what = what;
    this.cause = cause;
  }
}
