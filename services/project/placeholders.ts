/**
 * Generates placeholders for secrets. Programs validate their settings, so a placeholder has the same form as the
 * secret that it replaces.
 */
import { createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";

export const UUID: RegExp = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
export const PEM_KEY: RegExp = /-----BEGIN ([A-Z ]*)(PRIVATE|PUBLIC) KEY-----[\s\S]*?(?:-----END[A-Z ]*-----|$)/g;

const WORD = "placeholder";
/**
 * Matches well-known prefixes of API keys, such as "sk_test_". Placeholders keep them, because client libraries check
 * them.
 */
const PREFIX = /^(?:[sprw]k[_-](?:live_|test_)?|whsec_|gh[pousr]_|xox[a-z]-|re_|SG\.|AC(?=[\da-f]{32}$)|base64:)/;
const JWT = /^eyJ[\w-]+\.[\w-]+\.[\w-]*$/;

/**
 * Maps secrets to placeholders. Equal secrets get equal placeholders, and different secrets get different ones. A
 * placeholder reveals only the form of its secret.
 */
export class Placeholders {
  readonly #bySecret: Map<string, string> = new Map();
  readonly #issued: Set<string> = new Set();
  /**
   * The generated private keys, by the public key of the original pair, so that both halves of a pair still match after
   * replacement.
   */
  readonly #keys: Map<string, KeyObject> = new Map();

  /** Returns true if the project's code contains a text, which is therefore not secret. */
  readonly isPublic: (text: string) => boolean;

  /**
   * If true, importers replace no value at all, because the application's real seed data would reject a placeholder.
   */
  readonly keepsAll: boolean;

  constructor(isPublic: (text: string) => boolean = () => false, keepsAll: boolean = false) {
    this.keepsAll = keepsAll;
    this.isPublic = isPublic;
  }

  get originals(): string[] {
    return [...this.#bySecret.keys()];
  }

  /** Returns a copy that gives the secrets seen so far the same placeholders. */
  fork(): Placeholders {
    const copy = new Placeholders(this.isPublic);
    for (const [secret, text] of this.#bySecret) copy.#bySecret.set(secret, text);
    for (const text of this.#issued) copy.keep(text);
    return copy;
  }

  /** Marks a value as made for the test, so that it is never replaced. */
  keep(value: string): void {
    this.#issued.add(value);
  }

  isIssued(value: string): boolean {
    return this.#issued.has(value);
  }

  /** Returns the placeholder of a secret that has already been replaced, or undefined. */
  find(secret: string): string | undefined {
    return this.#bySecret.get(secret);
  }

  /**
   * Returns a placeholder with the same length and character pattern. Used for a value that may be a title or a code
   * whose format a program checks.
   */
  ofText(text: string): string {
    return this.of(text, PREFIX.test(text) ? shaped : patterned);
  }

  of(secret: string, shape: typeof shaped = shaped): string {
    if (this.#issued.has(secret)) return secret;
    if (!this.#bySecret.has(secret)) {
      let serial = 0;
      const isTaken = (text: string): boolean => this.#issued.has(text) || (/^\d+$/.test(text) && text === secret);
      while (serial <= this.#issued.size && isTaken(shape(secret, serial))) serial++;
      this.#bySecret.set(secret, shape(secret, serial));
      this.#issued.add(shape(secret, serial));
    }
    return this.#bySecret.get(secret)!;
  }

  /**
   * Replaces each PEM key in the text with a newly generated key of the same type. Line breaks that were written as \n
   * stay in that form.
   */
  withNewKeys(text: string): string {
    return text.replace(PEM_KEY, (pem, _kind, half: string) => {
      const key = this.#keyFor(pem.replaceAll("\\n", "\n"));
      if (key === null) return WORD;
      const [part, type] = half === "PUBLIC" ? [createPublicKey(key), "spki" as const] : [key, "pkcs8" as const];
      const written = String(part.export({ type, format: "pem" })).trim();
      return pem.includes("\\n") ? written.replaceAll("\n", "\\n") : written;
    });
  }

  /** Returns the generated private key that replaces a PEM key, or null if that key is incomplete or encrypted. */
  #keyFor(pem: string): KeyObject | null {
    try {
      const original = createPublicKey(pem);
      const id = String(original.export({ type: "spki", format: "pem" }));
      const { modulusLength, namedCurve } = original.asymmetricKeyDetails ?? {};
      const type = original.asymmetricKeyType as "rsa";
      const options = { modulusLength: modulusLength!, namedCurve };
      if (!this.#keys.has(id)) this.#keys.set(id, generateKeyPairSync(type, options).privateKey);
      return this.#keys.get(id)!;
    } catch {
      return null;
    }
  }
}

/**
 * Returns true if a text looks like a random key: it has a known key format, or switches between digits, upper case and
 * lower case far more often than words do.
 */
export function looksRandom(text: string): boolean {
  if (UUID.test(text) || /^eyJ.*\./.test(text)) return true;
  return (
    text.split(/[_-]/).some((part) => {
      const pieces = part.match(/\d+|[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g) ?? [];
      return part.length >= 12 && pieces.length >= 4 && part.length / pieces.length < 3.6;
    }) || /^(?:[sr]k[_-](?:live|test|proj|ant)|whsec_|gh[pousr]_|github_pat_|xox[a-z]-|AKIA|[\da-f]{32,}$)/.test(text)
  );
}

/**
 * Replaces each letter, digit and symbol of a text, preserving its length, letter case and separators. Each `serial`
 * gives a different result.
 */
function patterned(text: string, serial: number): string {
  let rest = serial;
  return text.replace(/[^\s_.,:/@+-]/gu, (char, at: number) => {
    if (!/[\p{L}\d]/u.test(char)) return "!";
    const [base, start, offset] = /\d/.test(char) ? [9, at, 1] : [26, WORD.charCodeAt(at % WORD.length) - 97, 10];
    const other = (offset + ((start + rest) % base)).toString(36);
    rest = Math.floor(rest / base);
    return /\p{Lu}/u.test(char) ? other.toUpperCase() : other;
  });
}

function shaped(secret: string, serial: number): string {
  const mark = serial === 0 ? "" : String(serial);
  const filled = (start: string, length: number, filler: string): string =>
    start.padEnd(length - mark.length, filler) + mark;
  const prefix = PREFIX.exec(secret)?.[0] ?? "";
  if (prefix !== "") return prefix + shaped(secret.slice(prefix.length), serial);
  if (UUID.test(secret)) return `00000000-0000-4000-8000-${filled("", 12, "0")}`;
  if (JWT.test(secret)) return `eyJhbGciOiJIUzI1NiJ9.e30.${filled(WORD, 43, "x")}`;
  if (/^\d+$/.test(secret)) return filled("", secret.length, "1234567890");
  if (/^[\da-f]{16,}$/i.test(secret)) return filled("", secret.length, "0123456789abcdef");
  const padding = /^[\w+/-]{16,}(={0,2})$/.exec(secret)?.[1];
  // Keep a capital, a digit and a symbol if the secret has them, because password rules require them. "!" needs no
  // escaping in a URL.
  const start = (/[A-Z]/.test(secret) ? "Placeholder" : WORD) + (/\d/.test(secret) ? "0" : "");
  if (padding !== undefined) return filled(start, secret.length - padding.length, "x") + padding;
  return filled(/[^\w-]/.test(secret) ? `${start}!` : start, secret.length, "x");
}
