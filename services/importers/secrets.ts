/** Replaces the secrets in steps with placeholders. */
import type { Step } from "../flows/flow.ts";
import { isPlainSegment, isSecretName } from "../project/harmless.ts";
import { Placeholders, UUID } from "../project/placeholders.ts";
import { withoutSecrets } from "../project/secrets.ts";
import { ACCOUNT_NAME, type Field, fieldsOf, mapFields, PASSWORD_NAME } from "./fields.ts";

export const REFERENCES: RegExp =
  /(\{\{(?:[\w-]+\.(?:body|headers|cookies|html|captures|jar|mail|calls)|SEEDBED_SECRET_)[^{}]*\}\}|\$(?:id|n|key)\b)/;
const GRAPHQL = /^(?:\s|#.*\n)*(?:(?:query|mutation|subscription|fragment)\b[^{]*)?\{[\s\S]*\}\s*$/;
/** Matches a string literal or a comment in a GraphQL document. Captures the name of the argument before a string. */
const LITERAL = /(?<=(?:(\w+)\s*:\s*)?)(?:"""([\s\S]*?)"""|"((?:[^"\\]|\\.)*)"|#(.*))/g;
const BARE_PARAMETER = /(?<=\?(?:.*&)?)[^&=]+(?=&|$)/g;
/** Matches a path segment after which an id is treated as a secret, as in /reset/<id>. */
const BEFORE_SECRET = /token|reset|verif|confirm|invit|activat|secret|password|session|hook/i;
/**
 * Minimum length for a secret to be replaced under other field names too. A shorter secret may be an ordinary word
 * elsewhere.
 */
const RECOGNIZED_LENGTH_MIN = 8;
/** An integer of this size or larger may be a secret code, unless its field is named like a quantity. */
const NUMBER_MAX = 100_000;

/**
 * Replaces secrets with placeholders. Equal secrets get equal placeholders, and a placeholder is never replaced again.
 */
export class Secrets {
  readonly #ofProject: Placeholders;
  readonly #placeholders: Placeholders;
  /**
   * The values that were left unchanged in some field, such as a username. They are kept in other non-secret fields
   * too.
   */
  readonly #plain: Set<string> = new Set();
  readonly #names: Set<string> = new Set();
  readonly #declared: Set<string> = new Set();
  readonly #passwords: Map<string, string> = new Map();
  readonly #replaced: Map<string, string> = new Map();

  /**
   * `ofProject` holds the placeholders for secrets in the programs' environment variables. A request with the same
   * secret gets the same placeholder, so the two still match.
   */
  constructor(ofProject: Placeholders = new Placeholders()) {
    this.#ofProject = ofProject;
    this.#placeholders = ofProject.fork();
  }

  /** The secrets that have been replaced. */
  get originals(): string[] {
    return [...this.#passwords.keys(), ...this.#placeholders.originals];
  }

  /** The names of the fields in which secrets were replaced. */
  get names(): string[] {
    return [...this.#names];
  }

  /** Marks the header or query parameter with this name as holding a credential, because the imported file says so. */
  declare(name: string): void {
    this.#declared.add(name.toLowerCase());
  }

  /** Marks a value, such as an invented one, as not secret so that it is never replaced. Returns the value. */
  kept(value: string): string {
    if (value !== "password") this.#placeholders.keep(value);
    return value;
  }

  /** Returns the steps with their secrets replaced, even where a secret appears in a field with a harmless name. */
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

  /** Returns the value of the field or variable `name`, with any secrets replaced by placeholders. */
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
    // Do not reuse the project's placeholder for the value "password". Undefined password variables get that value too,
    // and its replacement must satisfy password rules.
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
    // Keep this segment in later bodies too, so that a body and a path still name the same resource.
    if (known === undefined) this.#plain.add(value);
    return known ?? value;
  }

  #ofGraphql(document: string): string {
    return document.replace(LITERAL, (all, name = "", block, string, comment) => {
      const text: string = block ?? string ?? comment;
      return all.replace(text, () => this.of(name, text));
    });
  }

  /** Replaces the secrets in a value that contains references, leaving the references intact. */
  #ofTemplate(name: string, template: string): string {
    if (this.#placeholders.isIssued(template)) return template;
    const sample = template
      .split(REFERENCES)
      .map((part, i) => (i % 2 === 1 ? "1" : part))
      .join("");
    if (withoutSecrets(name, sample, this.#placeholders.fork()) === sample) return template;
    // Mask word by word, but keep JSON keys, XML tag and attribute names, and a scheme such as "Bearer".
    const words = /^(?:Bearer|Token|JWT) |<\/?[\w:-]+|\s[\w:-]+=(?=["'])|"[\w-]+"\s*:|([^\s"'<>{}[\],/]+)/gi;
    const masked = (part: string): string =>
      part.replace(words, (all, word) => (word === undefined ? all : this.of("", word)));
    return template
      .split(REFERENCES)
      .map((part, i) => (i % 2 === 1 ? part : masked(part)))
      .join("");
  }

  /**
   * Returns the placeholder for a password. It has 16 characters, with both cases, digits and a symbol, to satisfy the
   * usual rules.
   */
  #password(secret: string): string {
    if (!this.#passwords.has(secret)) this.#passwords.set(secret, `Placeholder!7q${this.#passwords.size + 10}`);
    return this.#passwords.get(secret)!;
  }
}

function atobOf(text: string): string {
  return Buffer.from(text, "base64").toString();
}
