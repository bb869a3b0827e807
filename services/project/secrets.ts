/**
 * Replaces everything in a value that is not known to be harmless, before the value reaches a program or a file. URLs,
 * JSON, XML, lists and connection strings keep their structure, and each of their parts is checked separately.
 */
import { isHarmless, isKnownName, isPlainSegment, isSecretName } from "./harmless.ts";
import { looksRandom, PEM_KEY, type Placeholders } from "./placeholders.ts";

const URL_START = /^(?:jdbc:)?[a-z][a-z\d+.-]*:\/\//i;
/**
 * Matches the scheme, user and password of a URL. Both may contain "@", and a password "/", so the match extends to the
 * last "@" before a host.
 */
const USER_INFORMATION = /([a-z][a-z\d+.-]{0,30}:\/\/)([^\s:/]*)(?::((?:(?![,;]\w+:\/\/).)*))?@(?=[^\s@])/gi;
/**
 * Matches a port and path that could be mistaken for a password, such as "3000/users/" in
 * http://localhost:3000/users/@me.
 */
const PORT_AND_PATH = /^\d{1,5}(?:\/(?:.*[/=])?|\/?\?.*=[^=]*|\/.*\?.*=[^=]*)$/;
const PARAMETER = /(?<![\w-])([\w-]+)(["']?\s*(?:=|:(?!\/\/))\s*)('[^']*'|"[^"]*"|[^\s&;,}]+)/g;
/** Matches a URL that dotenv has truncated at a "#" in its unquoted password. */
const CUT_URL = /^([a-z][a-z\d+.-]*:\/\/[^\s:/@[]*:)(?!\d*(?:[/?,;]|$))([^\s@]+)$/i;
const LOCATION =
  /^((?:jdbc:)?[a-z][a-z\d+.-]*:\/\/(?:\S*@)?[\w.,:[\]%*-]*(?:$|(?=[/?#; ]))|(?:file|sqlite):|(?=\.{0,2}\/))([^?#;]*)(.*)$/is;
/** Matches a name with its value (`a=b`, `a: b` or `--a b`), or any other word. */
const PAIR = /(?:([\w.-]+)(=|: +|(?<=--[\w-]+) +(?!-)))?('[^']*'|"[^"]*"|(?:Bearer |Basic )?[^\s&;,{}?#]+)/g;
const XML_VALUE =
  /(?<=([\w:-]+)\s*=\s*)(?:"[^"]*"|'[^']*')|(?<=<!\[CDATA\[|<!--)[\s\S]*?(?=\]\]>|-->)|(?<=<([\w:/-]+)[^<>]*>\s*)[^<\s][^<]*/g;

/** Returns the value with the passwords in URLs and connection strings replaced by placeholders. */
export function withoutPasswords(value: string, placeholders: Placeholders): string {
  return withoutUserSecrets(value, placeholders).replace(PARAMETER, (all, name: string, _, text: string) =>
    /^(?:password|pwd)$/i.test(name) ? withParameter(all, text, (secret) => placeholders.of(secret)) : all,
  );
}

/** Returns the value of the variable, flag or field `name`, with every possible secret replaced by a placeholder. */
export function withoutSecrets(name: string, value: string, placeholders: Placeholders): string {
  const inner = (key: string, text: string): string => withoutSecrets(key, text, placeholders);
  const isSecret = isSecretName(name);
  if (placeholders.isIssued(value)) return value;
  const decoded = value.startsWith("LS0tLS1CRUdJTi") ? Buffer.from(value, "base64").toString() : "";
  if (decoded !== "") return Buffer.from(inner(name, decoded)).toString("base64");
  const json = withoutJsonSecrets(name, value, placeholders);
  if (json !== null) return json;
  if (value.search(PEM_KEY) >= 0) return placeholders.withNewKeys(value);
  if (URL_START.test(value))
    return value
      .split(/([,; ]+)(?=\w+:\/\/)/)
      .map((url, i) => (i % 2 === 1 ? url : inLocation(name, url, placeholders)))
      .join("");
  if (isHarmless(name, value, placeholders.isPublic)) return value;
  const [, scheme, credentials] = /^((?:Bearer|Basic|Token|Bot|JWT|Api-?Key) +)(\S*)$/i.exec(value) ?? [];
  if (scheme !== undefined) return scheme + (credentials && placeholders.of(credentials));
  if (isSecret)
    return /(?<!s)s$/i.test(name) ? value.replace(/[^,:]+/g, (item) => placeholders.of(item)) : placeholders.of(value);
  if (looksRandom(value.replaceAll("/", "")) && /^[\w+/-]+={0,2}$|^eyJ/.test(value) && !/^\/[a-z]+\//.test(value))
    return placeholders.of(value);
  if (LOCATION.test(value)) return inLocation(name, value, placeholders);
  if (/^[\w.-]+:\S+@[\w.-]+:\d+(?:\/\w*)?$/.test(value)) return withoutUserSecrets(value, placeholders);
  if (/^\s*<[\w?!].*(?:<\/[\w:-]+|\/)>\s*$/s.test(value))
    return value.replace(XML_VALUE, (text, attribute, tag) =>
      withParameter(text, text, (each) => inner(attribute ?? tag ?? "", each)),
    );
  if (value.startsWith("--") || [...value.matchAll(PAIR)].some(([, key]) => key !== undefined && isKnownName(key)))
    return inPairs(value, placeholders);
  const items = value.split(/, ?/);
  if (items.length > 1 && items.every((item) => inner(name, item) === item)) return value;
  // In a list of `user:secret` pairs, replace each secret separately, so that it gets the same placeholder as in the
  // requests that use it.
  if (/^[\w.@-]+:[^\s:,]+(?:,[\w.@-]+:[^\s:,]+)*$/.test(value))
    return value.replace(/([^,:]+):([^,]+)/g, (_, user, secret) => `${inner("", user)}:${placeholders.of(secret)}`);
  return placeholders.ofText(value);
}

/**
 * Returns a command line with its secrets replaced. Plain words are kept, because `seedbed record` recognizes its
 * earlier flows by their command.
 */
export function commandWithoutSecrets(command: string, placeholders: Placeholders): string {
  return withoutPasswords(command, placeholders).replace(
    PAIR,
    (all, key: string | undefined, sign: string, text: string) => {
      const isArgument = key === undefined || (!isSecretName(key) && (sign !== "=" || key.startsWith("-")));
      return withParameter(all, text, (each) =>
        isArgument && each.split(/[/ :._-]/).every(isPlainSegment)
          ? each
          : withoutSecrets(key ?? "", each, placeholders),
      );
    },
  );
}

/** Replaces the secrets in a URL or a path. Keeps its host and the name of a database. */
function inLocation(name: string, location: string, placeholders: Placeholders): string {
  const [, origin, path = "", rest = ""] = LOCATION.exec(withoutUserSecrets(location, placeholders)) ?? [];
  if (origin === undefined) return placeholders.of(location);
  const isRemote = /^(?:http|ws)s?:\/\/(?!127\.).*\./i.test(origin);
  // The path of a webhook URL is itself the secret, so all of it is replaced. Numbers stay numbers, as Sentry's client
  // requires.
  const isHook = isRemote && (isSecretName(name) || /webhook/i.test(name) || origin.includes("//hooks."));
  const key = /^(?!http|ws)./i.test(origin) ? "database" : "";
  const masked = path.replace(/[^/]+/g, (segment) => {
    const isKept = isPlainSegment(segment) || isHarmless(key, segment, placeholders.isPublic);
    return isKept && !isHook ? segment : placeholders.of(segment);
  });
  return origin + masked + inPairs(rest, placeholders);
}

function inPairs(text: string, placeholders: Placeholders): string {
  return text.replace(PAIR, (all, key: string | undefined, _, value: string) => {
    if (key === undefined && /^(?:--[a-z-]+|[a-z_]+=)$/.test(value)) return all;
    if (key !== undefined && !isPlainSegment(key)) return placeholders.ofText(all);
    // Keep the options of a Postgres URL, such as `-c search_path=app`.
    if (key === "options" && /^-[c-][\w%+-]+(?:=|%3D)/i.test(value)) return all;
    return withParameter(all, value, (each) => withoutSecrets(key ?? "", each, placeholders));
  });
}

function withoutUserSecrets(value: string, placeholders: Placeholders): string {
  return value
    .replace(CUT_URL, (_, start: string, password: string) => start + placeholders.of(password))
    .replace(USER_INFORMATION, (all, scheme: string, user: string, password?: string) => {
      if (PORT_AND_PATH.test(password ?? "")) return all;
      // In a URL without a password, the user name is probably a token, unless the URL is a database's.
      const isName =
        /^(?:postgres|mysql|maria|mongo)/i.test(scheme) ||
        (password && isHarmless("user", user.replace("%40", "@"), placeholders.isPublic));
      const name = isName || user === "" ? user : placeholders.of(user);
      return `${scheme}${name}${password === undefined ? "" : `:${password && placeholders.of(password)}`}@`;
    })
    .replace(
      /^([\w.-]+:)(?!\/\/)(\S+)(?=@[\w.(-]+[:/]\S*$)/,
      (_, user: string, text: string) => user + placeholders.of(text),
    );
}

/** Applies `change` to the value `text` at the end of `parameter`, preserving any quotes around it. */
function withParameter(parameter: string, text: string, change: (value: string) => string): string {
  const quote = /^(["']).*\1$/s.exec(text)?.[1] ?? "";
  const inner = text.slice(quote.length, text.length - quote.length);
  return `${parameter.slice(0, -text.length)}${quote}${inner === "" ? "" : change(inner)}${quote}`;
}

/**
 * Replaces the secrets in a JSON object or array. Returns null if the value is neither. An array's items are checked
 * under the array's name.
 */
function withoutJsonSecrets(name: string, value: string, placeholders: Placeholders): string | null {
  const visit = (key: string, each: unknown): unknown => {
    if (typeof each === "string") return withoutSecrets(key, each, placeholders);
    if (typeof each === "number") return Number(withoutSecrets(key, String(each), placeholders));
    if (Array.isArray(each)) return each.map((item) => visit(key, item));
    if (typeof each !== "object" || each === null) return each;
    return Object.fromEntries(
      Object.entries(each).map(([inner, item]) => [
        looksRandom(inner) ? placeholders.of(inner) : inner,
        visit(isSecretName(key) ? `${key}_${inner}` : inner, item),
      ]),
    );
  };
  try {
    const parsed: unknown = /^\s*[[{]/.test(value) ? JSON.parse(value) : null;
    const masked = JSON.stringify(visit(name, parsed));
    return parsed === null ? null : masked === JSON.stringify(parsed) ? value : masked;
  } catch {
    return null;
  }
}
