/** The options of the production host, and their validation. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import type { Disk } from "../../sim/host.ts";
import { PORT_MAX } from "./bind.ts";
import type { DataFormat } from "./directory.ts";
import { messageOf, StartError } from "./errors.ts";
import { keysOf } from "./keyed/keys.ts";
import type { LogRecord } from "./log.ts";
import { isLoopback, LOOPBACK, type Peer, type Place, placeOf } from "./names.ts";

/**
 * A port number as the program uses it, before any `portOffset`. `address` overrides the host's listening address for
 * this port.
 */
export type Port = number | { readonly port: number; readonly address?: string };

/** The options of `runProgram` and `openHost`. */
export type HostOptions = {
  /** The data directory. It is created if it is missing. */
  readonly directory: string;
  /** The host's name (`host.name`). A data directory can be used under only one name. Default: "local". */
  readonly name?: string;
  /**
   * The format of the program's files. Raise the version to stop older releases from opening them. Default: `{ name:
   * "program", version: 1 }`.
   */
  readonly format?: DataFormat;
  /** The address to listen on. Default: this host's entry in `peers`, or else 127.0.0.1. */
  readonly address?: string;
  /** The address of each host, by name. It may include this host. */
  readonly peers?: { readonly [name: string]: Peer };
  /**
   * Returns the address of a host that is not in `peers`. `(name) => name` uses DNS. By default such a host is
   * unreachable.
   */
  readonly resolve?: (name: string) => Peer | undefined;
  /** Ports to bind before the directory is touched. Other ports are bound when the program asks for them. */
  readonly ports?: { readonly tcp?: readonly Port[]; readonly udp?: readonly Port[] };
  /**
   * The text of a key file: random keys of at least 32 characters, one per line. All datagrams and connections are then
   * authenticated and encrypted, and only hosts with a key can connect. The first key is used to send; all keys are
   * accepted.
   */
  readonly clusterKey?: string | undefined;
  /**
   * If true, the host may listen on addresses other than loopback without a `clusterKey`, for example behind a
   * firewall. Anyone who reaches its ports can then pose as a member. Default: false.
   */
  readonly acceptsOpenAccess?: boolean;
  /**
   * Returns true for ports that are exempt from `clusterKey`: ports for ordinary clients, and ports of other servers
   * that the program connects to.
   */
  readonly isPlainPort?: (port: number, protocol: "TCP" | "UDP") => boolean;
  /**
   * Whether an empty data directory means that the cluster is new. If false, an empty directory requires `incarnation`.
   * It has no effect on a directory that was used before. Default: true if there is no `resolve`, and `peers` names no
   * other host.
   */
  readonly isClusterFirst?: boolean;
  /**
   * The minimum incarnation (boot number) of this boot. Use 1 for a new host name, and a number above all earlier boots
   * if the data directory was lost.
   */
  readonly incarnation?: number;
  /**
   * If true, the host starts with an empty disk when the files in its directory have vanished. If false, a host without
   * `peers` or `resolve` refuses to start in that case, because it had the only copy of the data. Default: false.
   */
  readonly acceptsDataLoss?: boolean;
  /**
   * Inspects the files of earlier boots before anything is written. If it rejects, so does the start, with the same
   * error. It is not called for a new directory.
   */
  readonly verify?: (disk: Disk) => Promise<void>;
  /**
   * If false, a disk modification may overtake the sync of another file or of a directory. Campaigns do not test that
   * order, so the program must await each operation that another one depends on. Default: true.
   */
  readonly isDiskOrdered?: boolean;
  /**
   * `host.clock.offsetUsMax`: the maximum difference between the wall clocks of two hosts, including their resolution
   * of 1 ms. Your clock synchronization must guarantee this bound, because the host cannot
   * (docs/simulation/clocks.md#offset).
   */
  readonly offsetUsMax?: number;
  /**
   * `host.clock.driftPpmMax`: the maximum rate error of the monotonic clock, which a time daemon slews too. Default:
   * 100,000, since chrony slews by up to 83,333 ppm. Lower it only together with chrony's `maxslewrate`.
   */
  readonly driftPpmMax?: number;
  /**
   * Whether `host.disk` has `freeBytes`, with which the libraries postpone a snapshot or a compaction before it
   * fills the disk. Default: true.
   */
  readonly hasFreeBytes?: boolean;
  /** Receives the records of `host.log` and of the host itself. */
  readonly onLog?: (record: LogRecord) => void;
  /** Receives what the program publishes with `host.observe` and `host.channel`. */
  readonly onObserve?: (kind: string, data: unknown) => void;
  /** Receives each `host.mark`, for example for metrics. */
  readonly onMark?: (name: string) => void;
};

/** The names of all host options, including those that `runProgram` adds. */
const OPTION_NAMES = `directory name format address peers resolve ports clusterKey isPlainPort isClusterFirst
  incarnation verify isDiskOrdered offsetUsMax driftPpmMax hasFreeBytes onLog onObserve onMark stopTimeoutUs onEnd
  acceptsOpenAccess acceptsDataLoss`;

/** The value of `directory` for a host without a disk, such as a client that keeps nothing between boots. */
export const NO_DIRECTORY: unique symbol = Symbol("no directory");

export type AnyHostOptions = Omit<HostOptions, "directory"> & { readonly directory: string | typeof NO_DIRECTORY };

export type Reservation = { readonly protocol: "TCP" | "UDP"; readonly port: number; readonly ip: string };

export type Resolved = {
  readonly name: string;
  readonly format: DataFormat;
  readonly isClusterFirst: boolean;
  readonly own: Place;
  readonly reservations: readonly Reservation[];
  readonly keys: readonly string[] | null;
};

function check(condition: boolean, message: string): void {
  if (!condition) throw new StartError("options", message);
}

const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 1;

/** Resolves the address `given` of the host `name` to the IP address on which to listen. Rejects with StartError. */
export async function ipOf(name: string, given: string): Promise<string> {
  const { address } = placeOf(name, given);
  try {
    return isIP(address) === 0 ? (await lookup(address)).address : address;
  } catch (error) {
    throw new StartError("port", `Cannot listen on ${address}: ${messageOf(error)}.`);
  }
}

function refuseUnknownOptions(options: AnyHostOptions): void {
  const errorOf = (message: string): Error => new StartError("options", message);
  refuseUnknown("The host", options, { names: OPTION_NAMES }, errorOf);
  refuseUnknown("options.format", options.format, { names: "name version" }, errorOf);
  refuseUnknown("options.ports", options.ports, { names: "tcp udp" }, errorOf);
  for (const port of [options.ports?.tcp ?? [], options.ports?.udp ?? []].flat())
    if (typeof port === "object") refuseUnknown("A port", port, { names: "port address" }, errorOf);
}

export async function resolveOptions(options: AnyHostOptions): Promise<Resolved> {
  refuseUnknownOptions(options);
  const { name = "local", format = { name: "program", version: 1 }, peers = {}, incarnation = 1 } = options;
  check(options.directory === NO_DIRECTORY || isText(options.directory), "The option directory must be a path.");
  check(isText(name), "The option name must be a string that is not empty.");
  check(isText(format.name) && isCount(format.version), "The option format needs a name and a version from 1.");
  check(isCount(incarnation), `The incarnation must be an integer from 1, not ${incarnation}.`);
  const { offsetUsMax = 1, driftPpmMax = 0 } = options;
  check(
    Number.isInteger(driftPpmMax) && driftPpmMax >= 0 && driftPpmMax < 1_000_000,
    `The option driftPpmMax must be an integer from 0 to 999999, not ${driftPpmMax}.`,
  );
  check(isCount(offsetUsMax), `The option offsetUsMax must be an integer from 1, not ${offsetUsMax}.`);
  const { clusterKey, isPlainPort = () => false } = options;
  const keys = clusterKey === undefined ? null : keysOf(clusterKey, "The option clusterKey");
  check(typeof isPlainPort === "function", "The option isPlainPort must be a function.");
  const listed = placeOf(name, Object.hasOwn(peers, name) ? peers[name]! : LOOPBACK);
  const own = { address: await ipOf(name, options.address ?? listed.address), portOffset: listed.portOffset };
  const reservations: Reservation[] = [];
  for (const protocol of ["TCP", "UDP"] as const) {
    for (const given of options.ports?.[protocol === "TCP" ? "tcp" : "udp"] ?? []) {
      const { port, address = own.address } = typeof given === "object" ? given : { port: given };
      check(typeof port === "number", `A port must be a number, but ${port} is of type ${typeof port}.`);
      const real = port + own.portOffset;
      check(isCount(port) && isCount(real) && real <= PORT_MAX, `A port must be from 1 to ${PORT_MAX}, not ${real}.`);
      reservations.push({ protocol, port, ip: await ipOf(name, address) });
    }
  }
  const exposed = [own.address, ...reservations.map(({ ip }) => ip)].find((ip) => !isLoopback(ip));
  check(
    exposed === undefined || keys !== null || options.acceptsOpenAccess === true,
    `The host has no cluster key, so anyone who reaches ${exposed} could use its ports. Give every host the option clusterKey. If a firewall keeps others out, set acceptsOpenAccess: true.`,
  );
  const isAlone = options.resolve === undefined && Object.keys(peers).every((peer) => peer === name);
  // The value often comes from an environment variable, and the string "false" must not count as true.
  const isClusterFirst = /^(true|1|yes|on)$/i.test(String(options.isClusterFirst ?? isAlone));
  return { name, format, isClusterFirst, own, reservations, keys };
}
