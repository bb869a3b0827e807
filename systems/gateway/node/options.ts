/** The options of a gateway, their defaults and their ranges. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { StartError } from "../../../runtime/real/errors.ts";
import { type LogRecord, logLine } from "../../../runtime/real/log.ts";
import type { Address } from "../../../sim/host.ts";
import { refuseOpenAccess } from "../../kit/node/open-access.ts";
import { allowedHostsOf } from "../../kit/node/web-pages.ts";

export type GatewayOptions = {
  /** The client URLs of etcd's members, over `http:`. Default: `["http://127.0.0.1:2379"]`. */
  readonly etcd?: readonly string[];
  /**
   * The prefix of the gateway's keys in etcd. Instances with the same prefix share a configuration. Default:
   * "/gateway/".
   */
  readonly prefix?: string;
  /** The address of the events API. Port 0 takes a free port. Default: 127.0.0.1:4000. */
  readonly events?: Address;
  /** The address of the configuration API. Default: 127.0.0.1:4001. */
  readonly config?: Address;
  /**
   * A certificate and key as PEM text, to serve both APIs over HTTPS. If `ca` is set, clients need a certificate from
   * that authority.
   */
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca: string | null } | null;
  /** If true, the APIs may listen beyond loopback without client certificates. Default: false. */
  readonly acceptsOpenAccess?: boolean;
  /** Additional host names that clients may send in `Host`, or "*" for any. On loopback, other names are refused. */
  readonly allowedHosts?: readonly string[];
  /**
   * The gateway stops calling functions if etcd has not confirmed its cached configuration for this long. Default:
   * 10,000.
   */
  readonly maxStaleMs?: number;
  /** Timeout of one request to etcd. After a failure, the next request goes to another member. Default: 2,000. */
  readonly etcdTimeoutMs?: number;
  /** Timeout of one call to a function, up to the end of its response. Default: 10,000. */
  readonly functionTimeoutMs?: number;
  /** How long `close` waits for unfinished deliveries. Default: 8,000. */
  readonly drainTimeoutMs?: number;
  /** Maximum number of asynchronous deliveries that are queued or running. Default: 10,000. */
  readonly backlog?: number;
  /** Maximum number of asynchronous deliveries that run at once. Default: 64. */
  readonly concurrency?: number;
  /** Maximum size of an event's body, and of a function's response. Default: 1 MiB. */
  readonly maxBodyBytes?: number;
  /** Receives each log record. By default, records are written to stderr as JSON lines. */
  readonly log?: (record: LogRecord) => void;
};

export type Settings = Required<GatewayOptions>;

/** Writes one log record. */
export type Log = (level: LogRecord["level"], message: string, details: NonNullable<LogRecord["details"]>) => void;

const APIS = ["events", "config"] as const;
const HOUR_MS = 3_600_000;

const DEFAULTS: Settings = {
  etcd: ["http://127.0.0.1:2379"],
  prefix: "/gateway/",
  events: { host: "127.0.0.1", port: 4000 },
  config: { host: "127.0.0.1", port: 4001 },
  tls: null,
  acceptsOpenAccess: false,
  allowedHosts: [],
  maxStaleMs: 10_000,
  etcdTimeoutMs: 2_000,
  functionTimeoutMs: 10_000,
  // The drain must end within the 10 s after which Docker kills a container.
  drainTimeoutMs: 8_000,
  backlog: 10_000,
  concurrency: 64,
  maxBodyBytes: 1 << 20,
  log: (record) => void process.stderr.write(logLine(record)),
};

const RANGES = {
  maxStaleMs: [100, 24 * HOUR_MS],
  etcdTimeoutMs: [10, HOUR_MS],
  functionTimeoutMs: [1, HOUR_MS],
  drainTimeoutMs: [0, HOUR_MS],
  backlog: [1, 1_000_000],
  concurrency: [1, 10_000],
  maxBodyBytes: [1, 1 << 24],
} as const;

/**
 * Validates the options and fills in the defaults. Throws StartError for an invalid option. `nameOf` returns the
 * option's name for that message, such as its flag.
 */
export function settingsOf(options: GatewayOptions, nameOf: (option: string) => string = String): Settings {
  const refuse = (option: string, expected: string, found: unknown): never => {
    throw new StartError("options", `${nameOf(option)}: expected ${expected}, found ${JSON.stringify(found)}.`);
  };
  const errorOf = (message: string): Error => new StartError("options", message);
  refuseUnknown("The gateway", options, { defaults: DEFAULTS }, errorOf);
  refuseUnknown("options.tls", options.tls ?? undefined, { names: "cert key ca" }, errorOf);
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  const settings: Settings = { ...DEFAULTS, ...Object.fromEntries(given) };
  for (const [option, [least, most]] of Object.entries(RANGES)) {
    const value = settings[option as keyof typeof RANGES];
    if (!Number.isInteger(value) || value < least || value > most)
      refuse(option, `from ${least} to ${most}${option.endsWith("Ms") ? " milliseconds" : ""}`, value);
  }
  const { etcd, prefix } = settings;
  if (!Array.isArray(etcd) || etcd.length === 0) refuse("etcd", "a list of URLs", etcd);
  for (const url of etcd)
    if (!/^http:\/\/[^/@?#]+:\d+$/.test(url) || !URL.canParse(url)) refuse("etcd", "http://host:port", url);
  if (!/^[!-~]{0,127}\/$/.test(prefix)) refuse("prefix", 'up to 128 ASCII characters that end in "/"', prefix);
  for (const option of APIS) {
    const { host, port } = settings[option] ?? {};
    // Require a host, because without one Node would listen on every address.
    if (typeof host !== "string" || host === "" || !Number.isInteger(port) || port < 0 || port > 65_535)
      refuse(option, "a host and a port", settings[option]);
    refuseUnknown(`options.${option}`, settings[option], { names: "host port" }, errorOf);
  }
  const isProtected = Boolean(settings.tls?.ca);
  const listeners = APIS.map((api) => ({
    setting: nameOf(api),
    host: settings[api].host,
    isProtected,
    protection: `client certificates (${nameOf("tls.ca")})`,
  }));
  refuseOpenAccess(listeners, settings.acceptsOpenAccess, nameOf("acceptsOpenAccess"));
  const { allowedHosts } = settings;
  if (!Array.isArray(allowedHosts) || allowedHosts.some((name) => typeof name !== "string"))
    refuse("allowedHosts", "a list of names", allowedHosts);
  return { ...settings, allowedHosts: allowedHostsOf(nameOf("allowedHosts"), allowedHosts) };
}
