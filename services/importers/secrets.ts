/** Removes the secrets from steps. */
import type { Step } from "../flows/flow.ts";
import { Placeholders, UUID } from "../project/placeholders.ts";
import { looksRandom, withoutSecrets } from "../project/secrets.ts";
import { type Field, fieldsOf, mapFields, PASSWORD_NAME } from "./fields.ts";

const REFERENCES = /(\{\{[\w-]+\.(?:body|headers|cookies)[^{}]*\}\})/;
/** A segment of a path after which an identifier is a secret. */
const BEFORE_SECRET = /token|reset|verif|confirm|invit|activat|secret|password|session|hook/i;
/** The variables of a program with such names are secrets. The fields of a request usually are not. */
const PLAIN_NAME = /^(?:keys?|idempotency[_-]?key|x-idempotency-key|private|sign|content-type|accept|origin)$/i;
/** Secrets of people, which no program has in its environment. */
const PERSONAL_NAME = /^(?:t?otp|cv[vc]2?|ssn|card_?number)$/i;
/** A shorter secret is replaced only under its own name, since it may be a plain word elsewhere. */
const RECOGNIZED_LENGTH_MIN = 8;

/** Equal secrets get equal placeholders. A placeholder is never replaced again. */
export class Secrets {
  readonly #placeholders: Placeholders = new Placeholders();
  readonly #passwords: Map<string, string> = new Map();
  readonly #replaced: Map<string, string> = new Map();

  /** The steps without secrets. A secret is also replaced where it appears under a harmless name. */
  removedFrom(steps: readonly Step[]): Step[] {
    for (const field of steps.flatMap(fieldsOf)) this.#ofField(field);
    return steps.map((step) => mapFields(step, (field) => this.#ofField(field)));
  }

  /** The value of a field or variable with this name. */
  of(name: string, value: string): string {
    if (value === "" || [...this.#passwords.values()].includes(value)) return value;
    const parts = value.split(REFERENCES);
    if (parts.length > 1) return parts.map((part, i) => (i % 2 === 1 ? part : this.#ofText(part))).join("");
    const masked = PASSWORD_NAME.test(name)
      ? this.#password(value)
      : PERSONAL_NAME.test(name)
        ? this.#placeholders.of(value)
        : (this.#replaced.get(value) ?? withoutSecrets(PLAIN_NAME.test(name) ? "" : name, value, this.#placeholders));
    if (masked !== value && value.length >= RECOGNIZED_LENGTH_MIN) this.#replaced.set(value, masked);
    return masked;
  }

  #ofField({ place, name, value }: Field): string | number {
    if (typeof value === "number") {
      const masked = Number(this.of(PASSWORD_NAME.test(name) ? "pin" : name, String(value)));
      return Number.isFinite(masked) ? masked : 1;
    }
    if (place === "path") return this.#ofSegment(name, value);
    if (place === "body" && name === "") return this.#ofText(value);
    if (place !== "header") return UUID.test(value) && /ids?$/i.test(name) ? value : this.of(name, value);
    if (name === "cookie") return value.replace(/([^=; ]+)=([^;]*)/g, (_, key, text) => `${key}=${this.of(key, text)}`);
    const [, user, password] = /^(.*?):(.*)$/s.exec(atobOf(/^Basic (\S+)$/i.exec(value)?.[1] ?? "")) ?? [];
    if (user === undefined) return this.of(name, value);
    const account = password === "" ? this.#placeholders.of(user) : this.of("", user);
    return `Basic ${Buffer.from(`${account}:${this.of("password", password!)}`).toString("base64")}`;
  }

  #ofSegment(before: string, value: string): string {
    const isIdentifier = (UUID.test(value) || /^[\da-f]{24}$/.test(value)) && !BEFORE_SECRET.test(before);
    if (isIdentifier || REFERENCES.test(value)) return value;
    return looksRandom(value) ? this.#placeholders.of(value) : (this.#replaced.get(value) ?? value);
  }

  /** Free text, XML, or JSON that does not parse. */
  #ofText(text: string): string {
    const named = /(<([\w:-]+)(?:\s[^<>]*)?>)([^<>]+)(?=<\/)|("([\w-]+)"\s*:\s*")((?:[^"\\]|\\.)*)/g;
    const masked = text.replace(named, (_, tag, tagName, content, key, keyName, value) =>
      tag === undefined ? key + this.of(keyName, value) : tag + this.of(tagName, content),
    );
    return masked === text && !REFERENCES.test(text) ? withoutSecrets("", text, this.#placeholders) : masked;
  }

  /** It has both cases, digits and a symbol, and 16 characters. */
  #password(secret: string): string {
    if (!this.#passwords.has(secret)) this.#passwords.set(secret, `Placeholder!7q${this.#passwords.size + 10}`);
    return this.#passwords.get(secret)!;
  }
}

function atobOf(text: string): string {
  return Buffer.from(text, "base64").toString();
}
