/** Extracts hints about valid requests from a program's source code, schemas and seed data. */
import type { PlainJson } from "../../checkers/history.ts";
import { choicesIn, type Field, type Hint, hintIn } from "./hints.ts";
import { distinct, escaped, kindOf, plain, wordsOf } from "./words.ts";

export type SeededAccount = { readonly email: string; readonly password: string };

const BODY = "(?:req|request|ctx|c|context)(?:\\.req|\\.request)?\\.(?:body\\b|json\\(\\))";
const FIELD = new RegExp(`${BODY}\\??\\.(\\w+)\\b(?!\\()`, "g");
const DESTRUCTURED = new RegExp(`\\{([^{}]*)\\}\\s*=\\s*(?:await\\s+)?${BODY}(?:\\??\\.(\\w+)\\b(?!\\())?`, "g");
const LIBRARY = "(?:z|Joi|yup|Yup|Type|t|v|S|vine)\\s*\\.";
/**
 * Matches field declarations such as `title: z.string()`, `title: Joi.string()`, `title: Type.String()` and `title: {
 * type: "string" }`.
 */
const DECLARED = new RegExp(`(\\w+)["']?:\\s*(?:${LIBRARY}(?![oO]bject)|\\{\\s*type:\\s*["'](?!object))`, "g");
const SCHEMA = /\bconst\s+(\w+)\s*=\s*(?:\w+\.[oO]bject\()?\{[\s\S]{0,2000}?\}\)?;/g;
const COLUMN_TYPE = "(?:big|small)?int(?:eger)?|numeric|decimal|double|bool(?:ean)?|uuid|timestamp\\w*|date";
const ADDRESS = /["'`]([\w.+-]+@[\w-]+(?:\.[\w-]+)+)["'`]|username["']?\s*[:=]\s*["'`](\w+)["'`]/g;
const PASSWORD = /(?:passw(?:or)?d\w*["']?\s*[:=]\s*|hash\w*\(\s*)(["'`])(?!\$)((?:(?!\1|\$\{)[^\s\\]){3,40})\1/gi;
/** Number of characters after a seeded email address that are searched for "admin", as part of the same account. */
const RECORD_CHARS = 150;
const SEEDED_MAX = 5;

export class Sources {
  readonly files: readonly string[];
  readonly text: string;
  readonly #seeds: readonly string[];
  readonly env: { readonly [name: string]: string };
  /** The program's source code, followed by its migrations and seed files. */
  readonly #whole: string;
  readonly #hints: Map<string, Hint> = new Map();

  /**
   * `files` are the contents of the program's source files, and `seeds` the contents of its migrations and seed files.
   */
  constructor(files: readonly string[], seeds: readonly string[] = [], env: { readonly [name: string]: string } = {}) {
    this.#seeds = seeds;
    this.env = env;
    this.#whole = [...files, ...seeds].join("\n");
    this.files = files;
    this.text = files.join("\n");
  }

  /** Returns the body fields that a handler's source reads, and the fields of the schemas that it mentions. */
  fieldsOf(handler: string): Field[] {
    const words = new Set(handler.match(/\w+/g));
    const schemas = [...this.text.matchAll(SCHEMA)].filter(([, name]) => words.has(name!)).map(([source]) => source);
    const text = [handler, ...schemas.filter((each) => !/\b(?:params|query|querystring|response)\s*:/.test(each))].join(
      "\n",
    );
    const paths = [
      ...[...text.matchAll(FIELD)].map(([, name]) => [name!]),
      ...[...text.matchAll(DESTRUCTURED)].flatMap(([, names, parent]) =>
        [...names!.matchAll(/(?:^|,)\s*(\w+)/g)].map(([, name]) => (parent === undefined ? [name!] : [parent, name!])),
      ),
      ...[...text.matchAll(DECLARED)].map(([, name]) => [name!]).filter(([name]) => !/^(?:body|schema)$/.test(name!)),
    ];
    return distinct(paths).map((path) => ({ path, hint: declaredIn(text, path.at(-1)!) }));
  }

  /**
   * Returns the constraints from the first declaration found of a field with this name. That declaration may belong to
   * another route.
   */
  hintOf(name: string): Hint {
    if (!this.#hints.has(name)) this.#hints.set(name, declaredIn(this.#whole, name));
    return this.#hints.get(name)!;
  }

  /**
   * Returns likely values of a field: the members of lists and enums that are named after it, and the strings that it
   * is compared with. With `isSure`, only the members of a list in `[…].includes(field)`.
   */
  choicesOf(name: string, isSure: boolean): PlainJson[] {
    const word = wordsOf(name).split(" ").map(escaped).join("_?");
    const lists = new RegExp(
      `${word}\\w*["']?[^\\n[({]{0,24}[[({]+(\\s*(?:\\w+\\s*[:=]\\s*)?["'][^\\])}]{1,300})`,
      "gi",
    );
    const included = new RegExp(`\\[([^\\]]{1,200})\\]\\.includes\\([\\w.]*${word}\\)`, "gi");
    const compared = new RegExp(`\\b${word}\\s*[!=]==?\\s*(["']\\w+["'])`, "gi");
    const found = (isSure ? [included] : [included, lists, compared]).flatMap((pattern) =>
      [...this.#whole.matchAll(pattern)]
        .map(([, list]) => choicesIn(list!))
        .filter((each) => each.length > 1 || pattern === compared),
    );
    return distinct(
      found.flat().filter((each) => /^[\w-]+$/.test(String(each)) && plain(String(each)) !== plain(name)),
    );
  }

  /**
   * Returns the kind of resource that a field refers to, from a foreign key with its name or a table that it is named
   * after. Undefined if there is neither.
   */
  kindReferredBy(field: string): string | undefined {
    const column = wordsOf(field).replaceAll(" ", "_?");
    const pattern = `\\b${column}\\b[^,;\\n]{0,60}?references "?(?:public\\W+)?(\\w+)|table\\W+(?:if not exists\\W+)?(${column.replace(/_\?ids?$/, "")}s?)\\b`;
    const found = new RegExp(pattern, "i").exec(this.#whole);
    return found === null ? undefined : kindOf(found[1] ?? found[2]!);
  }

  /** Returns the header names in the source code that match `pattern`, in lower case. */
  headers(pattern: RegExp): string[] {
    // Skip a quoted name followed by a colon and a value. That is a header that the service sends rather than reads.
    const named = [
      ...this.text.matchAll(
        /["'`]((?:\w+-)+\w+)["'`](?!\s*:\s*[^\s{])|(?:headers\.|(?:headers\[|header\(|req\.get\()["'`])([\w-]+)/gi,
      ),
    ];
    return distinct(
      named.map(([, dashed, word]) => (dashed ?? word)!.toLowerCase()).filter((name) => pattern.test(name)),
    );
  }

  /**
   * Returns the accounts that the application seems to seed: first from environment variables, then each email address
   * in the code with the nearest password, administrators first.
   */
  seeded(): SeededAccount[] {
    const configured = Object.entries(this.env).flatMap(([name, email]) => {
      const password = this.env[name.replace(/E?MAIL$|USER(?:NAME)?$/, "PASSWORD")];
      return /(?:ADMIN|SEED|ROOT|DEFAULT).*(?:MAIL|USER(?:NAME)?)$/.test(name) && password ? [{ email, password }] : [];
    });
    const written = [
      ...this.#seeds,
      ...this.files.filter((file) => !/@ApiProperty|@swagger|@openapi/.test(file)),
    ].flatMap((file) => {
      const passwords = [...file.matchAll(PASSWORD)];
      const addresses = [...file.matchAll(ADDRESS)];
      const hasEmails = addresses.some(([, email]) => email !== undefined);
      return addresses
        .filter(([, email]) => email !== undefined || !hasEmails)
        .flatMap(({ 1: address, 2: username, index }) => {
          const email = (address ?? username)!;
          const distance = (other: RegExpExecArray): number => Math.abs(other.index - index - email.length);
          const password = passwords.toSorted((x, y) => distance(x) - distance(y))[0]?.[2];
          const record = file.slice(index, index + RECORD_CHARS).split(/\}\s*,\s*\{/)[0]!;
          const rank = /admin|root|super/i.test(email) ? 0 : /admin/i.test(record) ? 1 : 2;
          return password === undefined ? [] : [{ email, password, rank }];
        });
    });
    const ranked = written.sort((x, y) => x.rank - y.rank).map(({ email, password }) => ({ email, password }));
    return distinct([...configured, ...ranked]).slice(0, SEEDED_MAX);
  }

  /** Returns the literal string ids that the code or the seed data inserts into the table for this kind of resource. */
  idsOf(kind: string): string[] {
    const table = `${[...kind.replace(/y$/, "")].map(escaped).join("_?")}(?:y|ies|e?s)?`;
    const insertion = new RegExp(
      `(?:insert ?into\\W{1,3}${table}\\b|\\b${table}\\W{1,4}(?:insert|create|upsert))([^;]{0,400})`,
      "gi",
    );
    const statements = kind === "" ? [] : [...this.#whole.matchAll(insertion)].map(([, rest]) => rest!);
    const keys = statements.flatMap((each) => [...each.matchAll(/(?:(?:values|\),)\s*\(|\bid:)\s*["']([\w-]+)["']/gi)]);
    const hasKey = (text: string): boolean => !/^\W*\(\s*(?!"?id\b)[\w"]+[,)]/i.test(text);
    return distinct(keys.filter(({ input }) => hasKey(input)).map(([, key]) => key!));
  }
}

function declaredIn(text: string, field: string): Hint {
  const name = escaped(field);
  const column = wordsOf(field).split(" ").join("_?");
  const patterns = [
    `\\b${name}["']?:\\s*(${LIBRARY}[\\s\\S]{0,300}?)(?:,\\s*(?!message|error)\\w+\\s*:|\\n\\s*\\}|\\}\\);|$)`,
    `\\b${name}["']?:\\s*\\{[^{}]*\\b(enum:\\s*\\[[^\\]]*)`,
    `\\b${name}["']?:\\s*\\{\\s*type:\\s*(["']\\w+)`,
    `(@(?:Is|Min|Max|Length)[^;]{0,300}?)\\s(?:readonly )?${name}[?!]?:`,
    `\\b(?:body|check)\\(["']${name}["'][^)]*\\)((?:\\s*\\.\\w+\\([^)]*\\))+)`,
    `typeof [\\w.]*\\b${name} !==? ["'](\\w+)`,
    `\\b(isInteger|isArray)\\([\\w.]*\\b${name}\\)`,
  ].map((each) => new RegExp(each));
  const found = [...patterns, new RegExp(`[(,]\\s*"?${column}"? ((?:${COLUMN_TYPE}))\\b`, "i")]
    .map((pattern) => pattern.exec(text)?.[1])
    .find((each) => each !== undefined);
  if (found === undefined) return {};
  // Remove error messages and API examples from the declaration, so that their words are not mistaken for constraints.
  const bare = found.replace(/@Api\w+\([^@]*|(["'`])[^"'`]* [^"'`]*\1(?=\s*[,})])/g, (all) =>
    /^.,\s.$/.test(all) ? all : "",
  );
  return hintIn(
    bare
      .replace(/^enum:/, "one of")
      .replace(/^isInteger$/, "integer")
      .replace(/^date$/i, "a date"),
  );
}
