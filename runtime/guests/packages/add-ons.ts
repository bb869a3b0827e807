/** Native add-ons cannot run in a simulation. A program that needs one learns which package it is, and what to do. */
import * as path from "node:path";
import { GuestError } from "../errors.ts";
import { packageOf } from "../project/project.ts";

const USE_POSTGRES = "configure the program to use Postgres, which Seedbed provides.";

const ADVICE: readonly (readonly [packages: RegExp, instead: string])[] = [
  [/sqlite|libsql|duckdb/, USE_POSTGRES],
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
  return new GuestError(
    name === null ? `The native add-on ${path.posix.basename(file)}` : `The native add-on of the package ${name}`,
    instead ?? "turn this feature of the program off, or use a package in JavaScript or WebAssembly.",
  );
}

/** The refusals of one boot. */
export class AddOns {
  /** By the module that asked for the add-on. */
  readonly #refusals: Map<string, Error> = new Map();

  /** The error to throw. Its code is that of a missing module, so that a package with a fallback uses it. */
  refuse(file: string, importer: string = file): Error {
    const error = Object.assign(addOnError(file, importer), { code: "MODULE_NOT_FOUND" });
    this.#refusals.set(importer, error);
    return error;
  }

  /** What to report if a module has failed with `error`: loaders of add-ons catch the refusal and advise a reinstall. */
  causeOf(error: unknown, module: string): unknown {
    return this.#refusals.get(module) ?? error;
  }
}
