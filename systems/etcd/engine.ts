/**
 * How the store calls its storage engine.
 *
 * The store is written as generators (`Work`) that yield what they ask of the engine. With an engine that answers at
 * once the same code runs to its end within one call (`runNow`); with one
 * that needs time, it waits (`run`). The caller runs one work after another, so what a work reads does not change under
 * it.
 */
import type { Engine, EngineEntry, InstantEngine } from "../storage/engine.ts";

/** All entries at one moment, for reading outside of a work. */
export type EngineView = {
  /** In the order of the keys. It may be called repeatedly. */
  pages(): AsyncIterable<readonly EngineEntry[]>;
  close(): void;
};

/** An engine that answers at once if it can. It may be too large for a checkpoint, and has views instead. */
export type EagerEngine = {
  readonly [O in "get" | "range" | "write" | "size"]: (
    ...given: Parameters<InstantEngine[O]>
  ) => ReturnType<InstantEngine[O]> | Promise<ReturnType<InstantEngine[O]>>;
} & { view(): EngineView; pause(): Promise<void>; defragment(): Promise<void> };

type Question = (engine: InstantEngine | Engine | EagerEngine) => unknown;

/** A computation that asks an engine questions, and comes to a T. */
export type Work<T> = Generator<Question, T, unknown>;

/** One question as a work. */
export function* ask<O extends keyof InstantEngine>(
  operation: O,
  ...given: Parameters<InstantEngine[O]>
): Work<ReturnType<InstantEngine[O]>> {
  const question: Question = (engine) =>
    ((engine as InstantEngine)[operation] as (...given: unknown[]) => unknown)(...given);
  return (yield question) as ReturnType<InstantEngine[O]>;
}

/** Null for another kind of engine. */
export function* askEager(): Work<EagerEngine | null> {
  return (yield (engine) => ("view" in engine ? engine : null)) as EagerEngine | null;
}

/** Lets other events run in the middle of a long work, on an engine that can wait. */
export function* pause(): Work<void> {
  yield (engine) => ("pause" in engine ? engine.pause() : undefined);
}

/** Closes the view after `read`. */
export function readView<T>(view: EngineView, read: (view: EngineView) => Promise<T>): Promise<T> {
  return read(view).finally(view.close);
}

/** A work that asks nothing, but takes its turn: it never sees the store in the middle of another one. */
// biome-ignore lint/correctness/useYield: a work without a question
export function* look<T>(see: () => T): Work<T> {
  return see();
}

export function runNow<T>(engine: InstantEngine, work: Work<T>): T {
  let step = work.next();
  while (step.done !== true) step = work.next(step.value(engine));
  return step.value;
}

/** An engine that fails ends the work: the error is not thrown into it, since no work could mend it. */
export async function run<T>(engine: Engine, work: Work<T>): Promise<T> {
  let step = work.next();
  while (step.done !== true) step = work.next(await step.value(engine));
  return step.value;
}

/** Returns at once unless an answer takes time. The result is wrapped, because it may be a promise itself. */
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
