/**
 * The settings of the Redis emulator. Their names and syntax are those of redis-server: `--port 6380 --appendonly yes`.
 */
import { isIP } from "node:net";

export type Options = {
  port: number;
  /** The IP address to listen on. In a simulation, other hosts also reach a server that is bound to loopback. */
  bind: string;
  /** The password of the user "default". If it is empty, no password is required. */
  requirepass: string;
  /** Whether to accept every user name and password. Real Redis has no such setting. */
  "any-login": "yes" | "no";
  /**
   * Whether to log each distinct time to live when it is first used, and each key that expires. Real Redis has no such
   * setting.
   */
  "log-expiries": "yes" | "no";
  /**
   * Whether to run a replica and a Sentinel on additional ports, which allows failovers. Real Redis has no such
   * setting.
   */
  replicated: "yes" | "no";
  /** Whether to log changes to the append-only file, so that they survive a restart. */
  appendonly: "yes" | "no";
  /**
   * When the append-only file is synced: before each reply, once a second, or whenever the operating system chooses.
   */
  appendfsync: "always" | "everysec" | "no";
  /**
   * Maximum size in bytes of a corrupt tail of the append-only file, as a power loss can leave, that is truncated at
   * startup. With 0 the server refuses to start, as Redis 7 does until `redis-check-aof --fix` is run. The setting
   * exists in Redis 8.
   */
  "aof-load-corrupt-tail-max-size": number;
  /** The folder that holds `appendonlydir`. */
  dir: string;
};

const DEFAULTS: Options = {
  port: 6379,
  bind: "127.0.0.1",
  requirepass: "",
  "any-login": "no",
  "log-expiries": "no",
  replicated: "no",
  appendonly: "no",
  appendfsync: "everysec",
  "aof-load-corrupt-tail-max-size": 0,
  dir: ".",
};

/** For each setting, a predicate that accepts its valid values. */
const SETTINGS: { readonly [name in keyof Options]: (value: string) => boolean } = {
  port: (value) => /^\d+$/.test(value) && Number(value) <= 65_535,
  bind: (value) => isIP(value) !== 0,
  requirepass: () => true,
  "any-login": (value) => ["yes", "no"].includes(value),
  "log-expiries": (value) => ["yes", "no"].includes(value),
  replicated: (value) => ["yes", "no"].includes(value),
  appendonly: (value) => ["yes", "no"].includes(value),
  appendfsync: (value) => ["always", "everysec", "no"].includes(value),
  "aof-load-corrupt-tail-max-size": (value) => /^\d+$/.test(value),
  dir: (value) => value !== "",
};

/** Parses one setting. Returns undefined if its name is unknown or its value is invalid. */
export function parseSetting(name: string, value: string): Partial<Options> | undefined {
  const isKnown = Object.hasOwn(SETTINGS, name) && SETTINGS[name as keyof Options](value);
  return isKnown ? { [name]: typeof DEFAULTS[name as keyof Options] === "number" ? Number(value) : value } : undefined;
}

/** Parses the server's command-line flags. Throws an Error that names the first invalid flag. */
export function parseOptions(argv: readonly string[]): Options {
  const options = { ...DEFAULTS };
  for (let i = 0; i < argv.length; i += 2) {
    const flag = argv[i]!;
    const value = argv[i + 1];
    const setting = value === undefined ? undefined : parseSetting(flag.replace(/^--/, ""), value);
    if (setting === undefined || !flag.startsWith("--")) {
      const known =
        "--port N, --bind IP, --requirepass PASSWORD, --any-login yes|no, --log-expiries yes|no, --replicated yes|no, --appendonly yes|no, --appendfsync always|everysec|no, --aof-load-corrupt-tail-max-size BYTES, --dir FOLDER";
      // Do not print the value of an unknown flag, or a value joined to its flag, because it may be a password.
      const shown = Object.hasOwn(SETTINGS, flag.slice(2)) ? `${flag} ${value ?? ""}` : flag.replace(/[= ].*/s, "");
      throw new Error(`${shown}: there is no such setting, or no such value of it. Known: ${known}.`);
    }
    Object.assign(options, setting);
  }
  return options;
}
