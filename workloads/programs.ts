/** Turns the servers and the participant of a definition into programs of simulated hosts. */
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { callerIn } from "../runtime/user-code/caller.ts";
import { UsageError } from "../runtime/command/errors.ts";
import type { GuestOptions } from "../runtime/guests/boot.ts";
import { entryOf } from "../runtime/guests/entry.ts";
import { starterOf } from "../runtime/guests/go/starter.ts";
import { exportsOf, guest } from "../runtime/guests/guest.ts";
import { requireOptions } from "../runtime/guests/options.ts";
import { programOf } from "../runtime/guests/project/program.ts";
import { bootGuest } from "../runtime/guests/realm.ts";
import { offerHandle } from "../sim/handles.ts";
import type { Host, Program } from "../sim/host.ts";
import type { Definition, GuestFile, Neighbors, Server } from "./definition.ts";
import { goLoader, type Served } from "./go-participant.ts";

const HERE = path.dirname(fileURLToPath(import.meta.url));
const OWN_FOLDERS = [HERE, path.join(HERE, "general"), path.join(HERE, "maelstrom")];

/**
 * Returns a factory for a server's program. Call it only while the scenario's file is calling the workload, because
 * relative paths are resolved from the call stack.
 */
export function serverOf(server: Server, env: GuestOptions["env"] = {}): (neighbors: Neighbors) => Program {
  if (typeof server === "function")
    return (neighbors) => Object.assign((host: Host) => offered(host, server(host, neighbors)), { hasHandle: true });
  const { file, options } = locate(server, env);
  return (neighbors) => guest(file, withNeighbors(options, neighbors));
}

function offered(host: Host, result: unknown): unknown {
  return result instanceof Promise ? result.then((handle) => offerHandle(host, handle)) : offerHandle(host, result);
}

/**
 * A loaded participant. `problem` says why its functions cannot be used. `refusal` returns the reason for the latest
 * refused call.
 */
export type Loaded = { readonly functions: unknown; readonly problem?: string; refusal?(): string | undefined };

export type Loader = {
  /** The participant's name in error messages. */
  readonly name: string;
  /** The documentation page that describes the participant's functions, if it is not the default page. */
  readonly page?: string;
  readonly load: (host: Host, neighbors: Neighbors) => Promise<Loaded>;
};

/**
 * Returns the loader for a participant. Call it only while the scenario's file is calling the workload, because
 * relative paths are resolved from the call stack.
 */
export function loaderOf(
  participant: Definition<unknown>["participant"],
  served: Served,
  env: GuestOptions["env"] = {},
): Loader {
  const starter = starterOf(Object(participant));
  if (starter !== undefined) return goLoader(starter, served);
  if (typeof participant === "function")
    return { name: "participant()", load: async (...given) => ({ functions: await participant(...given) }) };
  const { file, options } = locate(participant, env);
  return {
    name: path.basename(file),
    load: async (host, neighbors) => {
      const program = programOf(file, options.root, options.replace);
      const { module, running } = bootGuest(host, program, withNeighbors(options, neighbors), "client");
      await running;
      return { functions: exportsOf(module) };
    },
  };
}

function withNeighbors(options: GuestOptions, { peers, servers }: Neighbors): GuestOptions {
  return { ...options, env: { PEERS: peers.join(), SERVERS: servers.join(), ...options.env } };
}

/**
 * Resolves a guest's file and options. `env` holds default variables. Throws UsageError for a file that cannot be
 * loaded, or an invalid option.
 */
function locate(given: GuestFile, env: GuestOptions["env"]): { readonly file: string; readonly options: GuestOptions } {
  const { file: entry, ...rest } = typeof given === "string" || given instanceof URL ? { file: given } : given;
  requireOptions(rest);
  const file = typeof entry === "string" ? absolute(entry) : fileURLToPath(entry);
  const options: GuestOptions = rest.root === undefined ? rest : { ...rest, root: absolute(rest.root) };
  programOf(file, options.root, options.replace);
  return { file, options: { ...options, env: { ...env, ...options.env } } };
}

/** Resolves `entry` relative to the file that called the workload, which is found in the call stack. */
export function absolute(entry: string): string {
  if (path.isAbsolute(entry)) return entryOf(entry);
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 20;
  const caller = callerIn(new Error("where").stack ?? "", (file) => OWN_FOLDERS.includes(path.dirname(file)));
  Error.stackTraceLimit = stackTraceLimit;
  if (caller === null) throw new UsageError(`Cannot determine the calling file. Pass ${entry} as a URL.`);
  return entryOf(path.resolve(path.dirname(caller), entry));
}
