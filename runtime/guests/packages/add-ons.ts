/**
 * Refuses native add-ons, which cannot run in a simulation. The error names the package and suggests an alternative.
 */
import * as path from "node:path";
import { current } from "../../guards/kit.ts";
import { GuestError } from "../errors.ts";
import type { GuestModule } from "../modules/module-class.ts";
import { packageOf } from "../project/project.ts";

const USE_POSTGRES = "configure the program to use Postgres, which Seedbed provides.";

const ADVICE: readonly (readonly [packages: RegExp, instead: string])[] = [
  [/sqlite|libsql/, "use better-sqlite3, sqlite3 or node:sqlite, which all work."],
  [/leveldown|rocksdb/, "use classic-level, or leveldown 5 or later, which both work."],
  [/duckdb/, USE_POSTGRES],
  [/prisma/, 'use Prisma 7, or engineType = "client" with a driver adapter in Prisma 6.16 or later.'],
  [/bcrypt/, "use the package bcrypt or bcryptjs, which both work."],
  [/argon2/, "use the package argon2, which works."],
  [/^sodium-native$/, 'set the guest option replace: { "sodium-native": "sodium-javascript" }, as browser builds do.'],
  [/^(?:pg-native|libpq)$/, "use the JavaScript client of pg."],
];

/** Creates the error for loading the native add-on `file`, which belongs to a package or to the project itself. */
export function addOnError(file: string, importer: string = file): Error {
  // Prefer the importer's package. The add-on is often in a platform-specific package whose name the user has never
  // seen.
  const name = packageOf(importer) ?? packageOf(file);
  const instead = ADVICE.find(([packages]) => packages.test(name ?? file))?.[1];
  const option = name === null ? "replace" : `replace: { "${name}": false }`;
  const replace = `If it is loaded but never used, set the guest option ${option}.`;
  const advice = `${instead ?? "turn this feature of the program off, or use a package in JavaScript or WebAssembly."} ${replace}`;
  return new GuestError(
    name === null ? `The native add-on ${path.posix.basename(file)}` : `The native add-on of the package ${name}`,
    advice,
    advice,
    true,
  );
}

/** Tracks the native add-ons that were refused during one boot. */
export class AddOns {
  /** The error of each refused add-on, keyed by the path of the module that tried to load it. */
  readonly #refusals: Map<string, Error> = new Map();

  readonly #textOf: (filename: string) => string;

  constructor(textOf: (filename: string) => string) {
    this.#textOf = textOf;
  }

  /**
   * Records a refused add-on and returns the error to throw. Its code is MODULE_NOT_FOUND, so that packages use their
   * fallbacks.
   */
  refuse(file: string, importer: string = file): Error {
    const error = Object.assign(addOnError(file, importer), { code: "MODULE_NOT_FOUND" });
    this.#refusals.set(importer, error);
    return error;
  }

  /**
   * Handles a module that threw `error` while loading. If a package failed only for lack of its add-on, returns stub
   * exports that throw when called, since programs import packages that they rarely use. Rethrows any other error, and
   * one that an importer may catch.
   */
  exportsAfter(error: unknown, module: GuestModule): object {
    // Prefer the recorded refusal, because add-on loaders catch it and throw misleading advice to reinstall.
    const cause = this.#refusals.get(module.filename) ?? error;
    const isRefusal = [...this.#refusals.values()].includes(cause as Error);
    const isEntry = module.parent && packageOf(module.parent.filename) !== packageOf(module.filename);
    if (isRefusal && isEntry && this.#isOptional(module)) current()?.deny?.("optional", (cause as Error).message);
    if (!isRefusal || !isEntry || !this.#isUnguarded(module)) throw cause;
    return throwing(() => Object.assign(addOnError(module.filename), { code: "MODULE_NOT_FOUND" }));
  }

  /** True if the importing package lists this module's package in its `optionalDependencies`. */
  #isOptional({ filename, parent }: GuestModule): boolean {
    const root = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(parent!.filename)?.[0];
    try {
      return (
        root !== undefined &&
        packageOf(filename)! in JSON.parse(this.#textOf(`${root}/package.json`)).optionalDependencies
      );
    } catch {
      return false;
    }
  }

  /**
   * True if every package in the import chain was imported by a top-level statement, so that no importer can catch a
   * load error.
   */
  #isUnguarded({ filename, parent }: GuestModule): boolean {
    const name = packageOf(filename);
    if (name === null || !parent) return true;
    const isImport = (line: string): boolean =>
      /^(?:const|let|var|import|export|\} from)\b/.test(line) && !/\btry\b|=>/.test(line) && line.includes(name);
    const isSame = name === packageOf(parent.filename);
    return (isSame || this.#textOf(parent.filename).split("\n").some(isImport)) && this.#isUnguarded(parent);
  }
}

/** Returns a stub function that throws when called. Any property that is not in `members` is another such stub. */
export function throwing(errorOf: () => Error, members: object = {}): object {
  // biome-ignore lint/complexity/useArrowFunction: it is also called with `new`, and extended
  const refuse = Object.assign(function (): never {
    throw errorOf();
  }, members);
  const isOpen = (name: string | symbol): boolean => typeof name === "string" && !/^(?:__esModule|then)$/.test(name);
  return new Proxy(refuse, {
    get: (target, name) => (name in target || !isOpen(name) ? Reflect.get(target, name) : throwing(errorOf)),
  });
}
