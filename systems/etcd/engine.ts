/**
 * Defines how the store calls its storage engine.
 *
 * Store operations are generators (`Work`) that yield their calls to the engine. With a synchronous engine, `runNow`
 * runs an operation to completion in one call. With an asynchronous engine, `run` awaits each call. The caller runs one
 * operation at a time, so the data that an operation reads does not change while it runs.
 */
import type { Engine, EngineEntry, InstantEngine } from "../storage/engine.ts";

/** A point-in-time view of all entries, which can be read while other operations change the store. */
export type EngineView = {
  /** Yields all entries in key order, a page at a time. May be called more than once. */
  pages(): AsyncIterable<readonly EngineEntry[]>;
  close(): void;
};

/**
 * An engine that returns results synchronously when it can, and promises otherwise. Its data may be too large for a
 * checkpoint in memory, so it offers views instead.
 */
export type EagerEngine = {
  readonly [O in "get" | "range" | "write" | "size"]: (
    ...given: Parameters<InstantEngine[O]>
  ) => ReturnType<InstantEngine[O]> | Promise<ReturnType<InstantEngine[O]>>;
} & { view(): EngineView; pause(): Promise<void>; defragment(): Promise<void> };

type EngineCall = (engine: InstantEngine | Engine | EagerEngine) => unknown;

/** A store operation: a generator that yields calls to the engine, receives their results, and returns a T. */
export type Work<T> = Generator<EngineCall, T, unknown>;

/** Calls one method of the engine from within a `Work`, and returns its result. */
export function* callEngine<O extends keyof InstantEngine>(
  operation: O,
  ...given: Parameters<InstantEngine[O]>
): Work<ReturnType<InstantEngine[O]>> {
  const call: EngineCall = (engine) =>
    ((engine as InstantEngine)[operation] as (...given: unknown[]) => unknown)(...given);
  return (yield call) as ReturnType<InstantEngine[O]>;
}

/** Returns the engine if it is an `EagerEngine`, and otherwise null. */
export function* eagerEngineOf(): Work<EagerEngine | null> {
  return (yield (engine) => ("view" in engine ? engine : null)) as EagerEngine | null;
}

/** Lets other events run in the middle of a long operation. Does nothing unless the engine is an `EagerEngine`. */
export function* pause(): Work<void> {
  yield (engine) => ("pause" in engine ? engine.pause() : undefined);
}

/** Calls `read` with the view, and closes the view when the read settles. */
export function readView<T>(view: EngineView, read: (view: EngineView) => Promise<T>): Promise<T> {
  return read(view).finally(view.close);
}

/**
 * Wraps a function as a `Work` without engine calls. It still waits in the queue, so it never sees the store in the
 * middle of another operation.
 */
// biome-ignore lint/correctness/useYield: this operation makes no engine call
export function* asWork<T>(see: () => T): Work<T> {
  return see();
}

export function runNow<T>(engine: InstantEngine, work: Work<T>): T {
  let step = work.next();
  while (step.done !== true) step = work.next(step.value(engine));
  return step.value;
}

/**
 * Runs a `Work` on an asynchronous engine. An engine error rejects the promise without being thrown into the generator,
 * because no operation could recover from it.
 */
export async function run<T>(engine: Engine, work: Work<T>): Promise<T> {
  let step = work.next();
  while (step.done !== true) step = work.next(await step.value(engine));
  return step.value;
}

/**
 * Runs a `Work` synchronously, and returns a promise only if an engine call does. The result is wrapped, because it may
 * itself be a promise.
 */
export function runEagerly<T>(engine: EagerEngine, work: Work<T>): { value: T } | Promise<{ value: T }> {
  let step = work.next();
  while (step.done !== true) {
    const next = step.value(engine);
    if (next instanceof Promise) return finish(engine, work, next);
    step = work.next(next);
  }
  return step;
}

async function finish<T>(engine: EagerEngine, work: Work<T>, first: Promise<unknown>): Promise<{ value: T }> {
  let step = work.next(await first);
  while (step.done !== true) {
    const next = step.value(engine);
    step = work.next(next instanceof Promise ? await next : next);
  }
  return step;
}
