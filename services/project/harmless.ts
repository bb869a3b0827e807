/**
 * An allowlist of values that are known not to be secret. Any other value is replaced, so a missing rule exposes
 * nothing.
 */
import { isIP } from "node:net";
import { looksRandom, UUID } from "./placeholders.ts";

/**
 * Matches one upper-case word of a name, such as PASSWORD in DB_PASSWORD, that suggests a secret. It overrides the
 * rules that keep a value.
 */
const SECRET_WORD =
  /(?:PASS(?:WORD|WD|PHRASE|CODE)|(?<!BY|COM)PASS|PWD|SECRET|TOKEN|KEY)S?$|^(?:PS?W|PIN|T?OTP|CV[VC]|SSN|SALT|CRED(?:ENTIAL)?S?|DSN|WEBHOOK)$/;
const BEARER_NAME = /(?:^|_)(?:AUTH|AUTHORIZATION|JWT|COOKIE|SESSION|SESSION_ID|CARD_NUMBER)$/;
const KEY_OF_DATA = /^KEYS?$|(?:SORT|PARTITION|PRIMARY|FOREIGN|CACHE|ROUTING|IDEMPOTENCY)_KEYS?$/;

const SWITCH = /^(?:\W{0,2}|true|false|yes|no|on|off|null|none|undefined|enabled|disabled|-?\d{1,2})$/i;
const FILE = /^\.{0,2}\/[\w./-]+\.(?:pem|key|json|p8|p12|crt)$/;
const TEST_CARD = /^(?:(?:4242 ?){4}|41{15})$/;
const NUMBER = /^-?\d[\d_]{0,14}(?:\.\d+)?$/;
const WORD = /^[-_]{0,2}(?:[a-z][a-z\d]*(?:[-_./+][a-z\d]+)*[-_:]?|[A-Z][A-Z\d_-]*|[A-Za-z][A-Za-z_/-]*)$/;

/**
 * Forms of values (versions, durations, dates, email addresses and so on) that are harmless unless their name suggests
 * a secret.
 */
const FORMS = [
  /^(?:.{1,3}|-?\d{1,9}\.\d{1,15}|\d{1,3}0{2,9}|(?:19|20)\d\d|v?\d+\.\d+\.\d+|#[\da-f]{3,6}|[a-z]{2}[-_][a-z]{2})$/i,
  /^\d{1,9}(?:\.\d+)? ?(?:ms|[smhdwy]|(?:sec(?:ond)?|min(?:ute)?|hour|hr|day|week|month|year)s?|[kmg]i?b|%)$/i,
  /^(?:\d{4}-\d\d(?:-\d\d)?|\d\d?[/.]\d\d?[/.]\d{4})?(?:[T ]?\d\d:\d\d(?::[\d.]+)?(?:Z|[+-][\d:]+)?)?$/,
  /^(?:[\d*/,?-]{1,12} ){4,5}(?:[\d*/,?-]+|[A-Z]{3}(?:-[A-Z]{3})?)$/,
  /^(?:[\p{L} "]*<)?[\p{L}\d._+-]+@(?:[a-z\d-]+\.)+[a-z]{2,}>?$/u,
  /^(?:localhost|[a-z][a-z\d.-]*:\d{2,5}|[\d.]+:\d{2,5}|development|production|test|:memory:)$/,
  /^(?:(?:application|text|image|multipart|\*)\/[a-z\d.+*-]+(?:; ?(?:q|charset|v|version)=[\w.-]+)*(?:, ?|$))+$/,
  /^[\w.*/-]+\.(?:[cm]?[jt]sx?|json|ya?ml|sql|sqlite3?|db|log|txt|csv|html|png|jpe?g|pdf)$/,
  /^-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\s*$/,
];

const endingIn = (words: string): RegExp =>
  new RegExp(`(?:^|_)(?:PG)?(?:${words.split(/\s+/).join("|")})S?(?:_(?:DEV|TEST|PROD|LOCAL)[A-Z]*)?$`);
/**
 * Pairs of a setting's name and the form of its harmless values. Libraries and servers interpret these values, so they
 * are kept even if the project's code does not contain them.
 */
const SETTINGS: readonly (readonly [name: RegExp, form: RegExp])[] = [
  [
    endingIn("HOST HOSTNAME DOMAIN SERVER BROKER NODE PEER ENDPOINT ADDR ADDRESS ORIGIN URL"),
    /^[a-z\d._-]+(?::\d{1,5})?$/,
  ],
  [
    endingIn(`ENV ENVIRONMENT STAGE LEVEL PROXY CIPHER MODE SSL SSLMODE TYPE KIND STATUS ROLE DRIVER DIALECT CONNECTION
      (?:DB|DATABASE)_CLIENT ADAPTER ENGINE PROVIDER SERVICE STORE STORAGE STRATEGY TRANSPORT PROTOCOL SCHEME METHOD FORMAT
      ENCODING CHARSET COLLATION ALG ALGO ALGORITHM REGION ZONE TIMEZONE LOCALE LANG LANGUAGE COUNTRY MODEL SAME_?SITE SCOPE
      PREFIX BUCKET QUEUE TOPIC SCHEMA TABLE DB DATABASE USER (?:DB|DATABASE|USER|COOKIE)_?NAME SORT SORT_BY
      ORDER_BY NODE_ID OBJECT REPLICA_SET AUTH_SOURCE AUTH_MECHANISM READ_PREFERENCE ^W REQUESTED_WITH`),
    WORD,
  ],
  [endingIn("PATH DIR DIRECTORY FOLDER FILE FILENAME"), /^[a-z\d_.*/-]+$/],
  [endingIn("DEBUG SCOPE PREFIX"), /^[a-z:*, -]+$/],
  [endingIn("DATABASE DB_NAME DATABASE_NAME OPERATION_NAME"), /^\w+$/],
  [endingIn("ALPHABET"), /^[\w-]+$/],
  [endingIn("HEADER HEADER_NAME"), /^(?:x-[a-z-]+|authorization)$/i],
  [endingIn("PHONE MOBILE PHONE_NUMBER ZIP ZIP_?CODE POSTAL_CODE ISBN"), /^[\d ()+-]+$/],
  [
    /(?:^|_|PG)(?:PORT|MAX|MIN|LIMIT|SIZE|LENGTH|COUNT|TTL|AGE|EXPIR[A-Z]+|TIME[A-Z]*|LIFETIME|INTERVAL|DELAY|WINDOW|MS|SECONDS|MINUTES|BYTES|AMOUNT|PRICE|TOTAL|BALANCE|CENTS|DATE|CREATED|AT)(?:_|$)/,
    NUMBER,
  ],
];

export function wordsOfName(name: string): string[] {
  return (
    name
      .replace(/([a-z])([A-Z])/g, "$1_$2")
      .toUpperCase()
      .match(/[A-Z]+/g) ?? []
  );
}

export function isSecretName(name: string): boolean {
  const words = wordsOfName(name);
  return (
    (SECRET_WORD.test(words.at(-1) ?? "") || BEARER_NAME.test(words.join("_"))) && !KEY_OF_DATA.test(words.join("_"))
  );
}

export function isKnownName(name: string): boolean {
  return isSecretName(name) || SETTINGS.some(([pattern]) => pattern.test(wordsOfName(name).join("_")));
}

/**
 * Returns true if the value of this variable or field is known not to be secret. `isPublic` tests whether the project's
 * code contains a text.
 */
export function isHarmless(name: string, value: string, isPublic: (text: string) => boolean): boolean {
  if (SWITCH.test(value) || TEST_CARD.test(value) || FILE.test(value)) return true;
  const words = wordsOfName(name);
  const whole = words.join("_");
  if (isSecretName(name)) return /(?:^|_)(?:MAX|LIMIT|TTL)_/.test(whole) && NUMBER.test(value);
  const isNearSecret = words.some((word) => SECRET_WORD.test(word));
  const isId = /^(?:UU)?IDS?$/.test(words.at(-1) ?? "") && !isNearSecret;
  if (isId && (UUID.test(value) || /^(?:\d{1,19}|[\da-f]{24})$/.test(value) || isPublic(value))) return true;
  if (
    looksRandom(value) &&
    !/(?:HOST|HOSTNAME|DOMAIN|ALPHABET)$/.test(whole) &&
    !/^-----|@|^\d{4}-\d\d-\d\dT/.test(value)
  )
    return false;
  // The end of the name decides: PASSWORD_DB may hold a password, but PASSWORD_FILE does not.
  const isPassword = isNearSecret && !/(?:TYPE|ALG[A-Z]*|PREFIX|HEADER(?:_NAME)?|FILE|PATH)$/.test(whole);
  if (isIP(value.replace(/\/\d{1,3}$/, "")) !== 0 || FORMS.some((form) => form.test(value)))
    return !isPassword || /^\d/.test(value) || isPublic(value);
  return (
    SETTINGS.some(([pattern, form]) => pattern.test(whole) && form.test(value) && (!isPassword || form === NUMBER)) ||
    isPublic(value)
  );
}

/** Returns true if a path segment looks harmless: words, a number, a version or a file name. */
export function isPlainSegment(text: string): boolean {
  return /^(?:[A-Za-z@:$._*-]*|[a-z.-]*\d[a-z.]*|v?[\d.-]{1,10})$/.test(text) && !looksRandom(text);
}
