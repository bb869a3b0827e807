/**
 * Replaces everything in a value that is not known to be harmless, before a program or a file can get it. URLs, JSON,
 * XML, lists and connection strings keep their structure, and each of their parts is decided by itself.
 */
import { isHarmless, isKnownName, isPlainSegment, isSecretName } from "./harmless.ts";
import { looksRandom, PEM_KEY, type Placeholders } from "./placeholders.ts";

const URL_START = /^(?:jdbc:)?[a-z][a-z\d+.-]*:\/\//i;
/** Users and passwords may hold "@", and passwords "/", so the user information ends at the last "@" before a host. */
const USER_INFORMATION = /([a-z][a-z\d+.-]{0,30}:\/\/)([^\s:/]*)(?::((?:(?![,;]\w+:\/\/).)*))?@(?=[^\s@])/gi;
/** What follows the colon in http://localhost:3000/users/@me. */
const PORT_AND_PATH = /^\d{1,5}(?:\/(?:.*[/=])?|\/?\?.*=[^=]*|\/.*\?.*=[^=]*)$/;
const PARAMETER = /(?<![\w-])([\w-]+)(["']?\s*(?:=|:(?!\/\/))\s*)('[^']*'|"[^"]*"|[^\s&;,}]+)/g;
/** What dotenv leaves of a URL whose unquoted password has a "#". */
const CUT_URL = /^([a-z][a-z\d+.-]*:\/\/[^\s:/@[]*:)(?!\d*(?:[/?,;]|$))([^\s@]+)$/i;
const LOCATION =
  /^((?:jdbc:)?[a-z][a-z\d+.-]*:\/\/(?:\S*@)?[\w.,:[\]%*-]*(?:$|(?=[/?#; ]))|(?:file|sqlite):|(?=\.{0,2}\/))([^?#;]*)(.*)$/is;
/** A name with its value, or any other word. */
const PAIR = /(?:([\w.-]+)(=|: +|(?<=--[\w-]+) +(?!-)))?('[^']*'|"[^"]*"|(?:Bearer |Basic )?[^\s&;,{}?#]+)/g;
const XML_VALUE =
  /(?<=([\w:-]+)\s*=\s*)(?:"[^"]*"|'[^']*')|(?<=<!\[CDATA\[|<!--)[\s\S]*?(?=\]\]>|-->)|(?<=<([\w:/-]+)[^<>]*>\s*)[^<\s][^<]*/g;

/** The value without passwords in URLs and connection strings. */
export function withoutPasswords(value: string, placeholders: Placeholders): string {
  return withoutUserSecrets(value, placeholders).replace(PARAMETER, (all, name: string, _, text: string) =>
    /^(?:password|pwd)$/i.test(name) ? withParameter(all, text, (secret) => placeholders.of(secret)) : all,
  );
}

/** The value of the variable, flag or field with this name, without any secret. */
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
  // A list of accounts has the same placeholders as the requests that use them.
  if (/^[\w.@-]+:[^\s:,]+(?:,[\w.@-]+:[^\s:,]+)*$/.test(value))
    return value.replace(/([^,:]+):([^,]+)/g, (_, user, secret) => `${inner("", user)}:${placeholders.of(secret)}`);
  return placeholders.ofText(value);
}

/** A command line keeps its plain words, by which `record` recognizes its earlier flows. */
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

/** A URL or a path. Its host stays, and so does the name of a database. */
function inLocation(name: string, location: string, placeholders: Placeholders): string {
  const [, origin, path = "", rest = ""] = LOCATION.exec(withoutUserSecrets(location, placeholders)) ?? [];
  if (origin === undefined) return placeholders.of(location);
  const isRemote = /^(?:http|ws)s?:\/\/(?!127\.).*\./i.test(origin);
  // The path of a web hook is its password. That of Sentry is a number, which its client checks.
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
    // The options of a Postgres URL, such as -c search_path=app.
    if (key === "options" && /^-[c-][\w%+-]+(?:=|%3D)/i.test(value)) return all;
    return withParameter(all, value, (each) => withoutSecrets(key ?? "", each, placeholders));
  });
}

function withoutUserSecrets(value: string, placeholders: Placeholders): string {
  return value
    .replace(CUT_URL, (_, start: string, password: string) => start + placeholders.of(password))
    .replace(USER_INFORMATION, (all, scheme: string, user: string, password?: string) => {
      if (PORT_AND_PATH.test(password ?? "")) return all;
      // Without a password, the user of anything but a database is a token.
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

/** `parameter` ends with `text`, which may be quoted. */
function withParameter(parameter: string, text: string, change: (value: string) => string): string {
  const quote = /^(["']).*\1$/s.exec(text)?.[1] ?? "";
  const inner = text.slice(quote.length, text.length - quote.length);
  return `${parameter.slice(0, -text.length)}${quote}${inner === "" ? "" : change(inner)}${quote}`;
}

/** Null unless the value is a JSON object or array. The items of an array go by the name of the array. */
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
