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

  of(secret: string): string {
    if (this.#issued.has(secret)) return secret;
    if (!this.#bySecret.has(secret)) {
      let serial = 0;
      const isTaken = (text: string): boolean => this.#issued.has(text) || (/^\d+$/.test(text) && text === secret);
      while (serial <= this.#issued.size && isTaken(shaped(secret, serial))) serial++;
      this.#bySecret.set(secret, shaped(secret, serial));
      this.#issued.add(shaped(secret, serial));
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
      const [type, options] = [original.asymmetricKeyType as "rsa", { modulusLength: modulusLength!, namedCurve }];
      if (!this.#keys.has(id)) this.#keys.set(id, generateKeyPairSync(type, options).privateKey);
      return this.#keys.get(id)!;
    } catch {
      return null;
    }
  }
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
