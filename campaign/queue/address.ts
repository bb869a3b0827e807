/** The address of a queue. It may contain a password, so messages use `shown` and never the URL itself. */
import { quoted, UsageError } from "../../runtime/command/errors.ts";

export type Address = {
  /** For ioredis only. */
  readonly url: string;
  /** Scheme, host, port and database. */
  readonly shown: string;
  readonly passwords: readonly string[];
};

const EXPECTED = "--queue: expected redis://host:port";
const NOT_SHOWN = "The address is not shown, because it may contain a password.";
const ENCODE = "Percent-encode special characters in a password (encodeURIComponent).";
/** An address that has no place for a password. */
const PLAIN = /^([a-z]+:\/\/[\w.-]*|localhost|\d+(\.\d+){3})(:\d{1,5})?(\/\d*)?$/i;
/** ioredis reads its options from the query. BullMQ cannot work with these. */
const UNSUPPORTED_OPTIONS = ["keyPrefix", "maxRetriesPerRequest"];

/** Throws UsageError. */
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
 * An unencoded `/`, `?` or `#` in a password ends the host early: `redis://user:12#34@host` has the host `user` and the
 * port 12. The `@` then appears later in the URL.
 */
function isCutInCredentials({ pathname, hash, searchParams }: URL): boolean {
  const options = [...searchParams].filter(([name]) => name !== "password" && name !== "username");
  return [pathname, hash, ...options.flat()].some((part) => part.includes("@"));
}

/** The message of an error from Redis or ioredis, safe to print. */
export function errorText(error: Error, { passwords }: Address): string {
  // A host with several addresses fails with an AggregateError, which has no message of its own.
  const { message } = error instanceof AggregateError && error.errors[0] instanceof Error ? error.errors[0] : error;
  // Redis repeats the arguments of a command that it does not know, AUTH included, and may truncate them.
  const text = message.replace(/,? with args beginning with:.*$/s, "");
  const hidden = error.name === "ReplyError" ? passwords : [];
  return hidden.reduce((rest, password) => rest.replaceAll(password, "***"), text).replace(/\p{Cc}/gu, " ");
}
