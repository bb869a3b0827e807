/**
 * Moves secrets whose real values a test needs out of command-line flags and flows, and into `SEEDBED_SECRET_*`
 * variables (services/secret-variables.ts).
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { loadedSecrets, SECRET } from "../../runtime/text/secrets.ts";
import type { Flow, Step } from "../flows/flow.ts";
import { unescaped, valuesIn } from "../flows/html.ts";
import { isSecretName } from "../project/harmless.ts";
import { looksRandom, PEM_KEY, Placeholders } from "../project/placeholders.ts";
import { withoutPasswords } from "../project/secrets.ts";
import { lookUpSecret, SECRETS_FOLDER, secretNamesIn } from "../secret-variables.ts";
import { type Field, mapFields, PROTOCOL_HEADER } from "./fields.ts";
import { REFERENCES, Secrets } from "./secrets.ts";

type IsPublic = (text: string) => boolean;

/**
 * Matches references to variables that Seedbed or the shell sets, such as `$PORT`, and a value that is only a variable
 * reference.
 */
const OWN_VARIABLE =
  /\$\{?(?:PORT|HOME|PATH|PWD|(?:DATABASE|REDIS)_URL|PG[A-Z]+|MYSQL_[A-Z_]+)\b\}?|^\$\{?[A-Z_]+\}?$/g;
const SHELL_WORD = /(?:[^\s'"\\;&|<>()]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+/gs;
/**
 * Matches the text just before a password that a command passes without naming it, as in `mysql -p` or `redis-cli -a`.
 */
const BEFORE_PASSWORD =
  /(?:\b(?:mysql|mariadb)[^;&|]*\s-p|\b(?:redis|valkey)-cli[^;&|]*\s-a\s+|\bsshpass\s+-p\s*|\b(?:identified by|bearer|basic)\s+|\s(?:-u|--user)\s+[^\s:]+:)$/i;
/**
 * Matches the names of fields that look random but are not secret: the content of an upload, idempotency keys and
 * request ids.
 */
const NO_SECRET = /^base64$|idempoten|request[-_]?id$/i;

export class SecretKeeper {
  /** Maps each secret to the name of the variable that replaces it. */
  readonly #names: Map<string, string> = new Map();
  readonly #placeholders: Placeholders;
  readonly #folder: string;
  readonly #taken: readonly string[];
  /** The names of the variables and flags in which a server's password was replaced by a placeholder. */
  readonly #replaced: Set<string> = new Set();

  /**
   * The secret variables that `flows` mention count as taken, even if they are not set on this machine. `save` stores
   * the secrets below `folder`.
   */
  constructor(placeholders: Placeholders, flows: readonly Flow[] = [], folder: string = ".") {
    this.#folder = folder;
    this.#placeholders = placeholders;
    this.#taken = secretNamesIn(flows);
  }

  /**
   * Returns the value of an environment variable with its secrets replaced by variable references. A password in a
   * server's URL just gets a placeholder, because Seedbed's private servers accept any password.
   */
  ofVariable(name: string, given: string): string {
    const sample = given.replace(OWN_VARIABLE, "1");
    const hasPassword = withoutPasswords(sample, this.#placeholders) !== sample;
    const value = hasPassword ? withoutPasswords(given, this.#placeholders) : given;
    if (hasPassword) this.#replaced.add(name);
    if (value.includes("/") && fs.existsSync(value)) return value;
    const field = { place: "body", name, owner: "", value: sample } as const;
    const parts = secretsIn(field, this.#placeholders.isPublic);
    return this.#without(
      name,
      value,
      parts.filter((part) => !hasPassword || !this.#placeholders.find(part)),
    );
  }

  /**
   * Returns a shell command with its secrets replaced by variable references. Options, file names and plain words are
   * kept, unless they follow the name of a secret.
   */
  ofCommand(command: string, outer = ""): string {
    return command.replace(SHELL_WORD, (word, at: number) => {
      const [, start = "", key, rest = word] = /^(([\w.-]+)=|-[a-z](?=.)|[\w.-]+:(?!\/\/)(?=.))(.*)$/s.exec(word) ?? [];
      const quote = /^(["'])[^"']*\1$|^(["']).*\2$/s.test(rest) ? rest[0]! : "";
      const text = rest.slice(quote.length, rest.length - quote.length);
      const before = outer + command.slice(0, at);
      const name = key ?? /(?<![^\s"'])([\w-]+)["']?:?\s+$/.exec(before)?.[1] ?? "";
      const isPassword = [before, before + start].some((each) => BEFORE_PASSWORD.test(each));
      const isNamed = isSecretName(name) && (key !== undefined || !word.startsWith("-"));
      if (isPassword || isNamed || (key !== undefined && !key.startsWith("-") && !/^\s*-/.test(text)))
        return start + quote + this.ofVariable(isPassword ? "password" : name, text) + quote;
      if (quote !== "" && /\s/.test(text)) return start + quote + this.ofCommand(text, `${before} `) + quote;
      const whole = key === undefined ? start + text : text;
      const isPlainWord = whole
        .split(/[^a-z\d]+/i)
        .every((piece) => /^(?:[A-Z]?[a-z]*|[A-Z]+|\d{1,5}|X\w+)$/.test(piece));
      const isFile = [".", ...(process.env["PATH"] ?? "").split(":")].some((each) =>
        fs.existsSync(path.resolve(each, whole)),
      );
      if (isFile || (isPlainWord && !looksRandom(whole) && !/:.*[@=]/.test(whole))) return word;
      const hidden = this.ofVariable(name.startsWith("-") ? name : "argument", whole);
      return hidden === whole
        ? word
        : key === undefined && start !== ""
          ? word.replace(start + text, () => hidden)
          : start + quote + hidden + quote;
    });
  }

  /**
   * Returns the flow with its secrets replaced by variable references. Besides values known to be public, plain text is
   * kept if one of `responses` contains it, because no response shows a password. Without `responses`, all plain text
   * is kept.
   */
  ofFlow(flow: Flow, responses?: readonly string[]): Flow {
    const wordsOf = (text: string): string =>
      ` ${text
        .replace(/\\[nrt]|[^\p{L}\d]+/gu, " ")
        .trim()
        .toLowerCase()} `;
    const shown = (responses ?? []).map((text) =>
      wordsOf(unescaped(text).replace(/\\u(\w{4})/g, (_, hex) => String.fromCharCode(Number(`0x${hex}`)))),
    );
    const passwords = new Set(responses?.flatMap((text) => valuesIn(text, "/").passwords));
    const isShown: IsPublic = (text) =>
      isPlainText(text) && (responses === undefined || shown.some((page) => page.includes(wordsOf(text))));
    const isPublic: IsPublic = (text) => this.#placeholders.isPublic(text) || isShown(text);
    const hidden = (field: Field): string | number => {
      const { place, name, value } = field;
      if (NO_SECRET.test(name) || (place === "header" && PROTOCOL_HEADER.test(name))) return value;
      const typed = place !== "path" && passwords.has(name) ? { ...field, name: "password" } : field;
      const parts = secretsIn(typed, name === "cookie" ? () => false : isPublic);
      if (parts.length === 0) return value;
      const text = this.#without(name, String(value), parts);
      return typeof value === "number" ? text.replace("}}", ".number}}") : text;
    };
    return this.withoutKnown({ ...flow, steps: flow.steps.map((step) => mapFields(step, hidden)) });
  }

  /** Returns the flow with the secrets found so far replaced, in whichever field they appear. */
  withoutKnown(flow: Flow): Flow {
    const hidden = ({ place, name, value }: Field): string | number =>
      typeof value === "string" ? this.inText(value, place === "path" ? "" : name) : value;
    const named = (route: string): string => this.inText(route).replace(SECRET, ":secret");
    const steps = flow.steps.map((given): Step => {
      const step = mapFields(given, hidden);
      const route = step.route ?? step.request.split("?")[0]!;
      return named(route) === route ? step : { ...step, route: named(route) };
    });
    const isSame = JSON.stringify(steps) === JSON.stringify(flow.steps);
    return { ...flow, name: named(flow.name), steps: isSame ? flow.steps : steps };
  }

  /**
   * Replaces the secrets found so far in a text. Unless `name` suggests a secret, a short or all-lower-case secret is
   * kept, because it may occur by chance.
   */
  inText(text: string, name = ""): string {
    const isDistinct = (each: string): boolean => isSecretName(name) || (each.length >= 8 && /[^a-z]/.test(each));
    const known = [...this.#names.keys()].filter(isDistinct);
    const decoded = Buffer.from(/^Basic (\S+)$/i.exec(text)?.[1] ?? "", "base64");
    const parts = known.some((each) => decoded.includes(each)) ? [text] : known.filter((each) => text.includes(each));
    return this.#without(name, text, parts);
  }

  /**
   * Saves the values of the secret variables that `written` mentions, in a folder that git ignores. Returns the lines
   * to print.
   */
  save(written: unknown): string[] {
    const folder = path.join(this.#folder, SECRETS_FOLDER);
    const used = secretNamesIn(written);
    const secrets = [...this.#names].filter(([, name]) => used.includes(name));
    try {
      for (const [secret, name] of secrets) {
        fs.mkdirSync(folder, { recursive: true });
        fs.writeFileSync(path.join(folder, ".gitignore"), "*\n");
        fs.writeFileSync(path.join(folder, name), `${secret}\n`, { mode: 0o600 });
      }
    } catch (error) {
      throw new UsageError(`${folder} cannot be written (${(error as NodeJS.ErrnoException).code}).`);
    }
    const lines = [
      `replaced possible secrets by ${secrets.map(([, name]) => `{{${name}}}`).join(", ")}`,
      `  Their values are in ${folder}, which git ignores. In CI, set these variables.`,
      "  To keep a value in the file, write it in the place of its {{…}}.",
    ];
    return secrets.length === 0 ? [] : lines;
  }

  get replacedLines(): string[] {
    const names = [...this.#replaced].join(", ");
    return names === ""
      ? []
      : [
          `replaced the password in ${names} by a placeholder, since the private servers accept any. To keep it, edit the scenario.`,
        ];
  }

  /**
   * Replaces each of `parts` in `text` by a variable reference. If a part occurs only in encoded form, replaces the
   * whole text except for its existing references.
   */
  #without(label: string, text: string, parts: readonly string[]): string {
    if (parts.length === 0) return text;
    const escaped = parts.toSorted((x, y) => y.length - x.length).map((part) => part.replace(/\W/g, "\\$&"));
    const pattern = parts.every((part) => text.includes(part)) ? new RegExp(escaped.join("|"), "g") : /.+/gs;
    const pieces = parts.includes(text) ? [text] : text.split(REFERENCES);
    return pieces
      .map((piece, i) =>
        i % 2 === 1 ? piece : piece.replace(pattern, (secret) => `{{${this.#nameOf(label, secret)}}}`),
      )
      .join("");
  }

  #nameOf(label: string, secret: string): string {
    const stem = `SEEDBED_SECRET_${(label.match(/[a-z\d]+/gi)?.join("_") ?? "value").toUpperCase().slice(0, 60)}`;
    for (let i = 1; !this.#names.has(secret); i++) {
      const name = i === 1 ? stem : `${stem}_${i}`;
      const stored = lookUpSecret(name, this.#folder);
      const isFree = stored === undefined ? !this.#taken.includes(name) : stored === secret;
      if (isFree && ![...this.#names.values()].includes(name)) this.#names.set(secret, name);
    }
    loadedSecrets.set(this.#names.get(secret)!, secret);
    return this.#names.get(secret)!;
  }
}

/** Returns the parts of a field's value that may be secret. */
function secretsIn(field: Field, isPublic: IsPublic): string[] {
  const secrets = new Secrets(new Placeholders(isPublic));
  if (/^(?:\d|true|false)$/.test(String(field.value)) || secrets.ofField(field) === field.value) return [];
  const text = String(field.value);
  const parts = secrets.originals.filter((part) => part !== "");
  // Passwords that begin with "Placeholder!" are Seedbed's own placeholders, and not secret.
  return parts.length === 0 || text.search(PEM_KEY) >= 0
    ? [text]
    : parts.filter((part) => !part.startsWith("Placeholder!"));
}

/** Returns true if a text consists only of words and short numbers, unlike a key or a strong password. */
function isPlainText(text: string): boolean {
  const isPlain = (piece: string): boolean => piece.length < 7 || (/^\P{N}*$/u.test(piece) && !looksRandom(piece));
  return text.split(/[\s/_.,:-]+/).every(isPlain) && !looksRandom(text.replace(/\s/g, "-"));
}
