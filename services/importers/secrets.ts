/** Removes the secrets from steps. */
import type { Step } from "../flows/flow.ts";
import { isPlainSegment, isSecretName } from "../project/harmless.ts";
import { Placeholders, UUID } from "../project/placeholders.ts";
import { withoutSecrets } from "../project/secrets.ts";
import { ACCOUNT_NAME, type Field, fieldsOf, mapFields, PASSWORD_NAME } from "./fields.ts";

export const REFERENCES: RegExp =
  /(\{\{(?:[\w-]+\.(?:body|headers|cookies|html|captures|jar|mail|calls)|SEEDBED_SECRET_)[^{}]*\}\}|\$(?:id|n|key)\b)/;
const GRAPHQL = /^(?:\s|#.*\n)*(?:(?:query|mutation|subscription|fragment)\b[^{]*)?\{[\s\S]*\}\s*$/;
/** A string with the name before it, or a comment. */
const LITERAL = /(?<=(?:(\w+)\s*:\s*)?)(?:"""([\s\S]*?)"""|"((?:[^"\\]|\\.)*)"|#(.*))/g;
const BARE_PARAMETER = /(?<=\?(?:.*&)?)[^&=]+(?=&|$)/g;
/** A segment of a path after which an identifier is a secret. */
const BEFORE_SECRET = /token|reset|verif|confirm|invit|activat|secret|password|session|hook/i;
/** A shorter secret is replaced only under its own name, since it may be a plain word elsewhere. */
const RECOGNIZED_LENGTH_MIN = 8;
/** A larger integer may be a code, unless its name is that of a quantity. */
const NUMBER_MAX = 100_000;

/** Equal secrets get equal placeholders. A placeholder is never replaced again. */
export class Secrets {
  readonly #ofProject: Placeholders;
  readonly #placeholders: Placeholders;
  /** The values that some field has kept, such as the name of a user. */
  readonly #plain: Set<string> = new Set();
  readonly #names: Set<string> = new Set();
  readonly #declared: Set<string> = new Set();
  readonly #passwords: Map<string, string> = new Map();
  readonly #replaced: Map<string, string> = new Map();

  /** `ofProject` has the secrets of the programs' variables, which must still match those of the requests. */
  constructor(ofProject: Placeholders = new Placeholders()) {
    this.#ofProject = ofProject;
    this.#placeholders = ofProject.fork();
  }

  /** The secrets that have been replaced. */
  get originals(): string[] {
    return [...this.#passwords.keys(), ...this.#placeholders.originals];
  }

  /** The names of their fields. */
  get names(): string[] {
    return [...this.#names];
  }

  /** The source says that the header or parameter with this name holds a credential. */
  declare(name: string): void {
    this.#declared.add(name.toLowerCase());
  }

  /** Returns a value that is no secret, such as an invented one, and keeps it from then on. */
  kept(value: string): string {
    if (value !== "password") this.#placeholders.keep(value);
    return value;
  }

  /** The steps without secrets. A secret is also replaced where it appears under a harmless name. */
  removedFrom(steps: readonly Step[]): Step[] {
    if (this.#ofProject.keepsAll) return [...steps];
    for (const field of steps.flatMap(fieldsOf)) this.ofField(field);
    return steps
      .map((step) => mapFields(step, (field) => this.ofField(field)))
      .map((step) => ({
        ...step,
        request: step.request.replace(BARE_PARAMETER, (text) => this.#ofSegment("token", text)),
      }));
  }

  /** The value of a field or variable with this name. */
  of(name: string, value: string): string {
    if (value === "" || this.#ofProject.keepsAll || [...this.#passwords.values()].includes(value)) return value;
    if (
      (name === "query" || (name === "" && !/^\s*\{/.test(value))) &&
      GRAPHQL.test(value) &&
      !/^\s*\{\s*["'{]/.test(value)
    )
      return this.#ofGraphql(value);
    if (REFERENCES.test(value)) return this.#ofTemplate(name, value);
    const isSecret = isSecretName(name) || PASSWORD_NAME.test(name);
    if (this.#plain.has(value) && !this.#replaced.has(value) && !isSecret) return value;
    // "password" is also what an undefined variable becomes, and must pass the rules for passwords.
    const shared = value === "password" ? undefined : this.#ofProject.find(value);
    const masked = PASSWORD_NAME.test(name)
      ? (shared ?? (this.#ofProject.isIssued(value) ? value : this.#password(value)))
      : (this.#replaced.get(value) ??
        (shared !== undefined && !this.#ofProject.isPublic(value)
          ? shared
          : withoutSecrets(name, value, this.#placeholders)));
    if (masked !== value) this.#names.add(name || "a path or text");
    if (masked === value) this.#plain.add(value);
    else if (value.length >= RECOGNIZED_LENGTH_MIN && isSecret) this.#replaced.set(value, masked);
    return masked;
  }

  ofNumber(name: string, value: number): number {
    if (!isSecretName(name) && (Math.abs(value) < NUMBER_MAX || !Number.isInteger(value))) return value;
    const masked = Number(this.of(PASSWORD_NAME.test(name) ? "pin" : name, String(value)));
    return Number.isFinite(masked) ? masked : 1;
  }

  ofField({ place, name, value }: Field): string | number {
    if (typeof value === "number") return this.ofNumber(name, value);
    if (place === "path") return this.#ofSegment(name, value);
    if (place !== "body" && this.#declared.has(name.toLowerCase())) return this.of("secret", value);
    if (place !== "header") return this.of(ACCOUNT_NAME.test(name) ? "user" : name, value);
    if (/^(?:accept-language|sec-fetch-site)$/.test(name)) return value;
    if (name === "cookie") return value.replace(/([^=; ]+)=([^;]*)/g, (_, key, text) => `${key}=${this.of(key, text)}`);
    const [, user, password] = /^(.*?):(.*)$/s.exec(atobOf(/^Basic (\S+)$/i.exec(value)?.[1] ?? "")) ?? [];
    if (user === undefined) return this.of(name, value);
    const account = password === "" ? this.#placeholders.of(user) : this.of("user", user);
    return `Basic ${Buffer.from(`${account}:${this.of("password", password!)}`).toString("base64")}`;
  }

  #ofSegment(before: string, value: string): string {
    const isIdentifier = (UUID.test(value) || /^[\da-f]{24}$/.test(value)) && !BEFORE_SECRET.test(before);
    if (isIdentifier) return value;
    if (!isPlainSegment(value)) return this.of("", value);
    if (this.#ofProject.isPublic(value)) return value;
    const known = this.#replaced.get(value) ?? this.#ofProject.find(value);
    // A body may name the resource that a later path has.
    if (known === undefined) this.#plain.add(value);
    return known ?? value;
  }

  #ofGraphql(document: string): string {
    return document.replace(LITERAL, (all, name = "", block, string, comment) => {
      const text: string = block ?? string ?? comment;
      return all.replace(text, () => this.of(name, text));
    });
  }

  /** References stay. */
  #ofTemplate(name: string, template: string): string {
    if (this.#placeholders.isIssued(template)) return template;
    const sample = template
      .split(REFERENCES)
      .map((part, i) => (i % 2 === 1 ? "1" : part))
      .join("");
    if (withoutSecrets(name, sample, this.#placeholders.fork()) === sample) return template;
    // The names in JSON and XML, and the scheme of a credential, stay too.
    const words = /^(?:Bearer|Token|JWT) |<\/?[\w:-]+|\s[\w:-]+=(?=["'])|"[\w-]+"\s*:|([^\s"'<>{}[\],/]+)/gi;
    const masked = (part: string): string =>
      part.replace(words, (all, word) => (word === undefined ? all : this.of("", word)));
    return template
      .split(REFERENCES)
      .map((part, i) => (i % 2 === 1 ? part : masked(part)))
      .join("");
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
