/**
 * Blocks access to the world outside the simulation. It forbids the members that surface.ts lists as forbidden, and the
 * functions of the modules that use files, DNS, threads or processes.
 */
import {
  type Advice,
  type AnyFunction,
  asyncIds,
  current,
  copyProperties,
  forbid,
  guestProcesses,
  nodeRequire,
  type Owner,
  type Replace,
  runAs,
} from "./kit.ts";
import { FORBIDDEN_MODULES, SURFACES, words } from "./surface.ts";

/**
 * Matches the constructors that open files, resolve DNS names or reach the real process. The other classes of the
 * forbidden modules do no I/O.
 */
const OPENING = /^(File)?(Read|Write)Stream$|^Utf8Stream$|^Resolver$|^DatabaseSync$|^Session$|^WASI$/;

export function guardOutside(replace: Replace): void {
  for (const { label, find, forbidden = [] } of SURFACES) {
    const owner = find();
    if (owner === undefined || owner === null) continue;
    for (const [members, instead] of forbidden)
      for (const member of words(members)) replace(owner, member, forbid(`${label}${member}`, instead));
  }
  const { AsyncResource } = nodeRequire("node:async_hooks") as { AsyncResource: AnyFunction };
  replace(AsyncResource.prototype, "asyncId", (forbidden) =>
    copyProperties(function (this: object) {
      return asyncIds.get(current()!)?.(this) ?? forbidden.call(this);
    }, forbidden),
  );
  for (const member of ["exit", "abort", "kill"])
    replace(process, member, (forbidden) =>
      copyProperties(function (this: unknown, ...args: unknown[]) {
        const own = guestProcesses.get(current()!); // A WeakMap has no entry for null.
        return own === undefined ? forbidden.apply(this, args) : (own[member] as AnyFunction)(...args);
      }, forbidden),
    );
  for (const [names, instead] of FORBIDDEN_MODULES)
    for (const name of words(names)) guardModule(replace, name.replace(/^(?:node:)?/, "node:"), instead);
  guardLoading(replace);
}

/** Forbids all functions of a Node module, except for classes that do no I/O and for zlib's synchronous functions. */
function guardModule(replace: Replace, name: string, instead: Advice): void {
  let module: Owner;
  try {
    module = requireQuietly(name);
  } catch {
    return;
  }
  for (const key of Object.keys(module)) {
    const isPure = name === "node:zlib" && (key.endsWith("Sync") || key === "crc32");
    // Allow `inspector.url()`, which packages call to check whether a debugger is attached.
    if (name.startsWith("node:inspector") && key === "url") continue;
    const { value } = Object.getOwnPropertyDescriptor(module, key)!;
    const isForbidden = typeof value === "function" ? !/^[A-Z]/.test(key) || OPENING.test(key) : OPENING.test(key);
    if (isForbidden && !isPure) replace(module, key, forbid(`${name} ${key}`, instead));
  }
}

/**
 * Loads a module with warnings suppressed. Node 22 warns that node:sqlite is experimental, even if the user's code
 * never uses it.
 */
function requireQuietly(name: string): Owner {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return nodeRequire(name) as Owner;
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * Makes a `require` call during an event load its module outside of the host, like a `require` at the top of a file.
 */
function guardLoading(replace: Replace): void {
  const Module = nodeRequire("node:module") as Owner;
  replace(Module, "_load", (real) =>
    copyProperties(function (this: unknown, ...args: unknown[]) {
      return current() === null ? real.apply(this, args) : runAs(null, () => (real as AnyFunction).apply(this, args));
    }, real),
  );
}
