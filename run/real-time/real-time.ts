/** Scenarios whose runs use real processes. They are no pure functions of their input (docs/services/processes.md). */
import { UsageError } from "../../runtime/command/errors.ts";
import type { Extension } from "../extension.ts";
import type { RunInput, RunOutcome } from "../result.ts";
import type { Scenario } from "../scenario.ts";

export type RealTimeOptions = {
  /** False runs the project's commands without namespaces. No file can set it. Default: true. */
  readonly isIsolated?: boolean | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
  /** `--run-timeout`. Default: only the budgets and the limits on single waits. */
  readonly runMsMax?: number | undefined;
  /** For `try`, whose probe has already run the scenario's `prepare` commands. */
  readonly prepared?: object | undefined;
};

/** Keeps the application running between runs. Several runs may overlap. */
export type RealTimeSession = { execute(input: RunInput): Promise<RunOutcome>; close(): Promise<void> };

/** Set by `processes`, whose runs are not simulated. */
export type RealTime = (options: RealTimeOptions) => RealTimeSession;

export function isRealTime({ service }: Scenario): boolean {
  return service?.realTime !== undefined;
}

export function realTime(scenario: Scenario): Extension | null {
  if (!isRealTime(scenario)) return null;
  return {
    execute(input, options) {
      demandSimulated(scenario, {
        "A trace": options.isTracing,
        "A plan": input.plan,
        "A setting": Object.keys(input.settings ?? {})[0],
      });
      return withSession(scenario, options.realTime ?? {}, (session) => session.execute(input));
    },
  };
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

/** Throws UsageError if the scenario has real processes, and one of these features is asked for. */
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
