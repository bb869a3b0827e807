/** Unmodified Node programs as programs of simulated hosts. */
import { fileURLToPath } from "node:url";
import type { Host, Program } from "../../sim/host.ts";
import type { GuestOptions } from "./boot.ts";
import { bundleOf } from "./bundle/bundle.ts";
import { withOwnLines } from "./bundle/lines.ts";
import { postgresServer, redisServer } from "./emulators.ts";
import { entryOf } from "./entry.ts";
import { requireOptions } from "./options.ts";
import { bootGuest } from "./realm.ts";
import { type Terminated, withTls } from "./tls-terminator.ts";

const WITH_TLS: ReadonlyMap<string, Terminated> = new Map([
  [fileURLToPath(redisServer), "any"],
  [fileURLToPath(postgresServer), "postgres"],
]);

/**
 * Returns a `Program` that runs the file `entry` and its packages on a simulated host, as `node ENTRY` would. A relative
 * path is resolved from the calling file. Throws UsageError if the file does not exist or cannot be bundled.
 */
export function guest(entry: string | URL, options: GuestOptions = {}): Program {
  requireOptions(options);
  const file = typeof entry === "string" ? entryOf(entry) : fileURLToPath(entry);
  const bundle = bundleOf(file);
  const tls = WITH_TLS.get(file);
  return (host) => void bootGuest(tls === undefined ? host : withTls(host, tls), bundle, options, "service");
}

/** What a client that is a guest exports: a function that runs one operation and resolves to its outcome. */
type Invoke = (operation: unknown) => Promise<never>;

/**
 * Returns the `client` of a scenario. The file `entry` must export `invoke(operation)` and may use any package. Each
 * boot of a client host loads a fresh copy.
 */
export function guestClient(
  entry: string | URL,
  options: GuestOptions = {},
): (host: Host) => { readonly invoke: Invoke } {
  requireOptions(options);
  const file = typeof entry === "string" ? entryOf(entry) : fileURLToPath(entry);
  return (host) => {
    const exported = bootGuest(host, bundleOf(file), options, "client");
    return {
      invoke: async (operation) => {
        // A mere error would count as an unknown outcome, and the service would get the blame.
        if (!("invoke" in exported))
          host.always(false, "guest-runs", () => `${bundleOf(file).name} does not export invoke(operation).`);
        try {
          return await (exported["invoke"] as Invoke)(operation);
        } catch (error) {
          const { name, lines } = bundleOf(file);
          if (error instanceof Error) Reflect.set(error, "stack", withOwnLines(error.stack ?? "", name, lines));
          throw error;
        }
      },
    };
  };
}
