/** The settings that the server obeys, named and written as those of redis-server: `--port 6380 --appendonly yes`. */
import { isIP } from "node:net";

export type Options = {
  port: number;
  /** The IP address to listen on. In a simulation, other hosts also reach a server that is bound to loopback. */
  bind: string;
  /** The password of the user "default". Empty: none. */
  requirepass: string;
  /** Not a setting of Redis: accepts every user name and password. */
  "any-login": "yes" | "no";
  /** Not a setting of Redis: prints each time to live when it is first set, and each key that expires. */
  "log-expiries": "yes" | "no";
  /** Not a setting of Redis: adds a replica and a Sentinel on further ports, so that there can be a failover. */
  replicated: "yes" | "no";
  /** Whether changes are kept in a file, so that a restart finds them. */
  appendonly: "yes" | "no";
  /** When that file is synced: before each answer, once a second, or whenever the operating system likes. */
  appendfsync: "always" | "everysec" | "no";
  /**
   * How much of the end of that file may be cut off at the start where a power loss has left no commands, in bytes. 0: the server refuses to
   * start, as Redis 7 does until somebody runs `redis-check-aof --fix`; Redis 8 has the setting.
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

/** What each setting may be. */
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

/** Undefined where the value, or the name, is none. */
export function parseSetting(name: string, value: string): Partial<Options> | undefined {
  const isKnown = Object.hasOwn(SETTINGS, name) && SETTINGS[name as keyof Options](value);
  return isKnown ? { [name]: typeof DEFAULTS[name as keyof Options] === "number" ? Number(value) : value } : undefined;
}

/** Throws an Error that names what is wrong. */
export function parseOptions(argv: readonly string[]): Options {
  const options = { ...DEFAULTS };
  for (let i = 0; i < argv.length; i += 2) {
    const flag = argv[i]!;
    const value = argv[i + 1];
    const setting = value === undefined ? undefined : parseSetting(flag.replace(/^--/, ""), value);
    if (setting === undefined || !flag.startsWith("--")) {
      const known =
        "--port N, --bind IP, --requirepass PASSWORD, --any-login yes|no, --log-expiries yes|no, --replicated yes|no, --appendonly yes|no, --appendfsync always|everysec|no, --aof-load-corrupt-tail-max-size BYTES, --dir FOLDER";
      // The value of an unknown flag, or one joined to its flag, may be a password.
      const shown = Object.hasOwn(SETTINGS, flag.slice(2)) ? `${flag} ${value ?? ""}` : flag.replace(/[= ].*/s, "");
      throw new Error(`${shown}: there is no such setting, or no such value of it. Known: ${known}.`);
    }
    Object.assign(options, setting);
  }
  return options;
}
