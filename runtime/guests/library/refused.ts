/**
 * Modules whose work has no simulated form. Packages load them at their top and may never call them, so the module is
 * there and what would do the work throws.
 */
import { refusing } from "../errors.ts";
import type { Internal } from "../internals.ts";

const ONE_PROCESS = "a simulated host has one process: give the other program a host of its own.";
const TOOLING = "it works on the process that simulates all hosts: turn this feature of the program off.";
const NATIVE = "its native code reaches the real machine: use a package in JavaScript or WebAssembly on node:fs.";

/** The members "*" are all that it has. */
const REFUSED: readonly (readonly [ids: string, members: string, instead: string])[] = [
  ["worker_threads", "Worker", "a simulated host has one thread: turn the workers of the package off."],
  ["child_process", "spawn spawnSync exec execSync execFile execFileSync fork", ONE_PROCESS],
  ["cluster", "fork setupPrimary setupMaster", ONE_PROCESS],
  ["tls", "createSecurePair", "use a TLSSocket."],
  ["tls", "setDefaultCACertificates", "it changes all hosts, and every certificate is trusted here: remove the call."],
  ["tty", "ReadStream WriteStream", "a simulated host has no terminal: use process.stdout."],
  ["inspector inspector/promises trace_events", "*", TOOLING],
  ["v8", "promiseHooks", TOOLING],
  [
    "fs fs/promises",
    "openAsBlob openAsBlobSync mkstemp mkstempSync",
    "the simulated disk does not have it: use open, readFile and stat.",
  ],
  [
    "zlib",
    "ZipBuffer ZipEntry ZipFile createZipArchive createZipArchiveSync zipFiles setMaxZipContentSize getMaxZipContentSize",
    NATIVE,
  ],
];

/** Merely loading one of these changes the process or prints a warning, so guests never get the real one. */
const UNLOADED: readonly (readonly [ids: string, instead: string])[] = [
  ["domain", "it changes the EventEmitter that all hosts share: use AsyncLocalStorage."],
  ["repl test test/reporters sea", TOOLING],
  ["wasi ffi", NATIVE],
];

/** The members of a module that throw. */
export function refusedMembers(id: string, real: Internal): Internal {
  const refused: Internal = {};
  for (const [, members, instead] of REFUSED.filter(([ids]) => ids.split(" ").includes(id)))
    for (const name of members === "*" ? Object.keys(real) : members.split(" ")) {
      // Not read: a getter may load what is refused.
      const found = Object.getOwnPropertyDescriptor(real, name);
      if (found !== undefined) refused[name] = refusing(`node:${id} ${name}`, instead, found.value);
    }
  // Packages ask whether a debugger is attached.
  if (id.startsWith("inspector")) refused["url"] = () => undefined;
  return refused;
}

/** A module of which any member throws when it is called; null for those that may be loaded. */
export function refusedModule(id: string): Internal | null {
  const [, instead] = UNLOADED.find(([ids]) => ids.split(" ").includes(id)) ?? [];
  if (instead === undefined) return null;
  // What loaders, `await` and users of domains probe for is absent.
  const isMember = (name: string | symbol): name is string =>
    typeof name === "string" && !/^(?:__esModule|default|then|active)$/.test(name);
  // As a prototype, which the namespace of an `import` inherits.
  return Object.create(
    new Proxy({}, { get: (_, name) => (isMember(name) ? refusing(`node:${id} ${name}`, instead) : undefined) }),
  );
}

/** The compression streams of node:stream/web in older repros. */
export function refusedStreams(real: Internal): Internal {
  const instead = "it works in a thread: use the streams of node:zlib.";
  const names = ["CompressionStream", "DecompressionStream"];
  return Object.fromEntries(names.map((name) => [name, refusing(`node:stream/web ${name}`, instead, real[name])]));
}
