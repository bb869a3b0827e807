/** Lets a second Raft group run on the nodes of a scenario, unseen by the monitors, which support only one group. */
import type { Disk, Host } from "../../sim/host.ts";

/** A prefix for the names of the hidden group's files, so that monitors do not mistake them for the store's log. */
export const HIDDEN_PREFIX: string = "hidden-";

/**
 * Returns a function that creates a view of the host for each start of a member of the second Raft group. The view
 * publishes nothing to monitors, and prefixes its log messages with `label`.
 */
export function hiddenHosts(host: Host, label: string): (isClusterFirst: boolean) => Host {
  const nothing = (): void => undefined;
  const disk = withPrefixedNames(host.disk);
  return (isClusterFirst) =>
    overriding(host, {
      disk,
      boot: { ...host.boot, isClusterFirst },
      observe: nothing,
      channel: () => ({ hasSubscribers: false, publish: nothing }),
      mark: (name) => (name === "raft.foreign-disk-refused" ? host.mark(name) : undefined),
      log: (message, ...rest) => host.log(`${label}: ${message}`, ...rest),
    });
}

function withPrefixedNames(disk: Disk): Disk {
  const stored = (path: string): string => path.replace(/^(\/[^/]+\/)/, `$1${HIDDEN_PREFIX}`);
  return overriding(disk, {
    open: (path, options) => disk.open(stored(path), options),
    rename: (from, to) => disk.rename(stored(from), stored(to)),
    unlink: (path) => disk.unlink(stored(path)),
    list: async (path) => (await disk.list(path)).map((name) => name.slice(HIDDEN_PREFIX.length)),
  });
}

/** Returns an object that has the members of `overrides`, and otherwise those of `target`. */
function overriding<T extends object>(target: T, overrides: Partial<T>): T {
  return new Proxy(overrides as T, {
    get: (own, key) => {
      if (Object.hasOwn(own, key)) return Reflect.get(own, key);
      const value: unknown = Reflect.get(target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
