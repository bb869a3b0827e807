/** Parses the Redis URL of `--queue`. It may contain a password, so messages use `shown` and never the URL itself. */
import { quoted, UsageError } from "../../runtime/command/errors.ts";

export type Address = {
  /** The full URL, possibly with a password. Pass it only to ioredis, and never print it. */
  readonly url: string;
  /** The URL without credentials, safe to print: scheme, host, port and database. */
  readonly shown: string;
  readonly passwords: readonly string[];
};

const EXPECTED = "--queue: expected redis://host:port";
const NOT_SHOWN = "The address is not shown, because it may contain a password.";
const ENCODE = "Percent-encode special characters in a password (encodeURIComponent).";
/** Matches addresses that cannot contain a password, and so may be quoted in an error message. */
const PLAIN = /^([a-z]+:\/\/[\w.-]*|localhost|\d+(\.\d+){3})(:\d{1,5})?(\/\d*)?$/i;
/** Options that ioredis would read from the URL's query, but with which BullMQ cannot work. */
const UNSUPPORTED_OPTIONS = ["keyPrefix", "maxRetriesPerRequest"];

/** Parses and validates a Redis URL. Throws UsageError, whose message never contains a password. */
export function parseAddress(text: string): Address {
  const url = text.trim();
  if (!/^rediss?:\/\//.test(url) || !URL.canParse(url)) {
    if (PLAIN.test(url)) throw new UsageError(`${EXPECTED}, found ${quoted(url)}.`);
    throw new UsageError(`${EXPECTED}. ${ENCODE} ${NOT_SHOWN}`);
  }
  const parsed = new URL(url);
  const password = decoded(parsed.password);
  if (password === null || decoded(parsed.username) === null || isCutInCredentials(parsed))
    throw new UsageError(`${EXPECTED}. ${ENCODE} ${NOT_SHOWN}`);
  const database = parsed.pathname.replace(/^\/|\/$/g, "") || (parsed.searchParams.getAll("db").at(-1) ?? "");
  if (!/^\d{0,9}$/.test(database))
    throw new UsageError(`${EXPECTED}/database, where the database is a number. ${NOT_SHOWN}`);
  const unsupported = UNSUPPORTED_OPTIONS.find((name) => parsed.searchParams.has(name));
  if (unsupported !== undefined) throw new UsageError(`--queue: the option ${unsupported} is not supported.`);
  return {
    url,
    shown: `${parsed.protocol}//${parsed.host}${database === "" ? "" : `/${database}`}`,
    passwords: [password, ...parsed.searchParams.getAll("password")].filter((each) => each !== ""),
  };
}

function decoded(text: string): string | null {
  try {
    return decodeURIComponent(text);
  } catch {
    return null;
  }
}

/**
 * Returns true if the URL's password seems to contain an unencoded `/`, `?` or `#`. That ends the host early:
 * `redis://user:12#34@host` has the host `user` and the port 12, and the `@` appears later in the URL.
 */
function isCutInCredentials({ pathname, hash, searchParams }: URL): boolean {
  const options = [...searchParams].filter(([name]) => name !== "password" && name !== "username");
  return [pathname, hash, ...options.flat()].some((part) => part.includes("@"));
}

/** Returns the message of an error from Redis or ioredis, with passwords and control characters removed. */
export function errorText(error: Error, { passwords }: Address): string {
  // A host with several addresses fails with an AggregateError, which has no message of its own.
  const { message } = error instanceof AggregateError && error.errors[0] instanceof Error ? error.errors[0] : error;
  // Drop the arguments that Redis echoes for an unknown command. For AUTH they are a password, possibly truncated.
  const text = message.replace(/,? with args beginning with:.*$/s, "");
  const hidden = error.name === "ReplyError" ? passwords : [];
  return hidden.reduce((rest, password) => rest.replaceAll(password, "***"), text).replace(/\p{Cc}/gu, " ");
}
