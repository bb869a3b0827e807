/** Native add-ons cannot run in a simulation. A program that needs one learns which package it is, and what to do. */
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
  [/^(?:pg-native|libpq)$/, "use the JavaScript client of pg."],
];

/** The error for the add-on of a package, or of the project itself. */
export function addOnError(file: string, importer: string = file): Error {
  // The file itself is often in a package for one platform, which users never installed by name.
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

/** The refusals of one boot. */
export class AddOns {
  /** By the module that asked for the add-on. */
  readonly #refusals: Map<string, Error> = new Map();

  readonly #textOf: (filename: string) => string;

  constructor(textOf: (filename: string) => string) {
    this.#textOf = textOf;
  }

  /** The error to throw. Its code is that of a missing module, so that a package with a fallback uses it. */
  refuse(file: string, importer: string = file): Error {
    const error = Object.assign(addOnError(file, importer), { code: "MODULE_NOT_FOUND" });
    this.#refusals.set(importer, error);
    return error;
  }

  /**
   * The exports of a module that has failed with `error`. Programs import packages that they seldom use, so one that lacks
   * its add-on loads, and throws when it is called. Any other error is thrown now, and so is one that an importer may catch.
   */
  exportsAfter(error: unknown, module: GuestModule): object {
    // Loaders of add-ons catch the refusal and advise a reinstall.
    const cause = this.#refusals.get(module.filename) ?? error;
    const isRefusal = [...this.#refusals.values()].includes(cause as Error);
    const isEntry = module.parent && packageOf(module.parent.filename) !== packageOf(module.filename);
    if (isRefusal && isEntry && this.#isOptional(module)) current()?.deny?.("optional", (cause as Error).message);
    if (!isRefusal || !isEntry || !this.#isUnguarded(module)) throw cause;
    return throwing(() => Object.assign(addOnError(module.filename), { code: "MODULE_NOT_FOUND" }));
  }

  /** Whether the package that imports this one declares that it works without it. */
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

  /** Whether each package on the way to this module was imported by a statement at the top level of a file. */
  #isUnguarded({ filename, parent }: GuestModule): boolean {
    const name = packageOf(filename);
    if (name === null || !parent) return true;
    const isImport = (line: string): boolean =>
      /^(?:const|let|var|import|export|\} from)\b/.test(line) && !/\btry\b|=>/.test(line) && line.includes(name);
    const isSame = name === packageOf(parent.filename);
    return (isSame || this.#textOf(parent.filename).split("\n").some(isImport)) && this.#isUnguarded(parent);
  }
}

/** A function that throws, and whose members are such functions. */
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
