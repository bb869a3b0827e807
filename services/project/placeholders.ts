/** Values that replace secrets. Programs validate their settings, so each has the form of the secret that it replaces. */
import { createPublicKey, generateKeyPairSync, type KeyObject } from "node:crypto";

export const UUID: RegExp = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
export const PEM_KEY: RegExp = /-----BEGIN ([A-Z ]*)(PRIVATE|PUBLIC) KEY-----[\s\S]*?(?:-----END[A-Z ]*-----|$)/g;

const WORD = "placeholder";
/** Client libraries check the prefixes of their services' keys. */
const PREFIX = /^(?:[sprw]k[_-](?:live_|test_)?|whsec_|gh[pousr]_|xox[a-z]-|re_|SG\.|AC(?=[\da-f]{32}$)|base64:)/;
const JWT = /^eyJ[\w-]+\.[\w-]+\.[\w-]*$/;

/** Equal secrets get equal placeholders, and different ones differ. Only the form of a secret shows in its placeholder. */
export class Placeholders {
  readonly #bySecret: Map<string, string> = new Map();
  readonly #issued: Set<string> = new Set();
  /** By the original public key, so that the two halves of a pair still match. */
  readonly #keys: Map<string, KeyObject> = new Map();

  /** Whether the project's code contains a text. */
  readonly isPublic: (text: string) => boolean;

  /** Importers leave all values as they are, because real seeds accept no placeholder. */
  readonly keepsAll: boolean;

  constructor(isPublic: (text: string) => boolean = () => false, keepsAll: boolean = false) {
    this.keepsAll = keepsAll;
    this.isPublic = isPublic;
  }

  get originals(): string[] {
    return [...this.#bySecret.keys()];
  }

  /** A copy, which gives the secrets so far the same placeholders. */
  fork(): Placeholders {
    const copy = new Placeholders(this.isPublic);
    for (const [secret, text] of this.#bySecret) copy.#bySecret.set(secret, text);
    for (const text of this.#issued) copy.keep(text);
    return copy;
  }

  /** Declares a value that was made for the test. It is never replaced. */
  keep(value: string): void {
    this.#issued.add(value);
  }

  isIssued(value: string): boolean {
    return this.#issued.has(value);
  }

  /** Undefined unless the secret has been replaced. */
  find(secret: string): string | undefined {
    return this.#bySecret.get(secret);
  }

  /** For a value that may as well be a title or a code, whose length and pattern a program checks. */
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

  /** Replaces each PEM key in the text by a new one of its type. Line breaks that were written as \n stay so. */
  withNewKeys(text: string): string {
    return text.replace(PEM_KEY, (pem, _kind, half: string) => {
      const key = this.#keyFor(pem.replaceAll("\\n", "\n"));
      if (key === null) return WORD;
      const [part, type] = half === "PUBLIC" ? [createPublicKey(key), "spki" as const] : [key, "pkcs8" as const];
      const written = String(part.export({ type, format: "pem" })).trim();
      return pem.includes("\\n") ? written.replaceAll("\n", "\\n") : written;
    });
  }

  /** Null for a key that is incomplete or encrypted. */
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

/** Letters and digits replace those of the text, so that its length, its cases and its separators stay. */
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
  // Rules for passwords ask for capitals, digits and symbols. This symbol needs no escape in a URL.
  const start = (/[A-Z]/.test(secret) ? "Placeholder" : WORD) + (/\d/.test(secret) ? "0" : "");
  if (padding !== undefined) return filled(start, secret.length - padding.length, "x") + padding;
  return filled(/[^\w-]/.test(secret) ? `${start}!` : start, secret.length, "x");
}
