/** Assembles a production Host without touching process-wide state. run-program.ts adds signals and exit codes. */
import { checkedNet, logDetails } from "../../sim/arguments.ts";
import { isIP } from "node:net";
import { dirname } from "node:path";
import { type Disk, DiskError, type Host, type PlainData } from "../../sim/host.ts";
import { type DataDirectory, openDirectory } from "./directory.ts";
import { freeBytesOf, realDisk } from "./disk.ts";
import { keyedNet } from "./keyed/net.ts";
import { type Ending, Life } from "./life.ts";
import { keyWarnings } from "./keyed/keys.ts";
import { realLifetime } from "./lifetime.ts";
import type { LogLevel } from "./log.ts";
import { LOOPBACK, Names, type Peer } from "./names.ts";
import { RealNet } from "./net.ts";
import { type AnyHostOptions, type HostOptions, NO_DIRECTORY, resolveOptions } from "./options.ts";
import { realRandom } from "./random.ts";
import { realClock, realTimers } from "./timers.ts";
import { markersOf } from "./wipe.ts";

export type OpenHost = {
  /** The host of this boot. */
  readonly host: Host;
  /** Resolves when the boot has ended, for any reason, and its ports, files and lock are released. Never rejects. */
  readonly ended: Promise<Ending>;
  /** Adds a peer or changes its address; null removes it. Throws StartError for a malformed address. */
  setPeer(name: string, peer: Peer | null): void;
  /** Writes a record to the host's log. */
  log(level: LogLevel, message: string, details?: PlainData): void;
  /** Ends the boot at once, like a kill: disk operations that have not started are dropped. Returns `ended`. */
  close(): Promise<Ending>;
};

export type Assembly = {
  readonly opened: OpenHost;
  readonly life: Life;
  /** Calls the program's `onStop` handler. Returns true if the program will end the boot itself. */
  askToStop(): boolean;
  releaseLock(): void;
};

/**
 * Opens a Host for use inside another program, such as a library with `open(directory)`. It handles no signals, prints
 * nothing and never exits the process. Timers of `after` with a delay do not keep the process alive; `sleep`, sockets
 * and disk operations do. Rejects with StartError.
 */
export async function openHost(options: HostOptions): Promise<OpenHost> {
  return (await assemble(options, true)).opened;
}

/** Like `openHost`, for a client of a cluster. The host has no disk, and its incarnation is the wall clock's time. */
export async function openClientHost(options: Omit<HostOptions, "directory">): Promise<OpenHost> {
  return (await assemble({ ...options, directory: NO_DIRECTORY }, true)).opened;
}

export async function assemble(options: AnyHostOptions, isEmbedded: boolean): Promise<Assembly> {
  const { name, format, isClusterFirst, own, reservations, keys } = await resolveOptions(options);
  const { onLog, onObserve, onMark } = options;
  const log: OpenHost["log"] = (level, message, details) =>
    onLog?.({
      time: new Date().toISOString(),
      level,
      host: name,
      message,
      ...(details === undefined ? {} : { details }),
    });
  const names = new Names(isIP(own.address) === 6 ? 6 : 4, options.resolve);
  names.set(name, ["0.0.0.0", "::"].includes(own.address) ? LOOPBACK : own.address);
  for (const [peer, place] of Object.entries(options.peers ?? {})) names.set(peer, place);

  let finish: (ending: Ending) => void;
  const life = new Life((ending) => finish(ending));
  const warn = (message: string): void => log("warn", message);
  for (const warning of keyWarnings(keys ?? [])) warn(warning);
  const net = new RealNet({ life, name, own, names, warn, hasKey: keys !== null });
  let directory: DataDirectory | null = null;
  // Losing the lock ends the boot of a standalone program. An embedded host only logs it, because a library's pending
  // calls must settle: each modification of the disk then fails with EIO.
  const onLockLost = ({ message }: Error): void => {
    if (isEmbedded) log("error", message);
    else if (directory !== null) life.end({ kind: "exited", reason: message });
  };
  try {
    for (const { protocol, port, ip } of reservations) await net.reserve(protocol, port, ip);
    const { incarnation } = options;
    const hasPeers = options.resolve !== undefined || Object.keys(options.peers ?? {}).some((peer) => peer !== name);
    const verify = options.verify && inspecting(options.verify);
    if (options.directory !== NO_DIRECTORY)
      directory = await openDirectory({
        directory: options.directory,
        name,
        format,
        isClusterFirst,
        incarnation,
        onLoss: options.acceptsDataLoss === true ? "accept" : hasPeers ? "recover" : "refuse",
        verify,
        onLockLost,
      });
  } catch (error) {
    net.close();
    throw error;
  }
  const { disk, close: closeDisk } =
    directory === null
      ? noDisk()
      : realDisk(life, directory.root, { isOrdered: options.isDiskOrdered, warn, checkLock: directory.check });
  if (directory?.isWiped === true) warn(`The files in ${directory.root} are gone, so the host starts empty.`);
  const releaseLock = (): void => directory?.release();
  const timers = realTimers(life, isEmbedded);
  const { lifetime, onReleased } = realLifetime(life);
  const ended = new Promise<Ending>((resolve) => {
    finish = (ending) => {
      timers.close();
      net.close();
      void closeDisk().then(() => {
        releaseLock();
        // Resolve `ended` before the libraries reject their pending calls. A program that awaits both with
        // `Promise.race` then sees the end of the host, and not the rejection.
        resolve(ending);
        onReleased();
      });
    };
  });

  let onStop = (): boolean => false;
  const nowMs = Date.now();
  const boot = directory?.boot ?? { incarnation: nowMs, id: nowMs, isClusterFirst: false };
  const isAssumed = boot.isClusterFirst && options.isClusterFirst === undefined;
  const host: Host = {
    name,
    boot: isAssumed ? { ...boot, isAssumed } : boot,
    clock: realClock(options),
    timers: timers.timers,
    random: realRandom(),
    net: checkedNet(
      keys === null
        ? net
        : keyedNet(net, { life, timers: timers.timers, name, names, keys, isPlainPort: options.isPlainPort }),
    ),
    disk: {
      ...disk,
      ...(directory !== null && { markers: markersOf(dirname(directory.root)) }),
      ...(directory !== null && options.hasFreeBytes !== false && { freeBytes: freeBytesOf(directory.root) }),
    },
    lifetime,
    hasAddress: (peer) => names.find(peer) !== undefined,
    spawn: (_name, task) => life.call(task),
    onUncaught: (handler) => {
      life.onUncaught = handler;
    },
    onStop: (handler) => {
      onStop = handler;
    },
    exit: (reason) => life.end({ kind: "exited", reason }),
    log: (message, details, level = "info") => {
      if (onLog !== undefined && life.isAlive) log(level, message, logDetails(details));
    },
    observe: (kind, data) => {
      if (life.isAlive) onObserve?.(kind, typeof data === "function" ? data() : data);
    },
    channel: (kind) => ({
      hasSubscribers: onObserve !== undefined,
      publish: (data) => {
        if (life.isAlive) onObserve?.(kind, data);
      },
    }),
    mark: (mark) => {
      if (life.isAlive) onMark?.(mark);
    },
    always: (condition, property, details) => {
      if (condition || !life.isAlive) return;
      const error = new Error(`The property "${property}" was violated.`, { cause: details?.() });
      life.end({ kind: "violated", reason: error.message, error });
    },
    // These methods matter only in simulation, and do nothing in production.
    identify: () => {},
    agree: () => {},
    sometimes: () => {},
    reachable: () => {},
    buggify: () => false,
  };
  const close = (): Promise<Ending> => {
    life.end({ kind: "stopped", reason: "closed" });
    return ended;
  };
  const setPeer: OpenHost["setPeer"] = (peer, place) => names.set(peer, place);
  return {
    opened: { host, ended, setPeer, log, close },
    life,
    askToStop: () => onStop(),
    releaseLock,
  };
}

function noDisk(): ReturnType<typeof realDisk> {
  const no = (): Promise<never> => Promise.reject(new DiskError("EIO", "this host has no disk"));
  const disk = { open: no, rename: no, unlink: no, mkdir: no, rmdir: no, list: no, syncDir: no };
  return { disk, close: () => Promise.resolve() };
}

/** Wraps `verify` so that it gets a temporary disk on the given folder. The disk's files are closed afterwards. */
function inspecting(verify: (disk: Disk) => Promise<void>): (root: string) => Promise<void> {
  return async (root) => {
    const life = new Life(() => {});
    const { disk, close } = realDisk(life, root);
    try {
      await verify({ ...disk, markers: markersOf(dirname(root)) });
    } finally {
      life.end({ kind: "stopped", reason: "verified" });
      await close();
    }
  };
}
