/**
 * Finds the secrets in environment variables, before a program or a file can get them. A secret shows in the name of its
 * variable, in its place (a URL, a header, JSON) or in looking random. A plain word under a harmless name stays.
 */
import { PEM_KEY, type Placeholders, UUID } from "./placeholders.ts";

/** These match one word of a name. */
const SECRET_WORD =
  /(?:PASSWORD|PASSWD|PASSPHRASE|(?<!BY|COM)PASS|PWD|SECRET|TOKEN|KEY)S?$|^(?:PW|PIN|PAT|SK|SIG|SIGNATURE|SALT|PEPPER|CRED(?:ENTIAL)?S?|PRIVATE|DSN|WEBHOOK)$/;
/** SESSION is a secret, SESSION_STORE is none. */
const LAST_SECRET_WORD = /^(?:AUTH|AUTHORIZATION|JWT|COOKIE|SESSION|SIGN|BEARER)$/;
const LAST_SETTING_WORD =
  /^(?:PREFIX|SUFFIX|HEADER|HOST|HOSTNAME|DOMAIN|FILE|PATH|DIR|ROUTE|ALG|ALGO|ALGORITHM|NAME|MODE|TYPE|STORE|STRATEGY|PROVIDER|DRIVER|ISSUER|AUDIENCE|SCOPES?|ENCODING|FORMAT|REGION|POLICY|REGEX|PATTERN|SUBJECT|TEMPLATE|FIELD|ENABLED|EXPIRY|EXPIRATION|IN|TTL)$/;
const KEY_OF_DATA =
  /^(?:(?!.*(?:SECRET|TOKEN|PASS)).*_)?(?:SORT|PARTITION|PRIMARY|FOREIGN|CACHE|ROUTING|SHARD|RANGE)_KEYS?$/;
const QUANTITY_WORD = /^(?:MAX|MIN|LIMIT|PER|TTL|EXPIR\w+|TIMEOUT|LIFETIME|TOKENS|KEYS)$/;
/** Names of things that look random and are public. */
const LAST_PUBLIC_WORD = /^(?:ID|HOST|HOSTNAME|DOMAIN|ALPHABET|CHARSET|BUCKET|NAME|VERSION|SHA|PATH|DIR|FILE)$/;

const SWITCH = /^(?:|true|false|yes|no|on|off|null|none|undefined|enabled|disabled|\d{1,3})$/i;
const QUANTITY =
  /^-?\d[\d_]*(?:\.\d+)? ?(?:ms|[smhdwy]|(?:sec(?:ond)?|min(?:ute)?|hour|hr|day|week|month|year)s?|[kmg]i?b|%)?$/i;
const URL_START = /^(?:jdbc:)?[a-z][a-z\d+.-]*:\/\//i;
/** Users and passwords may hold "@", and passwords "/", so the user information ends at the last "@" before a host. */
const USER_INFORMATION = /([a-z][a-z\d+.-]{0,30}:\/\/)([^\s:/]*)(?::((?:(?![,;]\w+:\/\/).)*))?@(?=[^\s@])/gi;
/** What follows the colon in http://localhost:3000/users/@me. */
const PORT_AND_PATH = /^\d{1,5}(?:\/(?:.*[/=])?|\/?\?.*=[^=]*|\/.*\?.*=[^=]*)$/;
const PARAMETER = /(?<![\w-])([\w-]+)(["']?\s*(?:=|:(?!\/\/))\s*)('[^']*'|"[^"]*"|[^\s&;,}]+)/g;
const FLAG = /(?<!\S)--([\w-]+) +((?!-)\S+)/g;
/** What dotenv leaves of a URL whose unquoted password has a "#". */
const CUT_URL = /^([a-z][a-z\d+.-]*:\/\/[^\s:/@[]*:)(?!\d*(?:[/?,;]|$))([^\s@]+)$/i;
const CREDENTIALS = /\b(Bearer|Basic|Token|Bot) +([\w.~+/=-]+)(?=$|["',;])/gi;
/** A whole URL up to its path, which is kept, or a run of the characters of keys. */
const RUN = /\w:\/\/[^/\s]*|eyJ[\w-]+\.[\w-]+\.[\w-]*|[\w+-]{16,}={0,2}/g;

/** The value without passwords in URLs and connection strings. */
export function withoutPasswords(value: string, placeholders: Placeholders): string {
  return withoutUserSecrets(value, placeholders).replace(PARAMETER, (all, name: string, _, text: string) =>
    /^(?:password|pwd)$/i.test(name) ? withParameter(all, text, (secret) => placeholders.of(secret)) : all,
  );
}

/** The value of a variable without any secret. Numbers, switches and durations stay, unless they are the password. */
export function withoutSecrets(name: string, value: string, placeholders: Placeholders): string {
  const words = wordsOfName(name);
  const last = words.at(-1) ?? "";
  const endsInSecret = SECRET_WORD.test(last) || LAST_SECRET_WORD.test(last);
  const hasSecretWord = endsInSecret || words.some((word) => SECRET_WORD.test(word));
  const isSecret = hasSecretWord && !LAST_SETTING_WORD.test(last) && !KEY_OF_DATA.test(words.join("_"));
  if (SWITCH.test(value)) return value;
  if (QUANTITY.test(value)) {
    const isPassword = words.some((word) => /PASS|SECRET/.test(word)) && /^(?:PROD|DEV|TEST|ADMIN|ROOT|DB)/.test(last);
    const isCode = (SECRET_WORD.test(last) || isPassword) && !words.some((word) => QUANTITY_WORD.test(word));
    return isCode || (hasSecretWord && value.length >= 16) ? placeholders.of(value) : value;
  }
  const decoded = value.startsWith("LS0tLS1CRUdJTi") ? Buffer.from(value, "base64").toString() : "";
  if (decoded.search(PEM_KEY) >= 0) return Buffer.from(placeholders.withNewKeys(decoded)).toString("base64");
  const json = withoutJsonSecrets(name, value, placeholders);
  if (json !== null) return json;
  if (value.search(PEM_KEY) >= 0) return placeholders.withNewKeys(value);
  if (/^-----BEGIN CERTIFICATE-----/.test(value)) return value;
  const isFile = /^\.{0,2}\/[\w./-]+\.(?:pem|key|json|p8|p12|crt)$/.test(value);
  if (isSecret && !URL_START.test(value) && !isFile && value.search(CREDENTIALS) !== 0)
    return last.endsWith("S") && last !== "PASS"
      ? value.replace(/[^,]+/g, (item) => placeholders.of(item))
      : placeholders.of(value);

  const masked = withoutUserSecrets(value, placeholders)
    .replace(CREDENTIALS, (_, scheme: string, secret: string) => `${scheme} ${placeholders.of(secret)}`)
    .replace(FLAG, (_, flag: string, text: string) => `--${flag} ${withoutSecrets(flag, text, placeholders)}`)
    .replace(PARAMETER, (all, key: string, sign: string, text: string, at: number, whole: string) => {
      // The user or host of a URL is no parameter.
      if (sign === ":" && /:\/\/[^/\s]*$/.test(whole.slice(0, at))) return all;
      if (/^(?:Bearer|Basic|Token|Bot)$/i.test(text)) return all;
      return withParameter(all, text, (inner) => withoutSecrets(key, inner, placeholders));
    });
  if (!hasSecretWord && LAST_PUBLIC_WORD.test(last) && !URL_START.test(value)) return masked;
  if (/^[\w+/]{24,}={0,2}$/.test(masked) && looksRandom(masked.replaceAll("/", ""))) return placeholders.of(masked);
  const isHook =
    /^https?:/i.test(value) && (endsInSecret || words.includes("WEBHOOK") || /^\w+:\/\/hooks\./.test(value));
  const isLocal = /^\w+:\/\/(?:localhost|127\.0\.0\.1|[\w-]+)(?::\d+)?\//.test(value);
  // The path of a web hook is its password. That of Sentry is a number, which its client checks.
  if (isHook && !isLocal)
    return masked.replace(/^(\w+:\/\/[^/]+\/)(.+)/s, (_, start: string, rest: string) => start + placeholders.of(rest));
  return masked.replace(RUN, (run) => (!run.includes("://") && looksRandom(run) ? placeholders.of(run) : run));
}

/** Words and numbers change between digits, capitals and small letters far less often than keys do. */
export function looksRandom(text: string): boolean {
  if (UUID.test(text) || /^eyJ.*\./.test(text)) return true;
  return (
    text.split(/[_-]/).some((part) => {
      const pieces = part.match(/\d+|[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g) ?? [];
      return part.length >= 12 && pieces.length >= 4 && part.length / pieces.length < 3.6;
    }) || /^(?:[sr]k[_-](?:live|test|proj|ant)|whsec_|gh[pousr]_|github_pat_|xox[a-z]-|AKIA|[\da-f]{32,}$)/.test(text)
  );
}

function withoutUserSecrets(value: string, placeholders: Placeholders): string {
  return value
    .replace(CUT_URL, (_, start: string, password: string) => start + placeholders.of(password))
    .replace(USER_INFORMATION, (all, scheme: string, user: string, password?: string) => {
      if (password === "" || PORT_AND_PATH.test(password ?? "")) return all;
      const isWeb = /^(?:http|redis)/i.test(scheme);
      // Without a password, the user of a web address is a token, and that of Redis is the password.
      const name = isWeb && (password === undefined || looksRandom(user)) ? placeholders.of(user) : user;
      return `${scheme}${name}${password === undefined ? "" : `:${placeholders.of(password)}`}@`;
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
    const outer = /^(?:SECRET|TOKEN|KEY|PASSWORD)S?$/.test(wordsOfName(key).at(-1) ?? "") ? `${key}_` : "";
    return Object.fromEntries(Object.entries(each).map(([inner, item]) => [inner, visit(outer + inner, item)]));
  };
  try {
    const parsed: unknown = /^\s*[[{]/.test(value) ? JSON.parse(value) : null;
    const masked = JSON.stringify(visit(name, parsed));
    return parsed === null ? null : masked === JSON.stringify(parsed) ? value : masked;
  } catch {
    return null;
  }
}

function wordsOfName(name: string): string[] {
  return (
    name
      .replace(/([a-z])([A-Z])/g, "$1_$2")
      .toUpperCase()
      .match(/[A-Z]+/g) ?? []
  );
}
