/**
 * How the store calls its storage engine.
 *
 * The store is written as generators (`Work`) that yield what they ask of the engine. With an engine that answers at
 * once the same code runs to its end within one call (`runNow`); with one
 * that needs time, it waits (`run`). The caller runs one work after another, so what a work reads does not change under
 * it.
 */
import type { Engine, InstantEngine } from "../storage/engine.ts";

type Question = (engine: InstantEngine | Engine) => unknown;

/** A computation that asks an engine questions, and comes to a T. */
export type Work<T> = Generator<Question, T, unknown>;

/** One question as a work. */
export function* ask<O extends keyof InstantEngine>(
  operation: O,
  ...given: Parameters<InstantEngine[O]>
): Work<ReturnType<InstantEngine[O]>> {
  const question: Question = (engine) => (engine[operation] as (...given: unknown[]) => unknown)(...given);
  return (yield question) as ReturnType<InstantEngine[O]>;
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
