/** What a guest gets in place of the few packages whose work needs native code, a thread or a loader hook. */
import { EventEmitter } from "node:events";
import type { Boot } from "../boot.ts";
import type { Internal } from "../internals.ts";
import { packageOf } from "../project/project.ts";
import { betterSqliteAddOn } from "../sqlite/better-sqlite3.ts";
import type { Databases } from "../sqlite/databases.ts";
import { sqlite3AddOn } from "../sqlite/sqlite3.ts";
import { levelAddOn } from "../storage/level-add-on.ts";
import { type AddOns, addOnError, throwing } from "./add-ons.ts";
import { argon2Binding, bcryptBinding } from "./password-hashes.ts";
import { globOfSources } from "./typeorm-globs.ts";

type Parts = {
  readonly boot: Boot;
  readonly process: NodeJS.Process;
  readonly addOns: AddOns;
  readonly builtin: (id: string) => Internal;
  readonly databases: () => Databases;
  /** Loads a package itself, as the file `importer` would. */
  readonly original: (specifier: string, importer: string) => Internal;
};
type Make = (parts: Parts, importer: string) => unknown;

/** What node-pre-gyp gives as the path of an add-on. */
const ADD_ON = "seedbed:add-on";
/** Guests load TypeScript and its paths, and map their stacks, without these. */
const LOADER_HOOKS =
  /^(?:ts-node\/register.*|tsx(?:\/cjs|\/esm)?|tsconfig-paths\/register|@swc-node\/register|esbuild-register|source-map-support\/register)(?:\.js)?$/;

const addOnOf: Make = ({ boot, process, builtin, addOns, databases }, importer) => {
  const name = packageOf(importer);
  if (name === "bcrypt") return bcryptBinding(boot);
  if (name === "argon2") return argon2Binding(boot);
  if (name === "better-sqlite3") return betterSqliteAddOn(databases);
  if (name === "sqlite3") return sqlite3AddOn(databases());
  // Before version 5, leveldown has no such file, and another interface.
  if ((name === "leveldown" || name === "classic-level") && importer.endsWith("/binding.js"))
    return levelAddOn(boot, builtin("fs"), () => process.cwd(), name === "leveldown");
  throw addOns.refuse(importer);
};

/** These search for an add-on, or build one, and would hide the refusal among their own errors. */
const finder: Make = (parts, importer) => Object.assign(() => addOnOf(parts, importer), { path: () => ADD_ON });
const preGyp: Make = () => ({ find: () => ADD_ON });

const BY_SPECIFIER: ReadonlyMap<string, Make> = new Map([
  [ADD_ON, addOnOf],
  ["bindings", finder],
  ["node-gyp-build", finder],
  ["node-gyp-build-optional-packages", finder],
  ["node-pre-gyp", preGyp],
  ["@mapbox/node-pre-gyp", preGyp],
  ["sharp", inertSharp],
  // Node 20 does not know it as a built-in module.
  ["node:sqlite", ({ builtin }) => builtin("sqlite")],
  // The command line of knex before 0.95 starts Node to list its flags.
  ["v8flags", noFlags],
]);

/** Returns the function that gives the substitute for a specifier, if it has one. */
export function makeSubstitutes(
  parts: Parts,
): (specifier: string, importer: string) => { exports: unknown } | undefined {
  return (specifier, importer) => {
    const make = BY_SPECIFIER.get(specifier);
    if (make !== undefined) return { exports: make(parts, importer) };
    if (specifier === "thread-stream" && packageOf(importer) === "pino") return { exports: logStream(parts) };
    if (
      /^(?:glob|tinyglobby)$/.test(specifier) &&
      /\/typeorm\/util\/DirectoryExportedClassesLoader\.js$/.test(importer)
    )
      return { exports: globOfSources(parts.original(specifier, importer), parts.process.argv[1]!) };
    // From version 13 on, it looks for its add-on itself.
    if (specifier === "./binding" && packageOf(importer) === "better-sqlite3") {
      const addOn = addOnOf(parts, importer);
      return { exports: { getBinding: () => addOn } };
    }
    return LOADER_HOOKS.test(specifier) ? { exports: {} } : undefined;
  };
}

function noFlags({ process }: Parts): object {
  return (done: (error: null, flags: string[]) => void) => process.nextTick(done, null, []);
}

/** Programs configure it when they start, and use it only for uploads. */
function inertSharp(): object {
  return throwing(() => addOnError("/node_modules/sharp/"), {
    cache: () => ({}),
    concurrency: () => 1,
    simd: () => false,
  });
}

/** pino runs its transports in a thread. Here their lines go to standard output, and the transports are not loaded. */
function logStream({ process }: Parts): object {
  return class extends EventEmitter {
    readonly ready = true;
    readonly writable = true;
    closed = false;

    constructor() {
      super();
      process.nextTick(() => this.emit("ready"));
    }

    write(line: string): boolean {
      process.stdout.write(line);
      return true;
    }

    flush(done?: () => void): void {
      if (done !== undefined) process.nextTick(done);
    }

    end(): void {
      this.closed = true;
      process.nextTick(() => ["finish", "close"].map((event) => this.emit(event)));
    }

    flushSync(): void {}
    ref(): void {}
    unref(): void {}
  } satisfies new () => Internal;
}
