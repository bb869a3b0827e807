/** The runs of an identifier list, and the operations on it. */
import type { Actor } from "../causal/clock.ts";
import { LEVEL, type Level, type Path } from "./identifier.ts";
import type { ListDelete } from "./origin-run.ts";
import type { TreeNode } from "./run-tree.ts";
import { type Violation, violation } from "../violation.ts";

/**
 * A run: adjacent list elements whose identifiers share a prefix, and that have consecutive digits and consecutive
 * dots.
 */
export type IdentifierRun<C> = {
  readonly actor: number;
  readonly counter: number;
  length: number;
  readonly prefix: Path;
  readonly digit: number;
  content: C;
  readonly isLive: true;
  /**
   * True if elements were deleted between this run and the next. It is a local hint for placing new elements, and is
   * never encoded.
   */
  hasGhosts: boolean;
  leaf: TreeNode<IdentifierRun<C>> | null;
};

export type IdentifierInsert<C> = {
  readonly kind: "insert";
  /** The dot of the first element. Later elements have consecutive dots and digits. */
  readonly dot: { readonly actor: Actor; readonly counter: number };
  readonly prefix: readonly Level[];
  readonly digit: number;
  readonly content: C;
};
export type IdentifierOp<C> = IdentifierInsert<C> | ListDelete;

/** Returns a copy of the run for use in another list. `numbers` maps the run's actor numbers to those of that list. */
export function translate<C>(run: IdentifierRun<C>, numbers: readonly number[]): IdentifierRun<C> {
  const isSame = numbers.every((number, i) => number === i);
  const prefix = isSame ? run.prefix : run.prefix.map((part, i) => (i % LEVEL === 1 ? numbers[part]! : part));
  return { ...run, actor: numbers[run.actor]!, prefix, hasGhosts: false, leaf: null };
}

/**
 * True if `b` directly continues `a`, with the same actor and prefix and the next counter and digit, so that they can
 * form one run.
 */
export function continuesIdentifiers(a: IdentifierRun<unknown>, b: IdentifierRun<unknown>): boolean {
  return (
    a.actor === b.actor &&
    a.counter + a.length === b.counter &&
    a.digit + a.length === b.digit &&
    (a.prefix === b.prefix ||
      (a.prefix.length === b.prefix.length && a.prefix.every((part, i) => part === b.prefix[i])))
  );
}

export function isSamePlace(run: IdentifierRun<unknown>, counter: number, prefix: Path, digit: number): boolean {
  if (run.digit + counter - run.counter !== digit || run.prefix.length !== prefix.length) return false;
  return run.prefix.every((part, i) => part === prefix[i]);
}

export function doubleSpent(actor: Actor, counter: number): Violation {
  return violation("double-spent-dot", `dot ${counter} of "${actor}" names two different elements.`);
}
