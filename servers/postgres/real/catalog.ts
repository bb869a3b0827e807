/**
 * The SQL that replaces Postgres's sources of time and randomness in every database. The replacement functions read the
 * file TURN_FILE, which Seedbed writes before each turn, that is, each time it lets a backend run.
 */

export const TURN_FILE = "seedbed.turn";
/** The file to which Seedbed writes a turn's id (`Turn.name`) to end the `pg_sleep` that began in that turn. */
export const WAKE_FILE = "seedbed.wake";
/**
 * The database of Seedbed's own connection. It is separate so that programs can rename, copy or drop any other
 * database.
 */
export const OWN_DATABASE = "seedbed_own";
/** The `application_name` with which episodes read and restore the data. */
export const STORE_CLIENT = "seedbed-store";
/** The COMMENT that marks a database which Seedbed created because a login named it. */
export const CREATED_AT_LOGIN = "created by Seedbed at a login";

/**
 * The simulated values that a backend reads during one turn (one period in which it runs). Times are in microseconds
 * since 1970.
 */
export type Turn = {
  readonly transactionUs: number;
  readonly statementUs: number;
  readonly nowUs: number;
  readonly bootUs: number;
  readonly pid: number;
  /** A random id, drawn from the run's seed, that differs each time a backend is allowed to run. */
  readonly name: number;
};

const FIELDS = ["transactionUs", "statementUs", "nowUs", "bootUs", "pid", "name"] as const;
const WIDTH = 17;

export function turnText(turn: Turn): string {
  return FIELDS.map((field) => padded(turn[field])).join("");
}

export function padded(value: number): string {
  return String(value).padStart(WIDTH);
}

const read = (field: keyof Turn): string =>
  `pg_catalog.seedbed_read('${TURN_FILE}', ${FIELDS.indexOf(field) * WIDTH}, ${WIDTH})`;
const time = (field: keyof Turn): string => `timestamptz 'epoch' + ${read(field)}::int8 * interval '1 microsecond'`;
const NOW = time("transactionUs");

/**
 * The SQL keywords for the current time, with their result types. Statements are rewritten to call functions of the
 * same names instead.
 */
export const TIME_KEYWORDS: { readonly [keyword: string]: string } = {
  current_timestamp: "timestamptz",
  localtimestamp: "timestamp",
  current_time: "timetz",
  localtime: "time",
  current_date: "date",
};

/** Returns the SQL that defines a function as a single SELECT, which the planner can inline. */
const define = (signature: string, type: string, volatility: "STABLE" | "VOLATILE", value: string): string =>
  `CREATE FUNCTION pg_catalog.${signature} RETURNS ${type} LANGUAGE sql ${volatility} AS $$SELECT ${value}$$;`;
/**
 * Returns the SQL that renames a built-in function. It cannot be replaced in place, because Postgres calls built-in
 * functions by their ids.
 */
const hide = (signature: string): string =>
  `ALTER FUNCTION pg_catalog.${signature} RENAME TO seedbed_real_${signature.split("(")[0]};`;
const replace: typeof define = (signature, ...rest) => hide(signature) + define(signature, ...rest);
const procedural = (signature: string, type: string, body: string): string =>
  `CREATE FUNCTION pg_catalog.${signature} RETURNS ${type} LANGUAGE plpgsql STRICT AS $$${body}$$;`;

const uuid = (version: number): string =>
  `overlay(overlay(pg_catalog.seedbed_hex() PLACING '${version}' FROM 13) PLACING '8' FROM 17)::uuid`;
const rounded = (type: string): string => `pg_catalog."${type}"((${NOW})::${type}, $1)`;

/**
 * The body of an event trigger that replaces the functions of extensions which read the operating system's random
 * source or clock.
 */
const EXTENSIONS = `
DECLARE
  crypto text := (SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'pgcrypto');
  ossp text := (SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'uuid-ossp');
  stamping text := (SELECT extnamespace::regnamespace FROM pg_extension WHERE extname = 'moddatetime');
  replacing text := 'CREATE OR REPLACE FUNCTION %s.%s RETURNS %s LANGUAGE sql STRICT AS %L';
BEGIN
  IF crypto IS NOT NULL THEN
    CREATE OR REPLACE FUNCTION pg_catalog.seedbed_real_salt(text) RETURNS text LANGUAGE c STRICT AS 'pgcrypto', 'pg_gen_salt';
    CREATE OR REPLACE FUNCTION pg_catalog.seedbed_real_salt(text, int) RETURNS text LANGUAGE c STRICT AS 'pgcrypto', 'pg_gen_salt_rounds';
    EXECUTE format(replacing, crypto, 'gen_salt(text)', 'text', 'SELECT seedbed_salt(seedbed_real_salt($1))');
    EXECUTE format(replacing, crypto, 'gen_salt(text, int)', 'text', 'SELECT seedbed_salt(seedbed_real_salt($1, $2))');
    EXECUTE format(replacing, crypto, 'gen_random_bytes(int)', 'bytea', 'SELECT seedbed_bytes($1)');
    EXECUTE format(replacing, crypto, 'gen_random_uuid()', 'uuid', 'SELECT pg_catalog.gen_random_uuid()');
  END IF;
  IF stamping IS NOT NULL THEN
    EXECUTE format('CREATE OR REPLACE FUNCTION %s.moddatetime() RETURNS trigger LANGUAGE plpgsql AS %L', stamping,
      'BEGIN RETURN jsonb_populate_record(NEW, jsonb_build_object(TG_ARGV[0], now())); END');
  END IF;
  IF ossp IS NOT NULL THEN
    EXECUTE format(replacing, ossp, 'uuid_generate_v4()', 'uuid', 'SELECT pg_catalog.gen_random_uuid()');
    EXECUTE format(replacing, ossp, 'uuid_generate_v1()', 'uuid', 'SELECT seedbed_uuid1()');
    EXECUTE format(replacing, ossp, 'uuid_generate_v1mc()', 'uuid', 'SELECT seedbed_uuid1()');
  END IF;
END`;

/**
 * The body of the replacement for `pg_sleep`. It logs the duration and then polls WAKE_FILE, so that Seedbed can end
 * the sleep in virtual time.
 */
const SLEEP = `
DECLARE turn text := ${read("name")};
BEGIN
  IF $1 <= 0 THEN RETURN; END IF;
  RAISE LOG 'seedbed sleep %', $1;
  WHILE pg_catalog.seedbed_read('${WAKE_FILE}', 0, ${WIDTH}) <> turn LOOP PERFORM pg_catalog.seedbed_real_pg_sleep(0.001); END LOOP;
END`;

/**
 * The body of a function that returns a version 1 UUID: the simulated time in units of 100 ns since 1582, followed by
 * random digits.
 */
const UUID_1 = `
DECLARE ticks text := lpad(to_hex(${read("nowUs")}::int8 * 10 + 122192928000000000), 15, '0');
BEGIN
  RETURN substr(ticks, 8) || substr(ticks, 4, 4) || '1' || left(ticks, 3) || '8' || left(seedbed_hex(), 15);
END`;

/**
 * The body of a function that returns a version 7 UUID. A counter follows the timestamp, so that the UUIDs of one
 * session are ascending.
 */
const UUID_7 = `
DECLARE
  us int8 := extract(epoch FROM clock_timestamp() + shift) * 1000000;
  count int := coalesce(nullif(current_setting('seedbed.uuids', true), ''), '0')::int + 1;
BEGIN
  PERFORM set_config('seedbed.uuids', count::text, false);
  RETURN lpad(to_hex(us / 1000), 12, '0') || '7' || lpad(to_hex(us % 1000 * 4), 3, '0') || '8'
    || lpad(to_hex(count), 6, '0') || left(seedbed_hex(), 9);
END`;

export function catalogSql(major: number): string {
  const signalling = (name: string, parameters: string, given: string): string =>
    hide(`pg_${name}_backend(${parameters})`) +
    procedural(`pg_${name}_backend(${given})`, "bool", `BEGIN RAISE LOG 'seedbed ${name} %', pid; RETURN true; END`);
  return [
    "CREATE FUNCTION pg_catalog.seedbed_read(text, int8, int8) RETURNS text LANGUAGE internal STABLE STRICT AS 'pg_read_file_off_len';",
    replace("now()", "timestamptz", "STABLE", NOW),
    replace("transaction_timestamp()", "timestamptz", "STABLE", NOW),
    replace("statement_timestamp()", "timestamptz", "STABLE", time("statementUs")),
    replace("clock_timestamp()", "timestamptz", "VOLATILE", time("nowUs")),
    replace("pg_postmaster_start_time()", "timestamptz", "STABLE", time("bootUs")),
    replace("timeofday()", "text", "VOLATILE", `to_char(${time("nowUs")}, 'Dy Mon DD HH24:MI:SS.US YYYY TZ')`),
    replace("pg_backend_pid()", "int", "STABLE", `${read("pid")}::int`),
    ...["timestamp", "timestamptz"].map((type) =>
      replace(`age(${type})`, "interval", "STABLE", `pg_catalog.age((${NOW})::date::${type}, $1)`),
    ),
    ...Object.entries(TIME_KEYWORDS).flatMap(([keyword, type]) => [
      define(`"${keyword}"()`, type, "STABLE", `(${NOW})::${type}`),
      ...(type === "date" ? [] : [define(`"${keyword}"(int)`, type, "STABLE", rounded(type))]),
    ]),
    hide("pg_sleep(float8)") + procedural("pg_sleep(float8)", "void", SLEEP),
    replace("pg_sleep_for(interval)", "void", "VOLATILE", "pg_sleep(extract(epoch FROM $1))"),
    replace("pg_sleep_until(timestamptz)", "void", "VOLATILE", "pg_sleep_for($1 - clock_timestamp())"),
    signalling("cancel", "int", "pid int"),
    signalling("terminate", "int, int8", "pid int, timeout int8 DEFAULT 0"),
    // Mix in the turn's random id, so that a program's own setseed() cannot make UUIDs repeat.
    define("seedbed_hex()", "text", "VOLATILE", `md5(${read("name")} || float8send(random())::text)`),
    replace("gen_random_uuid()", "uuid", "VOLATILE", uuid(4)),
    procedural("seedbed_uuid1()", "uuid", UUID_1),
    ...(major < 18
      ? []
      : [
          replace("uuidv4()", "uuid", "VOLATILE", uuid(4)),
          hide("uuidv7(interval)") + procedural("uuidv7(shift interval)", "uuid", UUID_7),
          replace("uuidv7()", "uuid", "VOLATILE", "pg_catalog.uuidv7(interval '0')"),
        ]),
    procedural(
      "seedbed_bytes(int)",
      "bytea",
      `BEGIN
        IF $1 NOT BETWEEN 1 AND 1024 THEN RAISE 'Length not in range' USING ERRCODE = '39000'; END IF;
        RETURN (SELECT substr(decode(string_agg(seedbed_hex(), ''), 'hex'), 1, $1) FROM generate_series(1, $1, 16));
      END`,
    ),
    // Keep the salt's prefix (the algorithm and the rounds), and replace its random remainder with deterministic
    // digits.
    procedural(
      "seedbed_salt(text)",
      "text",
      `DECLARE head text := coalesce(substring($1 FROM '^.*[$]|^_....'), '');
      BEGIN RETURN head || left(seedbed_hex(), length($1) - length(head)); END`,
    ),
    `CREATE FUNCTION pg_catalog.seedbed_extensions() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
      SET search_path = pg_catalog AS $body$${EXTENSIONS}$body$;`,
    `CREATE EVENT TRIGGER seedbed_extensions ON ddl_command_end WHEN TAG IN ('CREATE EXTENSION')
      EXECUTE FUNCTION pg_catalog.seedbed_extensions();`,
    "ALTER EVENT TRIGGER seedbed_extensions ENABLE ALWAYS;",
  ].join("\n");
}
