/**
 * The options that all replica classes share, with their defaults and validation. Starting a replica also reserves its
 * folder.
 */
import type { PlainData } from "../../../sim/host.ts";
import { shown, withFolders } from "../../kit/demands.ts";
import type { Protection } from "../../kit/journal-damage.ts";
import type { CrdtType } from "../crdt.ts";
import { JOURNAL } from "./record.ts";
import type { ReplicaHost } from "./replica-host.ts";

/** The options of every replica class. */
export type BaseOptions<S, O> = {
  /** The type of the replicated objects. */
  readonly type: CrdtType<S, O>;
  /** The host names of all replicas. The local host's name and duplicates are ignored. */
  readonly peers: readonly string[];
  /** The datagram port for replication. It must be the same on every replica. */
  readonly port: number;
  /**
   * The folder for the replica's files, directly below the root of the disk. Each replica on a host needs its own.
   * Default: "/crdt".
   */
  readonly folder?: string;
  /**
   * The maximum time in microseconds between the rounds in which the replica sends to its peers. Each interval is
   * random, from half of this to all of it. Default: 50 ms.
   */
  readonly roundUs: number;
  /**
   * Maximum number of payload bytes sent to each peer per round. A larger update or object is sent alone. Default:
   * 60,000.
   */
  readonly roundBytesMax: number;
  /**
   * The journal is replaced by a snapshot when it exceeds both this number of bytes and the size of the previous
   * snapshot. Default: 4 MiB.
   */
  readonly journalBytesMax: number;
  /**
   * Lets a replica without peers start although its files are damaged or have vanished. It then has only the intact
   * updates, and keeps each damaged file as `NAME.damaged`. A replica with peers always starts in that way, because
   * they have copies. Default: false.
   */
  readonly skipsDamage?: boolean;
  /**
   * Converts an update's operation into plain data for the observation "crdt.update". If it throws, the observation has
   * the text of the error instead.
   */
  readonly describe?: (op: O) => PlainData;
};

export const BASE_NAMES = "type peers port folder roundUs roundBytesMax journalBytesMax skipsDamage describe";

/** The options that have no default. */
export type RequiredOptions<S, O> = Pick<BaseOptions<S, O>, "type" | "peers" | "port">;

/**
 * Validates the options, fills in defaults, reserves the folder, and calls `start`. Rejects with RangeError for an
 * invalid option, or a folder that is in use.
 */
export async function startWith<S, O, T, R>(
  host: ReplicaHost,
  options: T & RequiredOptions<S, O> & Partial<BaseOptions<S, O>>,
  start: (options: T & BaseOptions<S, O>) => Promise<R>,
): Promise<R> {
  const { type, peers, folder = JOURNAL.folder } = options;
  demand(typeof type?.merge === "function", "type", type, "a CRDT type such as orSet(textCodec)");
  demand(Array.isArray(peers), "peers", peers, "an array of host names");
  for (const peer of peers) demand(typeof peer === "string" && peer !== "", "a peer", peer, "a host name");
  demand(typeof folder === "string" && /^\/[^/\\\0]*[^/\\\0.]$/.test(folder), "folder", folder, 'one like "/tags"');
  const resolved = {
    ...options,
    folder,
    peers: [...new Set(peers)].filter((peer) => peer !== host.name),
    port: integerOf("port", options.port, [peers.length === 0 ? 0 : 1, 65_535]),
    roundUs: integerOf("roundUs", options.roundUs ?? 50_000, [1, Number.MAX_SAFE_INTEGER]),
    roundBytesMax: limitOf("roundBytesMax", options.roundBytesMax ?? 60_000, 1),
    journalBytesMax: limitOf("journalBytesMax", options.journalBytesMax ?? 4 << 20),
  };
  return await withFolders(host, [folder], () => start(resolved));
}

/** Returns the journal's `Protection` options. A damaged journal may be opened only with peers or `skipsDamage`. */
export function protectionOf({
  peers,
  skipsDamage,
}: Pick<BaseOptions<never, never>, "peers" | "skipsDamage">): Protection {
  return { hasPeers: peers.length > 0, skipsDamage: skipsDamage === true };
}

/**
 * Validates a numeric limit, which may be Infinity, and returns it rounded down. Throws RangeError unless it is a
 * number of at least `min`.
 */
export function limitOf(name: string, value: number, min: number = 0): number {
  demand(typeof value === "number" && value >= min, name, value, `at least ${min}`);
  return Math.floor(value);
}

/** Returns `value` if it is an integer from `min` to `max`. Otherwise throws a RangeError that mentions `name`. */
export function integerOf(name: string, value: number, [min, max]: readonly [number, number]): number {
  demand(Number.isInteger(value) && value >= min && value <= max, name, value, `an integer from ${min} to ${max}`);
  return value;
}

function demand(isValid: boolean, name: string, value: unknown, expected: string): void {
  if (!isValid) throw new RangeError(`${name} is ${shown(value)}, expected ${expected}.`);
}
