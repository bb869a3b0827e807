/**
 * The settings of the real Postgres server: those required to run it in lock-step, and the timeouts, which Seedbed
 * enforces in virtual time.
 */

/**
 * The prefix that turns an emulated setting, such as a timeout, into a custom setting. Postgres then stores its value
 * without acting on it.
 */
export const INERT = "seedbed.";

export const TIMEOUTS = [
  "statement_timeout",
  "lock_timeout",
  "idle_in_transaction_session_timeout",
  "idle_session_timeout",
  "transaction_timeout",
] as const;

/** The timeout settings of a session, in microseconds. 0 disables a timeout. */
export type Timeouts = { readonly [name in (typeof TIMEOUTS)[number]]?: number };

/**
 * The settings that make a backend log a lock wait almost at once, after its deadlock check. Seedbed detects waits from
 * that log line.
 */
export const LOCK_WAIT_LOGGING: { readonly [name: string]: string } = {
  deadlock_timeout: "1ms",
  log_lock_waits: "on",
  log_min_messages: "log",
  lc_messages: "C",
  client_connection_check_interval: "0",
};

/**
 * The settings that a scenario cannot change. They disable all background activity, and every listener except the Unix
 * socket.
 */
export const FIXED: { readonly [name: string]: string } = {
  ...LOCK_WAIT_LOGGING,
  listen_addresses: "",
  port: "5432",
  log_destination: "stderr",
  logging_collector: "off",
  log_line_prefix: "%p ",
  autovacuum: "off",
  bgwriter_lru_maxpages: "0",
  checkpoint_timeout: "1d",
  max_wal_size: "4GB",
  max_worker_processes: "0",
  max_parallel_workers: "0",
  max_logical_replication_workers: "0",
  max_wal_senders: "0",
  wal_level: "minimal",
  synchronize_seqscans: "off",
  fsync: "off",
  ssl: "off",
  unix_socket_directories: "..",
  dynamic_shared_memory_type: "mmap",
};

export const DEFAULTS: { readonly [name: string]: string } = {
  timezone: "UTC",
  default_text_search_config: "pg_catalog.english",
  jit: "off",
  max_parallel_workers_per_gather: "0",
  max_parallel_maintenance_workers: "0",
  max_prepared_transactions: "10",
  shared_buffers: "16MB",
  full_page_writes: "off",
  wal_init_zero: "off",
  wal_recycle: "off",
  shared_preload_libraries: "plpgsql",
  log_min_error_statement: "panic",
  log_checkpoints: "off",
  update_process_title: "off",
};

const UNITS_US: { readonly [unit: string]: number } = { us: 1, ms: 1e3, s: 1e6, min: 6e7, h: 3.6e9, d: 8.64e10 };

/** Seedbed can suspend a backend between statements and before a commit, but not within a statement. */
export const WITHIN_ROUTINES = "races inside a function, procedure or trigger of Postgres, which runs as one step";

/** The options whose effect the simulation lacks, each with the text that lists it as untested. */
const UNTESTED: readonly (readonly [RegExp, string])[] = [
  [/\bsynchronous_commit\W+(?:to\W+)?(?:off|false|no|0)\b/i, "commits that Postgres loses without synchronous_commit"],
  [/\b(?:create|set)\s+unlogged\b/i, "unlogged tables, which Postgres empties after a crash"],
  [/\bdeadlock_timeout\s*(?:=|to\b)/i, "deadlock_timeout, because deadlocks are detected at once"],
  [/\bcreate\s+(?:or\s+replace\s+)?(?:function|procedure)\b|(?:^|;)\s*do\s+(?:\$|'|language\b)/i, WITHIN_ROUTINES],
];

/**
 * Returns descriptions of the features that `text` uses and that are not simulated. `text` is a statement, or a setting
 * in the form `name=value`.
 */
export function untestedIn(text: string): string[] {
  return UNTESTED.flatMap(([pattern, what]) => (pattern.test(text) ? what : []));
}

export function timeoutsOf(major: number): readonly (keyof Timeouts)[] {
  return TIMEOUTS.filter((name) => name !== "transaction_timeout" || major >= 17);
}

/**
 * Returns the name under which the server stores a program's setting. Emulated settings get a prefix that makes them
 * ineffective.
 */
export function storedName(given: string, major: number): string {
  const name = given.toLowerCase();
  const isInert = Object.hasOwn(LOCK_WAIT_LOGGING, name) || timeoutsOf(major).some((each) => each === name);
  return isInert ? INERT + name : given;
}

/** Parses the value of a timeout setting. Returns null for a value that Postgres would reject. */
export function timeoutUs(value: string): number | null {
  const [, number, unit = "ms"] = /^\s*(\d+\.?\d*(?:e\d+)?|\.\d+)\s*(us|ms|s|min|h|d)?\s*$/.exec(value) ?? [];
  const ms = Math.round((Number(number) * UNITS_US[unit]!) / 1000);
  return ms <= 0x7fff_ffff ? ms * 1000 : null;
}

/** Returns the contents of postgresql.conf. `given` holds the settings from the scenario's `-c` flags. */
export function configuration(given: readonly (readonly [string, string])[], major: number): string {
  const own = [
    ...timeoutsOf(major).map((name) => [name, "0"] as const),
    ...Object.entries({ ...LOCK_WAIT_LOGGING, deadlock_timeout: "1s" }),
    ...given,
  ].map(([name, value]) => [storedName(name, major), value] as const);
  // Force synchronous I/O, because since version 18 separate worker processes read files by default.
  const fixed = { ...FIXED, ...(major >= 18 ? { io_method: "sync" } : {}) };
  const all = [...Object.entries(DEFAULTS), ...own, ...Object.entries(fixed)];
  return all.map(([name, value]) => `${name} = '${value.replace(/['\\]/g, "$&$&")}'\n`).join("");
}
