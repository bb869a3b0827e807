/**
 * Tracks the settings of one connection: its startup parameters and those changed with SET. They are applied only while
 * the connection holds the shared backend. Postgres does not list custom settings such as `app.tenant`, so the names
 * are taken from the SQL text, and the values from the backend.
 */
import type { Backend } from "./backend.ts";
import { PostgresError, stringsOf } from "./protocol.ts";
import { reports } from "./reports.ts";
import { statementPattern } from "./sql-text.ts";

export type SettingValues = ReadonlyMap<string, string>;

const SET = statementPattern(/set\s+(?:session\s+)?(time\s+zone|[\w$."]+)/);
const SET_CONFIG = /\bset_config\s*\(\s*'([\w$.]+)'/gi;
/** The words after SET that are not the name of a setting, with the settings that they change. */
const KEYWORDS: ReadonlyMap<string, readonly string[]> = new Map([
  ...["local", "constraints", "transaction"].map((word) => [word, []] as const),
  ...["isolation", "read_only", "deferrable"].map((mode) => [`transaction_${mode}`, []] as const),
  ["characteristics", ["isolation", "read_only", "deferrable"].map((mode) => `default_transaction_${mode}`)],
  ["time zone", ["timezone"]],
  ["schema", ["search_path"]],
  ["names", ["client_encoding"]],
  ["xml", ["xmloption"]],
  ["authorization", ["session_authorization"]],
] as (readonly [string, readonly string[]])[]);
/**
 * The settings that change the session's user. They reduce privileges, so they are applied last, and are read and reset
 * first.
 */
const IDENTITY = ["session_authorization", "role"];
/** The timeouts whose expiry would terminate the shared backend. They are recorded, but never applied to it. */
const FATAL_TIMEOUTS = ["idle_in_transaction_session_timeout", "idle_session_timeout", "transaction_timeout"];
const UNIT_MS: { readonly [unit: string]: number } = { us: 0.001, s: 1_000, min: 60_000, h: 3_600_000, d: 86_400_000 };
/** The timeouts that never expire on this server. */
const UNENFORCED_TIMEOUTS = ["statement_timeout", "idle_session_timeout", "transaction_timeout"];

export class Settings {
  readonly #backend: Backend;
  readonly #defaults: SettingValues;
  readonly #startup: SettingValues;
  readonly #values: Map<string, string>;
  /** The names of the settings that the connection's SQL has mentioned since the last `save`. */
  readonly #named: Set<string> = new Set();

  constructor(backend: Backend, defaults: SettingValues, startup: SettingValues) {
    this.#backend = backend;
    this.#defaults = defaults;
    this.#startup = startup;
    this.#values = new Map(startup);
  }

  note(sql: string): void {
    for (const name of settingNamesIn(sql)) this.#named.add(name);
  }

  /** Returns the value of a timeout setting, or Infinity if it is disabled. */
  timeoutMs(name: string): number {
    const [, count, unit = ""] = /^([\d.]+)\s*(\w*)$/.exec(this.#values.get(name) ?? "") ?? [];
    return Number(count) * (UNIT_MS[unit] ?? 1) || Infinity;
  }

  /** Applies the connection's settings to the backend. Throws PostgresError if Postgres rejects a name or a value. */
  async apply(): Promise<void> {
    for (const name of UNENFORCED_TIMEOUTS)
      if (this.timeoutMs(name) < Infinity) reports.leaveOut(`${name}, which PGlite ignores (engine: "installed")`);
    for (const name of this.#appliedNames().sort((a, b) => IDENTITY.indexOf(a) - IDENTITY.indexOf(b)))
      await this.#backend.query(`SELECT ${setConfig(name, this.#values.get(name))}`);
  }

  /** Records the connection's current settings, and resets the backend to its defaults. */
  async save(): Promise<void> {
    const names = new Set([...this.#appliedNames(), ...this.#named]);
    // Handle the role first, because resetting the session's user also resets the role.
    const identity = IDENTITY.filter((name) => names.delete(name)).reverse();
    for (const name of [...identity, ...names]) {
      // A setting that is back at its default, as after RESET, reverts to its startup parameter.
      const kept = (await this.#reset(name)) ?? this.#startup.get(name);
      if (kept === undefined) this.#values.delete(name);
      else this.#values.set(name, kept);
    }
    this.#named.clear();
  }

  #appliedNames(): string[] {
    return [...this.#values.keys()].filter((name) => !FATAL_TIMEOUTS.includes(name));
  }

  /**
   * Resets a setting, and returns its previous value. Returns undefined if it had its default value, cannot be set, or
   * does not exist.
   */
  async #reset(name: string): Promise<string | undefined> {
    const before = await readSetting(this.#backend, name);
    if (before === undefined) return undefined;
    // Reset the session's user explicitly to "postgres", because PGlite has no reset value for it.
    const fallback = name === "session_authorization" ? "postgres" : undefined;
    try {
      await this.#backend.query(`SELECT ${setConfig(name, this.#defaults.get(name) ?? fallback)}`);
    } catch (error) {
      if (error instanceof PostgresError) return undefined;
      throw error;
    }
    const isDefault = before === (await readSetting(this.#backend, name)) || (before === "" && fallback !== undefined);
    return isDefault && !(this.#named.has(name) && this.#startup.has(name)) ? undefined : before;
  }
}

/** Returns the backend's current values of the settings that `sql` sets. */
export async function settingsAfter(backend: Backend, sql: string): Promise<SettingValues> {
  const values = new Map<string, string>();
  for (const name of settingNamesIn(sql)) {
    const value = await readSetting(backend, name);
    if (value !== undefined) values.set(name, value);
  }
  return values;
}

/** Returns the settings in a startup message. Throws PostgresError for options that this server does not support. */
export function startupSettings(message: Buffer): SettingValues {
  const strings = stringsOf(message, Infinity, 8);
  const given = new Map<string, string>();
  for (let i = 0; i + 1 < strings.length; i += 2) given.set(strings[i]!.toLowerCase(), strings[i + 1]!);
  if (!/^(?:false|off|no|0)$/i.test(given.get("replication") ?? "off"))
    throw new PostgresError("0A000", "this server does not support replication connections");
  const values = new Map([...optionsOf(given.get("options") ?? ""), ...given]);
  for (const name of values.keys())
    if (/^(?:user|database|options|replication|_pq_\..*)$/.test(name)) values.delete(name);
  // Skip the default encoding, which most clients send, to save a query in every transaction.
  if (/^'?utf-?8'?$/i.test(values.get("client_encoding") ?? "")) values.delete("client_encoding");
  return values;
}

/**
 * Parses the startup parameter `options`, in the forms `-c name=value`, `-cname=value` and `--name=value`. A backslash
 * escapes a space.
 */
function optionsOf(options: string): [string, string][] {
  const words = (options.match(/(?:\\.|[^\s\\])+/gs) ?? []).map((word) => word.replace(/\\(.)/gs, "$1"));
  const values: [string, string][] = [];
  for (let i = 0; i < words.length; i++) {
    const word = words[i] === "-c" ? `-c${words[++i] ?? ""}` : words[i]!;
    const [, name, value] = /^-[c-]([^=]+)=(.*)$/s.exec(word) ?? [];
    if (name === undefined)
      throw new PostgresError("42601", `this server supports only -c name=value in options: ${word}`);
    values.push([name.toLowerCase().replaceAll("-", "_"), value!]);
  }
  return values;
}

/**
 * Returns the names of the settings that `sql` may change. False matches are harmless, because a name that is not a
 * setting has no value.
 */
function settingNamesIn(sql: string): string[] {
  return [...sql.matchAll(SET), ...sql.matchAll(SET_CONFIG)].flatMap(([, word]) => {
    const name = word!.toLowerCase().replaceAll('"', "").replace(/\s+/, " ");
    return KEYWORDS.get(name) ?? [name];
  });
}

async function readSetting(backend: Backend, name: string): Promise<string | undefined> {
  const [hex] = await backend.query(
    `SELECT encode(convert_to(v, 'UTF8'), 'hex') FROM current_setting(${text(name)}, true) AS v WHERE v IS NOT NULL`,
  );
  return hex === undefined ? undefined : Buffer.from(hex, "hex").toString();
}

/** Returns a SQL call that sets a setting, or resets it if `value` is undefined. */
function setConfig(name: string, value: string | undefined): string {
  return `set_config(${text(name)}, ${value === undefined ? "NULL" : text(value)}, false)`;
}

/** Returns a SQL expression for a string that is valid under every client encoding and quoting rule. */
function text(value: string): string {
  return `convert_from(decode('${Buffer.from(value).toString("hex")}', 'hex'), 'UTF8')`;
}
