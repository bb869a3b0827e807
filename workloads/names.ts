/** The option `names`: a second queue, lock or topic, which shows what a system wrongly shares between the two. */
import { z } from "zod";
import type { ScenarioContext } from "../run/scenario.ts";
import type { Parts } from "./assemble.ts";

export type Names = {
  /**
   * The names of two queues, locks or topics. Half of the runs use both, and the others the first. `enqueue`, `work`,
   * `acquire`, `publish` and `subscribe` then get a name as their last argument. Default: one, without a name.
   */
  readonly names?: readonly [string, string];
};

/** Undefined without the option. */
export type Name = string | undefined;

const isName = (each: unknown): boolean => typeof each === "string" && each !== "";
const isPair = (all: unknown): boolean =>
  Array.isArray(all) && all.length === 2 && all.every(isName) && all[0] !== all[1];

export const NAME_FIELDS: z.ZodRawShape = {
  names: z.custom(isPair, 'expected two different names, as in ["a", "b"]').optional(),
};

/** The names of one run. */
export function namesIn({ names }: Names, { settings }: ScenarioContext): readonly Name[] {
  return names?.slice(0, settings["hasTwoNames"] === true ? 2 : 1) ?? [undefined];
}

/** An operation has its name in `key`. A stored or shrunk input may have none, or one that the run does not use. */
export function nameOf(names: readonly Name[], key: Name): Name {
  return names.includes(key) ? key : names[0];
}

export function keyOf(name: Name): { readonly key?: string } {
  return name === undefined ? {} : { key: name };
}

/** A function that expects no name gets no further argument, not even undefined: `promisify` would pass that on. */
export function argumentOf(name: Name): [name?: string] {
  return name === undefined ? [] : [name];
}

/** Such as ` on "mail"`, or nothing. */
export function naming(preposition: string, name: Name): string {
  return name === undefined ? "" : ` ${preposition} "${name}"`;
}

/** Gives each drawn operation a name. */
export function withNames(noun: string, definition: Names, parts: Parts<never>["scenario"]): typeof parts {
  if (definition?.names === undefined) return parts;
  const what = `a second ${noun} (more seeds, or --set hasTwoNames=true)`;
  const leftOut = [...(parts.leftOut ?? []), { what, unless: "hasTwoNames" }];
  const hasTwoNames = { kind: "boolean", inOlderRepros: false, about: `the run uses a second ${noun}` } as const;
  return {
    ...parts,
    leftOut,
    settings: { ...parts.settings, hasTwoNames },
    operations: (random, context) => {
      const names = namesIn(definition, context);
      const own = random.fork("names");
      return parts.operations(random, context).map((each) => ({ ...each, ...keyOf(own.pick(names)) }));
    },
  };
}
