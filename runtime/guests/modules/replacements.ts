/** The value of the guest option `replace`: maps a module to its replacement, or to false for an empty module. */
import { isPath } from "./resolver.ts";

export type Replacements = { readonly [module: string]: string | false };

/** The virtual path of the empty module, which `false` selects in the option `replace`. No real file has this path. */
export const EMPTY_MODULE = "/seedbed/empty.json";

/** Removes the "node:" prefix, because "node:fs" and "fs" name the same module. */
export const bareName = (specifier: string): string => specifier.replace(/^node:/, "");

export class Replacer {
  /** The guest path of each replacement, keyed by the package name or guest path of the module that it replaces. */
  readonly #targets: Map<string, string> = new Map();

  /** `resolve` resolves a specifier to a guest path, relative to the entry file. */
  constructor(replacements: Replacements, resolve: (specifier: string) => string) {
    for (const [module, target] of Object.entries(replacements))
      this.#targets.set(isPath(module) ? resolve(module) : bareName(module), target ? resolve(target) : EMPTY_MODULE);
  }

  /**
   * Returns the replacement for a specifier or resolved path, if any. A replacement that imports its original gets the
   * original.
   */
  find(module: string, importer: string): string | undefined {
    if (this.#targets.size === 0) return undefined;
    const target = module === EMPTY_MODULE ? module : this.#targets.get(bareName(module));
    return target === importer ? undefined : target;
  }
}
