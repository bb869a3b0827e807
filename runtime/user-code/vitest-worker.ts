/**
 * What vitest knows in the worker that runs a test. It has no public way to ask for this, so the little that is needed is
 * read in this one place, and tested with each major that the package accepts.
 */
import { UsageError } from "../command/errors.ts";

export type EvaluatedModule = {
  readonly file: string;
  readonly imports: ReadonlySet<string>;
  readonly exports?: object;
};

type Modules = ReadonlyMap<string, EvaluatedModule>;

export type WorkerState = {
  /** Of the project, where there are several. */
  readonly config: { readonly root: string; readonly maxWorkers?: number };
  readonly modules: Modules;
};

type InternalState = {
  readonly config?: WorkerState["config"];
  readonly filepath?: string;
  /** Since vitest 4. */
  readonly evaluatedModules?: { readonly idToModuleMap: Modules };
  /** In vitest 3. */
  readonly moduleCache?: Modules;
};

function internalState(): InternalState {
  return (Reflect.get(globalThis, "__vitest_worker__") as InternalState | undefined) ?? {};
}

/** Throws UsageError in a vitest that keeps it elsewhere. */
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
