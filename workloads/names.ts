/**
 * Implements the option `names`, which adds a second queue, lock or topic to expose state that a system wrongly shares
 * between the two.
 */
import { z } from "zod";
import type { ScenarioContext } from "../run/scenario.ts";
import type { Parts } from "./assemble.ts";

export type Names = {
  /**
   * The names of two queues, locks or topics. Half of the runs use both, and the rest use only the first. `enqueue`,
   * `work`, `acquire`, `publish` and `subscribe` then get a name as their last argument. Default: a single unnamed
   * queue, lock or topic.
   */
  readonly names?: readonly [string, string];
};

/** The name of a queue, lock or topic. Undefined if the workload has no `names` option. */
export type Name = string | undefined;

const isName = (each: unknown): boolean => typeof each === "string" && each !== "";
const isPair = (all: unknown): boolean =>
  Array.isArray(all) && all.length === 2 && all.every(isName) && all[0] !== all[1];

export const NAME_FIELDS: z.ZodRawShape = {
  names: z.custom(isPair, 'expected two different names, as in ["a", "b"]').optional(),
};

/** Returns the queue, lock or topic names that this run uses, or `[undefined]` without the option `names`. */
export function namesIn({ names }: Names, { settings }: ScenarioContext): readonly Name[] {
  return names?.slice(0, settings["hasTwoNames"] === true ? 2 : 1) ?? [undefined];
}

/**
 * Returns the name in an operation's `key`, or else the run's first name. A stored or shrunk input may have no name, or
 * an unused name.
 */
export function nameOf(names: readonly Name[], key: Name): Name {
  return names.includes(key) ? key : names[0];
}

export function keyOf(name: Name): { readonly key?: string } {
  return name === undefined ? {} : { key: name };
}

/**
 * Returns the extra arguments for a name. Without a name there are none, not even undefined, which `promisify` would
 * pass on.
 */
export function argumentOf(name: Name): [name?: string] {
  return name === undefined ? [] : [name];
}

/** Returns a phrase such as ` on "mail"`, or "" if there is no name. */
export function naming(preposition: string, name: Name): string {
  return name === undefined ? "" : ` ${preposition} "${name}"`;
}

/**
 * If the definition has `names`, adds the setting `hasTwoNames` and assigns a random name to each generated operation.
 */
export function withNames(noun: string, definition: Names, parts: Parts<never>["scenario"]): typeof parts {
  if (definition?.names === undefined) return parts;
  const what = `a second ${noun} (more seeds, or --set hasTwoNames=true)`;
  const goals = [...(parts.goals ?? []), { what, settings: { hasTwoNames: [true] }, sharesRun: true, fromRuns: [1] }];
  const hasTwoNames = { kind: "boolean", inOlderRepros: false, about: `the run uses a second ${noun}` } as const;
  return {
    ...parts,
    goals,
    settings: { ...parts.settings, hasTwoNames },
    operations: (random, context) => {
      const names = namesIn(definition, context);
      const own = random.fork("names");
      return parts.operations(random, context).map((each) => ({ ...each, ...keyOf(own.pick(names)) }));
    },
  };
}
