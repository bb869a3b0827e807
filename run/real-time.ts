/**
 * Supports scenarios that run real processes. Such runs are not pure functions of their input
 * (docs/services/processes.md).
 */
import { UsageError } from "../runtime/command/errors.ts";
import type { RunInput, RunOutcome } from "./result.ts";
import type { Scenario } from "./scenario.ts";

export type RealTimeOptions = {
  /**
   * If false, the project's commands run without isolation in Linux namespaces. No scenario file can set it. Default:
   * true.
   */
  readonly isIsolated?: boolean | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
  /**
   * The real-time limit of a run in milliseconds, from `--run-timeout`. Without it, only the scenario's budgets and the
   * limits on single waits apply.
   */
  readonly runMsMax?: number | undefined;
  /**
   * The result of the scenario's `prepare` commands, if they have already run. The command `try` sets it, so that they
   * do not run twice.
   */
  readonly prepared?: object | undefined;
};

/** Executes runs against real processes, and keeps the application running between them. Several runs may overlap. */
export type RealTimeSession = { execute(input: RunInput): Promise<RunOutcome>; close(): Promise<void> };

/** Opens a session that executes runs against real processes. `processes()` puts one into its scenario. */
export type RealTime = (options: RealTimeOptions) => RealTimeSession;

export function isRealTime({ service }: Scenario): boolean {
  return service?.realTime !== undefined;
}

export async function withSession<T>(
  { service }: Scenario,
  options: RealTimeOptions,
  work: (session: RealTimeSession) => Promise<T>,
): Promise<T> {
  const session = service!.realTime!(options);
  try {
    return await work(session);
  } finally {
    await session.close();
  }
}

/**
 * Throws UsageError if the scenario runs real processes and any value in `features` is truthy. Its keys name features
 * that need a simulation.
 */
export function demandSimulated(scenario: Scenario, features: { readonly [name: string]: unknown }): void {
  const [feature] = Object.entries(features).find(([, isWanted]) => isWanted) ?? [];
  if (isRealTime(scenario) && feature !== undefined)
    throw new UsageError(
      `${feature} needs a simulation, and ${scenario.name} runs real processes (docs/start/modes.md).`,
    );
}

/** Throws UsageError if `--no-isolation` would have no effect. */
export function demandRealTime(scenario: Scenario, { isIsolated }: RealTimeOptions = {}): void {
  if (!isRealTime(scenario) && isIsolated === false)
    throw new UsageError(`--no-isolation applies to real processes, and ${scenario.name} is simulated.`);
}
