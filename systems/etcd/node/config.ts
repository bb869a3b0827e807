/** Checks the flags of a member, and fills in the defaults. */
import { bounded, integerOf, readValue } from "../../../runtime/command/values.ts";
import { quoted } from "../../../runtime/command/errors.ts";
import { StartError } from "../../../runtime/real/errors.ts";
import type { LogLevel } from "../../../runtime/real/log.ts";
import { isLoopback } from "../../../runtime/real/names.ts";
import { allowedHostsOf, type HostNames } from "../../kit/node/web-pages.ts";
import { BUMP_MAX, type NamedPeer } from "../open/founding.ts";
import type { MemberOptions } from "../open/member.ts";
import { DISK_TUNING, productionSettings } from "../open/settings.ts";
import { type MemberUrl, parseUrl, URLS_MAX } from "../open/urls.ts";
import type { EtcdServerSettings } from "../server.ts";
import type { Retention } from "./auto-compaction.ts";
import type { EtcdFlags } from "./flags.ts";

/**
 * The TLS certificate and key of the client ports, as PEM text. If `ca` is set, clients need a certificate from that
 * authority.
 */
export type ClientTls = { readonly cert: string; readonly key: string; readonly ca: string | null };

export type EtcdConfig = {
  readonly directory: string;
  readonly member: MemberOptions & { readonly settings: EtcdServerSettings };
  readonly peerAddress: string;
  readonly clientUrls: readonly MemberUrl[];
  readonly metricsUrls: readonly MemberUrl[];
  readonly tls: ClientTls | null;
  readonly hostNames: HostNames;
  /** The log levels that are printed. */
  readonly logLevels: readonly LogLevel[];
  readonly backupFile: string | null;
  readonly retention: Retention | null;
  readonly stallMsMax: number;
};

type Flag = keyof EtcdFlags;

const MIB = 1_048_576;
const UNITS_MS: { readonly [unit: string]: number } = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
/** The levels that each value of `--log-level` prints. Errors are always printed, because an error stops the member. */
const LOG_LEVELS: { readonly [level: string]: readonly LogLevel[] } = {
  ...{ debug: ["info", "warn", "error"], info: ["info", "warn", "error"], warn: ["warn", "error"] },
  ...{ error: ["error"], panic: ["error"], fatal: ["error"] },
};
const ZERO = /^0(ms|s|m|h)?$/;
const DURATION_MS = bounded("a duration from 100ms to 596h, such as 20s or 1h30m", parseGoDuration, {
  min: 100,
  max: 2 ** 31 - 1,
});

/**
 * Builds a member's configuration from its flags. For an invalid flag, throws UsageError, or StartError with the code
 * "options".
 */
export function configOf(flags: EtcdFlags, tls: ClientTls | null = null): EtcdConfig {
  const { name = "default", "initial-cluster-state": state = "new", "restore-from": backupFile = null } = flags;
  if (!/^[^\s,=]{1,255}$/.test(name)) refuse("name", `${quoted(name)} must be one word without "," or "=".`);
  if (state !== "new" && state !== "existing")
    refuse("initial-cluster-state", `expected new or existing, found ${quoted(state)}.`);
  if (state === "existing" && backupFile !== null)
    refuse("restore-from", "it starts a new cluster, not an existing one.");
  const bumpRevision = integerOf("--bump-revision", flags["bump-revision"], 1, BUMP_MAX);
  if (bumpRevision !== undefined && backupFile === null) refuse("bump-revision", "it needs --restore-from.");
  const listened = urlsOf(flags, "listen-client-urls") ?? [`http${tls === null ? "" : "s"}://localhost:2379`];
  const clientURLs = urlsOf(flags, "advertise-client-urls") ?? listened;
  requireReachable("advertise-client-urls", clientURLs);
  const clientUrls = listened.map(parsed);
  const metricsUrls = (urlsOf(flags, "listen-metrics-urls") ?? []).map(parsed);
  if (tls === null && [...clientUrls, ...metricsUrls].some(({ isSecure }) => isSecure))
    throw new StartError("options", "An https URL needs --cert-file and --key-file.");
  if (tls !== null && !clientUrls.some(({ isSecure }) => isSecure))
    refuse("listen-client-urls", "--cert-file is given, but no URL begins with https.");
  const { initialCluster, listen } = peersOf(flags, name);
  const token = flags["initial-cluster-token"] ?? "etcd-cluster";
  const own = { name, peerPort: listen.port, clientURLs, settings: { ...settingsOf(flags), ...progressOf(flags) } };
  const { "log-level": level = "info", "host-whitelist": whitelist } = flags;
  if (!Object.hasOwn(LOG_LEVELS, level))
    refuse("log-level", `expected one of ${Object.keys(LOG_LEVELS).join(", ")}, found ${quoted(level)}.`);
  const hostNames = {
    allowed: allowedHostsOf("--host-whitelist", whitelist === undefined ? [] : [whitelist || "*"]),
    own: [...clientUrls, ...metricsUrls, ...clientURLs.map(parsed)].map(({ host }) => host),
    flag: "--host-whitelist",
  };
  return {
    directory: flags["data-dir"] ?? `${name}.etcd`,
    member: { ...own, initialCluster, isJoining: state === "existing", token, ...(bumpRevision && { bumpRevision }) },
    peerAddress: listen.host,
    clientUrls,
    metricsUrls,
    tls,
    hostNames,
    logLevels: LOG_LEVELS[level]!,
    backupFile,
    retention: retentionOf(flags),
    stallMsMax: readValue("--grpc-keepalive-timeout", flags["grpc-keepalive-timeout"] ?? "20s", DURATION_MS),
  };
}

function peersOf(flags: EtcdFlags, name: string): { initialCluster: readonly NamedPeer[]; listen: MemberUrl } {
  const listened = urlsOf(flags, "listen-peer-urls");
  if (listened !== undefined && listened.length > 1) refuse("listen-peer-urls", "give one URL.");
  const advertised = urlsOf(flags, "initial-advertise-peer-urls");
  const listed = flags["initial-cluster"];
  const alone = { name, peerURLs: advertised ?? listened ?? ["http://localhost:2380"] };
  const initialCluster = listed === undefined ? [alone] : clusterOf(listed);
  const own = initialCluster.find((peer) => peer.name === name)?.peerURLs;
  if (own === undefined) {
    const names = initialCluster.map((peer) => peer.name).join(", ");
    refuse("initial-cluster", `it lists ${names}, but this member is ${quoted(name)}. Set --name to one of them.`);
  }
  if (advertised !== undefined && advertised.toSorted().join() !== own.toSorted().join())
    refuse("initial-advertise-peer-urls", `it is ${advertised.join()}, but --initial-cluster has ${own.join()}.`);
  requireReachable("initial-advertise-peer-urls", own);
  const listen = parsed(listened?.[0] ?? own[0]!); // a list of URLs is never empty
  if (listened === undefined && !isLoopback(listen.host))
    throw new StartError(
      "options",
      `The peer URL ${own[0]} is not on loopback. Set --listen-peer-urls to listen there.`,
    );
  return { initialCluster, listen };
}

/** Parses `--initial-cluster`. A name may appear several times, once for each of its URLs. */
function clusterOf(text: string): readonly NamedPeer[] {
  const urlsByName = new Map<string, string[]>();
  const seen = new Set<string>();
  for (const entry of text.split(",")) {
    const [, name, url] = /^\s*([^\s=]+)=(\S+)\s*$/.exec(entry) ?? [];
    if (name === undefined || url === undefined)
      refuse("initial-cluster", `expected name=URL, found ${quoted(entry)}.`);
    checkUrl("initial-cluster", url);
    requireReachable("initial-cluster", [url]);
    if (seen.has(url)) refuse("initial-cluster", `${url} is listed twice.`);
    seen.add(url);
    const urls = [...(urlsByName.get(name) ?? []), url];
    if (urls.length > URLS_MAX) refuse("initial-cluster", `${name} has more than ${URLS_MAX} URLs.`);
    urlsByName.set(name, urls);
  }
  return [...urlsByName].map(([name, peerURLs]) => ({ name, peerURLs }));
}

function urlsOf(flags: EtcdFlags, flag: Flag): readonly string[] | undefined {
  const urls = flags[flag]?.split(",").map((url) => url.trim());
  for (const url of urls ?? []) checkUrl(flag, url);
  if (urls !== undefined && urls.length > URLS_MAX) refuse(flag, `give at most ${URLS_MAX} URLs.`);
  return urls;
}

function checkUrl(flag: Flag, text: string): void {
  const url = parseUrl(text);
  if (url === null)
    refuse(flag, `expected a URL such as http://127.0.0.1:2380, with a port and no path, found ${quoted(text)}.`);
  if (url.isSecure && /peer|cluster/.test(flag))
    refuse(flag, `${text}: members do not use TLS with each other. Use http, with --cluster-key-file.`);
}

function requireReachable(flag: Flag, urls: readonly string[]): void {
  const wild = urls.find((url) => ["0.0.0.0", "::"].includes(parsed(url).host));
  if (wild !== undefined) refuse(flag, `others cannot connect to ${wild}. Give an address of this machine.`);
}

function parsed(url: string): MemberUrl {
  return parseUrl(url)!; // the URL was validated earlier
}

/**
 * Maximum value of the storage quota. Raft sends snapshots of up to 4 GiB, and a snapshot needs a few extra bytes per
 * entry.
 */
const QUOTA_BYTES_MAX = 3_072 * MIB;

function settingsOf(flags: EtcdFlags): EtcdServerSettings {
  const count = (flag: Flag, otherwise: number, min: number, max: number): number =>
    integerOf(`--${flag}`, flags[flag], min, max) ?? otherwise;
  // As in etcd, the value 0 selects the default.
  const orDefault: typeof count = (flag, otherwise, min, max) =>
    flags[flag] === "0" ? otherwise : count(flag, otherwise, min, max);
  const heartbeatUs = 1_000 * count("heartbeat-interval", DISK_TUNING.heartbeatUs / 1_000, 1, 10_000);
  const electionTimeoutUs = 1_000 * count("election-timeout", DISK_TUNING.electionTimeoutUs / 1_000, 5, 50_000);
  if (electionTimeoutUs < 5 * heartbeatUs)
    refuse("election-timeout", "it must be at least 5 times --heartbeat-interval.");
  return productionSettings({
    isOnDisk: true,
    heartbeatUs,
    electionTimeoutUs,
    snapshotCount: orDefault("snapshot-count", DISK_TUNING.snapshotCount, 1, 1_000_000),
    quotaBytes: orDefault("quota-backend-bytes", DISK_TUNING.quotaBytes, 1_024, QUOTA_BYTES_MAX),
    requestBytesMax: count("max-request-bytes", DISK_TUNING.requestBytesMax, 1_024, 10 * MIB),
    operationsMax: count("max-txn-ops", DISK_TUNING.operationsMax, 1, 10_000),
  });
}

function progressOf(flags: EtcdFlags): { readonly progressEveryUs?: number } {
  const names = ["watch-progress-notify-interval", "experimental-watch-progress-notify-interval"] as const;
  const [ms, otherMs = ms] = names.flatMap((name) => {
    const text = flags[name];
    // As in etcd, zero selects the default.
    return text === undefined || ZERO.test(text) ? [] : [readValue(`--${name}`, text, DURATION_MS)];
  });
  if (ms !== otherMs) refuse(names[0], `--${names[1]} is the same setting, and has another value. Give one of them.`);
  return ms === undefined ? {} : { progressEveryUs: 1_000 * ms };
}

function retentionOf(flags: EtcdFlags): Retention | null {
  const { "auto-compaction-mode": mode, "auto-compaction-retention": kept } = flags;
  const flag = "--auto-compaction-retention";
  if (mode !== undefined && mode !== "periodic" && mode !== "revision")
    refuse("auto-compaction-mode", `expected periodic or revision, found ${quoted(mode)}.`);
  if (kept === undefined || ZERO.test(kept)) return null;
  if (mode === "revision") return { revisions: integerOf(flag, kept, 1, Number.MAX_SAFE_INTEGER) };
  // As in etcd, a bare number counts hours.
  return { durationUs: 1_000 * readValue(flag, /^\d+$/.test(kept) ? `${kept}h` : kept, DURATION_MS) };
}

/** Parses a duration in Go's notation, such as 90s or 1h30m. Returns milliseconds, or null if the text is invalid. */
function parseGoDuration(text: string): number | null {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h)/gy)];
  if (parts.map(([part]) => part).join("") !== text) return null;
  return Math.round(parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNITS_MS[unit!]!, 0));
}

function refuse(flag: Flag, problem: string): never {
  throw new StartError("options", `--${flag}: ${problem}`);
}
