/** Substitutes for the few packages that need native code, a thread or a loader hook, and so cannot run in a guest. */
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
  /** Loads the real package instead of its substitute, as if the file `importer` required it. */
  readonly original: (specifier: string, importer: string) => Internal;
};
type Make = (parts: Parts, importer: string) => unknown;

/**
 * The placeholder path that the substitute for node-pre-gyp returns for an add-on. Requiring it loads the emulated
 * add-on.
 */
const ADD_ON = "seedbed:add-on";
/**
 * Matches loader hooks that become empty modules. Guests already support TypeScript, path aliases and source-mapped
 * stacks.
 */
const LOADER_HOOKS =
  /^(?:ts-node\/register.*|tsx(?:\/cjs|\/esm)?|tsconfig-paths\/register|@swc-node\/register|esbuild-register|source-map-support\/register)(?:\.js)?$/;

const addOnOf: Make = ({ boot, process, builtin, addOns, databases }, importer) => {
  const name = packageOf(importer);
  if (name === "bcrypt") return bcryptBinding(boot);
  if (name === "argon2") return argon2Binding(boot);
  if (name === "better-sqlite3") return betterSqliteAddOn(databases);
  if (name === "sqlite3") return sqlite3AddOn(databases());
  // Support only leveldown 5 and later. Earlier versions have no binding.js, and use a different native interface.
  if ((name === "leveldown" || name === "classic-level") && importer.endsWith("/binding.js"))
    return levelAddOn(boot, builtin("fs"), () => process.cwd(), name === "leveldown");
  throw addOns.refuse(importer);
};

/**
 * Substitute for packages that locate or build an add-on. The real ones would hide the refusal among their own errors.
 */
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
  // Listed here because Node 20 does not recognize node:sqlite as a built-in module.
  ["node:sqlite", ({ builtin }) => builtin("sqlite")],
  // The CLI of knex before 0.95 uses v8flags, which would start a Node process to list V8's flags.
  ["v8flags", noFlags],
]);

/** Returns a function that looks up the substitute for a specifier, and returns undefined if there is none. */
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
    // From version 13 on, better-sqlite3 locates its add-on in its own module ./binding.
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

/**
 * A stub for the image package sharp. Programs configure it at startup, which works, but any image processing throws.
 */
function inertSharp(): object {
  return throwing(() => addOnError("/node_modules/sharp/"), {
    cache: () => ({}),
    concurrency: () => 1,
    simd: () => false,
  });
}

/**
 * Substitute for thread-stream, which runs pino's transports in a thread. It writes log lines to stdout, and loads no
 * transport.
 */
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
