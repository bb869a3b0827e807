/**
 * Reads vitest's internal state in the worker that runs a test. vitest has no public API for it, so all access is in
 * this file, which is tested with each supported major version.
 */
import { UsageError } from "../command/errors.ts";

export type EvaluatedModule = {
  readonly file: string;
  readonly imports: ReadonlySet<string>;
  readonly exports?: object;
};

type Modules = ReadonlyMap<string, EvaluatedModule>;

export type WorkerState = {
  /** The vitest configuration. With several vitest projects, it is that of the running test's project. */
  readonly config: { readonly root: string; readonly maxWorkers?: number };
  readonly modules: Modules;
};

type InternalState = {
  readonly config?: WorkerState["config"];
  readonly filepath?: string;
  /** The loaded modules, in vitest 4 and later. */
  readonly evaluatedModules?: { readonly idToModuleMap: Modules };
  /** The loaded modules, in vitest 3. */
  readonly moduleCache?: Modules;
};

function internalState(): InternalState {
  return (Reflect.get(globalThis, "__vitest_worker__") as InternalState | undefined) ?? {};
}

/**
 * Returns the vitest worker's configuration and loaded modules. Throws UsageError if this version of vitest does not
 * expose them.
 */
export function workerState(): WorkerState {
  const { config, evaluatedModules, moduleCache } = internalState();
  const modules = evaluatedModules?.idToModuleMap ?? moduleCache;
  if (config === undefined || modules === undefined)
    throw new UsageError("simulate needs vitest 3.2, 4 or 5, with tests that run in Node.");
  return { config, modules };
}

/** The test file that is running; undefined outside of vitest. */
export function testFile(): string | undefined {
  return internalState().filepath;
}
