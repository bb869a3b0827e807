/** The guest option `replace`: which module loads in the place of another. */
import { isPath } from "./resolver.ts";

export type Replacements = { readonly [module: string]: string | false };

/** The path of the module that `false` stands for. No file has it. */
export const EMPTY_MODULE = "/seedbed/empty.json";

/** "node:fs" and "fs" are one module. */
export const bareName = (specifier: string): string => specifier.replace(/^node:/, "");

export class Replacer {
  /** The guest's paths of the replacements, by package name or by the guest's path of a file. */
  readonly #targets: Map<string, string> = new Map();

  /** `resolve` finds a module from the entry file. */
  constructor(replacements: Replacements, resolve: (specifier: string) => string) {
    for (const [module, target] of Object.entries(replacements))
      this.#targets.set(isPath(module) ? resolve(module) : bareName(module), target ? resolve(target) : EMPTY_MODULE);
  }

  /** `module` is a specifier or a resolved path. A replacement that imports its original gets the original. */
  find(module: string, importer: string): string | undefined {
    if (this.#targets.size === 0) return undefined;
    const target = module === EMPTY_MODULE ? module : this.#targets.get(bareName(module));
    return target === importer ? undefined : target;
  }
}
