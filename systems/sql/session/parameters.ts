/** The run-time parameters that SET and SHOW support, and the values that each accepts. */
import { bytesOfText } from "../../kit/byte-string.ts";
import { LimitError, SqlError, UnsupportedError } from "../errors.ts";
import { readZone } from "../types/zones.ts";

export type Parameter = {
  /** The parameter's canonical name, as SHOW prints it. */
  readonly name: string;
  readonly initial: string;
  /** True if the server sends the client a ParameterStatus message whenever this parameter changes. */
  readonly isReported?: boolean;
  /** Validates a new value, and returns it in the form that SHOW prints. Absent if the parameter cannot be changed. */
  readonly read?: (text: string, name: string) => string;
};

type Read = NonNullable<Parameter["read"]>;

const UNITS_MS: { readonly [unit: string]: number } = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1_000, ms: 1 };
const MS_MAX = 0x7fff_ffff;
const CUSTOM_LENGTH_MAX = 65_536;
export const MESSAGE_LEVELS: readonly string[] = [
  ...["debug5", "debug4", "debug3", "debug2", "debug1"],
  ...["log", "info", "notice", "warning", "error"],
];

function invalid(text: string, name: string): never {
  throw new SqlError("22023", `invalid value for parameter "${name}": "${text}"`);
}

const oneOf =
  (values: readonly string[]): Read =>
  (text, name) =>
    values.find((value) => value === text.toLowerCase()) ?? invalid(text, name);

/**
 * Returns a validator that accepts only values matching `pattern`, and reports others as unsupported, because Postgres
 * may accept them. An accepted value is normalised to `shown`, if that is given.
 */
const only =
  (pattern: RegExp, shown?: string): Read =>
  (text, name) => {
    if (!pattern.test(text)) throw new UnsupportedError(`${name} = ${text}`);
    return shown ?? text;
  };

const TRUE = /^(on|t(r|ru|rue)?|y(es?)?|1)$/i;
const FALSE = /^(off?|f(a|al|als|alse)?|no?|0)$/i;

const readBoolean: Read = (text, name) => {
  if (TRUE.test(text) || FALSE.test(text)) return TRUE.test(text) ? "on" : "off";
  throw new SqlError("22023", `parameter "${name}" requires a Boolean value`);
};

/**
 * Parses a duration such as "5s" into milliseconds, which are also the default unit. Returns NaN if the text is
 * malformed.
 */
export function millisecondsOf(text: string): number {
  const [, number, unit = "ms"] =
    /^\s*([-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?)\s*(us|ms|s|min|h|d)?\s*$/.exec(text) ?? [];
  return Math.round(Number(number) * (UNITS_MS[unit] ?? 0.001));
}

const duration =
  (min: number): Read =>
  (text, name) => {
    const ms = millisecondsOf(text);
    if (Number.isNaN(ms) || Math.abs(ms) > MS_MAX) invalid(text, name);
    if (ms < min)
      throw new SqlError("22023", `${ms} ms is outside the valid range for parameter "${name}" (${min} .. ${MS_MAX})`);
    const [unit, size] = Object.entries(UNITS_MS).find(([, each]) => ms % each === 0)!;
    return ms === 0 ? "0" : `${ms / size}${unit}`;
  };

const readIsolation = oneOf(["read uncommitted", "read committed", "repeatable read", "serializable"]);
/**
 * Accepts the client encodings UTF8 and SQL_ASCII. SQL_ASCII is possible because it means that text is not converted.
 */
const readEncoding: Read = (text, name) =>
  /^sql_?ascii$/i.test(text) ? "SQL_ASCII" : only(/^'?(utf[-_]?8|unicode)'?$/i, "UTF8")(text, name);
const readDateStyle = only(/^(iso|mdy|us|iso, *(mdy|us)|(mdy|us), *iso)$/i, "ISO, MDY");

const fixed = (name: string, initial: string, isReported = false): Parameter => ({ name, initial, isReported });
const plain = (name: string, initial: string, read: Read): Parameter => ({ name, initial, read });
const reported = (name: string, initial: string, read: Read): Parameter => ({ name, initial, read, isReported: true });

export const PARAMETERS: readonly Parameter[] = [
  reported("application_name", "", (text) =>
    bytesOfText(text)
      .slice(0, 63)
      .replace(/[^ -~]/g, "?"),
  ),
  reported("client_encoding", "UTF8", readEncoding),
  reported("DateStyle", "ISO, MDY", readDateStyle),
  reported("IntervalStyle", "postgres", only(/^postgres$/i, "postgres")),
  reported("TimeZone", "UTC", readZone),
  reported("standard_conforming_strings", "on", only(TRUE, "on")),
  reported("default_transaction_read_only", "off", readBoolean),
  plain("default_transaction_isolation", "read committed", readIsolation),
  plain("transaction_read_only", "off", readBoolean),
  plain("transaction_isolation", "read committed", readIsolation),
  plain("transaction_deferrable", "off", only(FALSE, "off")),
  plain("default_transaction_deferrable", "off", only(FALSE, "off")),
  plain("statement_timeout", "0", duration(0)),
  plain("lock_timeout", "0", duration(0)),
  plain("idle_in_transaction_session_timeout", "0", duration(0)),
  plain("deadlock_timeout", "1s", duration(1)),
  plain("client_min_messages", "notice", oneOf(MESSAGE_LEVELS)),
  plain("search_path", '"$user", public', only(/^(("\$user", *)?(public|"public")|""|)$/)),
  // These parameters have no effect, and are accepted because pg_dump and its scripts set them. This database has no
  // row policies, user functions, XML values or synchronised scans.
  ...["row_security", "check_function_bodies", "synchronize_seqscans"].map((name) => plain(name, "on", readBoolean)),
  plain("xmloption", "content", oneOf(["content", "document"])),
  plain("default_tablespace", "", only(/^(pg_default)?$/)),
  plain("default_table_access_method", "heap", only(/^heap$/)),
  plain("synchronous_commit", "on", only(TRUE, "on")),
  plain("bytea_output", "hex", only(/^hex$/i, "hex")),
  // The accepted values 1 to 3 all print a float in the shortest form that reads back exactly.
  plain("extra_float_digits", "1", only(/^[1-3]$/)),
  fixed("server_version", "15.0", true),
  fixed("server_encoding", "UTF8", true),
  fixed("integer_datetimes", "on", true),
  fixed("in_hot_standby", "off", true),
  fixed("is_superuser", "on", true),
  reported("session_authorization", "", () => {
    throw new UnsupportedError("SET SESSION AUTHORIZATION");
  }),
  fixed("server_version_num", "150000"),
  fixed("max_identifier_length", "63"),
  fixed("max_connections", ""),
  fixed("lc_collate", "C"),
  fixed("lc_ctype", "C"),
];

const BY_NAME: ReadonlyMap<string, Parameter> = new Map(PARAMETERS.map((each) => [each.name.toLowerCase(), each]));

/**
 * Returns the definition of a run-time parameter, and throws if it is unsupported. A name with a dot is a custom
 * parameter of the application, and accepts any text.
 */
export function parameterOf(name: string): Parameter {
  const known = BY_NAME.get(name.toLowerCase());
  if (known !== undefined) return known;
  if (!name.includes(".")) throw new UnsupportedError(`the setting ${name}`);
  return plain(name.toLowerCase(), "", (text) => {
    if (name.length + text.length <= CUSTOM_LENGTH_MAX) return text;
    throw new LimitError(`a setting can have at most ${CUSTOM_LENGTH_MAX} characters`);
  });
}
