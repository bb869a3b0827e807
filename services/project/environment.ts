/**
 * Builds the environment variables that `seedbed try` gives to programs, from `.env` files, start scripts and `--env`,
 * with secrets replaced.
 */
import { generateKeyPairSync, type KeyPairKeyObjectResult } from "node:crypto";
import * as path from "node:path";
import { AWS_VARIABLES } from "../../servers/aws/guest.ts";
import { SERVERS } from "../../servers/kinds.ts";
import { composeVariablesIn, exampleBelow, exampleIn, expanded, readEnvFile, type Variables } from "./env-file.ts";
import { withoutIdentities } from "./identities.ts";
import { isFile, textOf } from "./manifest.ts";
import { Placeholders } from "./placeholders.ts";
import { codeSearchOf } from "./project-files.ts";
import type { Context } from "./scripts.ts";
import { withoutPasswords, withoutSecrets } from "./secrets.ts";

/**
 * Matches the names of an application's own signing secrets. Example `.env` files leave them empty, but programs do not
 * start without them.
 */
const OWN_SECRET =
  /(?:JWT|COOKIE|SESSION|TOKEN|WEBHOOK|SIGNING)_(?:\w+_)?SECRET$|^(?:APP_|AUTH_|BETTER_AUTH_)?SECRET(?:_KEY)?$/;
const OWN_KEY = /JWT_(?:\w+_)?(PUBLIC|PRIVATE)_KEY(_BASE64)?$/;
/** Matches a blank for the user to fill in, such as `<db-port>`, but not the address in `Shop <mail@example.com>`. */
const BLANK = /<[\w .'-]+>/g;
const OWN_SECRET_LENGTH = 64;
/** The configuration files of knex and Sequelize, which have a section for each value of NODE_ENV. */
const STAGED = ["knexfile", "config/config", "config/database"].flatMap((stem) =>
  ["js", "cjs", "ts", "json"].map((extension) => `${stem}.${extension}`),
);

/**
 * Matches an AWS client among the dependencies in package.json. In production it gets its credentials and region from
 * the machine, so defaults are needed here.
 */
const AWS_CLIENT = /"(?:@aws-sdk\/client-(?:s3|sqs|dynamodb)|aws-sdk|sqs-consumer|sqs-producer)":/;

/**
 * Computes the environment variables of a project's programs. One instance serves the whole project, so that a secret
 * gets the same placeholder in all programs.
 */
export class Environment {
  readonly #root: string;
  readonly #given: Variables;
  readonly placeholders: Placeholders;
  /** The files that the method `of` has read so far, each with the names of its variables. */
  readonly files: Map<string, readonly string[]> = new Map();
  readonly #notices: Set<string> = new Set();
  readonly #replaced: Set<string> = new Set();

  /**
   * `given` holds the values of `--env`. They are meant for the test, so only server passwords in them are replaced.
   */
  constructor(root: string, given: Variables) {
    this.#root = root;
    this.#given = given;
    this.placeholders = new Placeholders(codeSearchOf(root));
  }

  /** Messages for the user about the files that were read and the secrets that were replaced so far. */
  get notices(): readonly string[] {
    const names = [...this.#replaced].join(", ");
    return [
      ...this.#notices,
      ...(names === ""
        ? []
        : [
            `replaced the secrets in ${names} by placeholders`,
            "  Any unknown value counts as a secret. --env NAME=VALUE keeps one.",
          ]),
    ];
  }

  /**
   * Returns a program's environment variables. `--env` overrides the script, which overrides the files that it names,
   * which override `.env`.
   */
  of({ folder, envFiles, variables }: Context): Variables {
    const env = new Map<string, string>();
    const set = (name: string, value: string, masked: string): void => {
      if (masked !== value) this.#replaced.add(name);
      env.set(name, masked);
    };
    const all: Variables = { ...this.#stageOf(folder), ...this.#read(folder, envFiles), ...variables };
    const given = Object.entries(this.#given);
    for (const [name, value] of given) set(name, value, withoutPasswords(value, this.placeholders));
    for (const value of env.values()) this.placeholders.keep(value);
    // Expand references from values that are already masked, so that a secret cannot reach a variable with a harmless
    // name.
    for (const name of new Set([...Object.keys(variables), ...Object.keys(all)])) {
      if (env.has(name)) continue;
      const value = expanded(all[name]!, Object.fromEntries(env));
      if (name === "TZ") this.#notices.add("left out TZ: simulated hosts use UTC");
      else set(name, value, withoutIdentities(name, withoutSecrets(name, value, this.placeholders), this.placeholders));
    }
    const names = Object.keys({ ...all, ...this.#given }).filter((name) => env.has(name));
    const own = Object.fromEntries(names.map((name) => [name, env.get(name)!]));
    if (!AWS_CLIENT.test(textOf(path.join(folder, "package.json")))) return own;
    return { ...own, ...Object.fromEntries(Object.entries(AWS_VARIABLES).filter(([name]) => !own[name])) };
  }

  /** Returns where a variable's value comes from, such as "from --env", for messages to the user. */
  originOf(name: string, { variables }: Context): string {
    if (Object.hasOwn(this.#given, name)) return "from --env";
    if (Object.hasOwn(variables, name)) return "from the script";
    const [file] = [...this.files].findLast(([, names]) => names.includes(name)) ?? [];
    return file === undefined ? "Seedbed's default" : `from ${path.relative(process.cwd(), file)}`;
  }

  /** Returns a script's arguments with variables expanded and secrets replaced. */
  arguments(words: readonly string[], env: Variables): string[] {
    return words.map((word, i) => {
      const [, start = "", own, rest = word] = /^(--([\w-]+)=)(.*)$/s.exec(word) ?? [];
      const flag = own ?? (word.startsWith("-") ? undefined : /^--([\w-]+)$/.exec(words[i - 1] ?? "")?.[1]);
      const value = expanded(rest, env);
      // Replace only passwords in a positional argument, or in a value from a variable, which is already masked or was
      // given with --env.
      if (flag === undefined || value !== rest) return start + withoutPasswords(value, this.placeholders);
      const masked = withoutSecrets(flag, value, this.placeholders);
      if (masked !== value) this.#replaced.add(`--${flag}`);
      return start + masked;
    });
  }

  /**
   * Sets NODE_ENV to "development" for a project that configures knex or Sequelize by stage. These tools default to
   * that stage, but simulated programs default to "production".
   */
  #stageOf(folder: string): Variables {
    const isStaged = STAGED.some((name) => /\bdevelopment["']?\s*:/.test(textOf(path.join(folder, name))));
    return isStaged || isFile(path.join(folder, ".sequelizerc")) ? { NODE_ENV: "development" } : {};
  }

  #read(folder: string, named: readonly string[]): Variables {
    const shown = (file: string): string => path.relative(process.cwd(), file);
    const files = [...new Set([path.join(this.#root, ".env"), path.join(folder, ".env"), ...named])].filter(isFile);
    for (const file of named)
      if (!isFile(file) && path.basename(file) !== ".env") this.#notices.add(`skipped ${shown(file)}: no such file`);
    for (const file of files) this.#notices.add(`read ${shown(file)}`);
    const noted = (file: string, variables: Variables = readEnvFile(file)): Variables => {
      this.files.set(file, Object.keys(variables));
      return variables;
    };
    if (files.length > 0) return Object.assign({}, ...files.map((file) => noted(file)));
    const near = exampleIn(folder) ?? exampleIn(this.#root);
    const compose = near === null ? composeVariablesIn(folder) : null;
    if (compose !== null) {
      this.#notices.add(`read the variables in ${shown(compose.file)}, because there is no .env`);
      return noted(compose.file, compose.variables);
    }
    const example = near ?? (isFile(path.join(folder, "package.json")) ? exampleBelow(folder) : null);
    if (example === null) return {};
    this.#notices.add(`read ${shown(example)}, because there is no .env`);
    return completed(noted(example));
  }
}

/** Fills in the values that an example `.env` file leaves to the user, including signing secrets and a key pair. */
function completed(example: Variables): Variables {
  let pair: KeyPairKeyObjectResult | undefined;
  const invented = (name: string): string => {
    const [, half, isEncoded] = OWN_KEY.exec(name) ?? [];
    if (half === undefined) return OWN_SECRET.test(name) ? name.toLowerCase().padEnd(OWN_SECRET_LENGTH, "x") : "";
    pair ??= generateKeyPairSync("rsa", { modulusLength: 2048 });
    const pem = (half === "PUBLIC" ? pair.publicKey : pair.privateKey).export({ type: "pkcs1", format: "pem" });
    return Buffer.from(pem).toString(isEncoded ? "base64" : "utf8");
  };
  return Object.fromEntries(
    Object.entries(example).map(([name, value]) => [name, usable(name, value) || invented(name)]),
  );
}

/**
 * Returns a working value in place of one that only describes it, such as `postgres://<user>@<host>` or
 * `PORT=your_port`.
 */
function usable(name: string, value: string): string {
  const urls = Object.values(SERVERS).flatMap((kind) => Object.entries(kind.urls ?? {}));
  const [, url] = urls.find(([scheme]) => value.startsWith(`${scheme}://`)) ?? [];
  if (url !== undefined && !value.includes("$") && !URL.canParse(value) && /[<[{]|:[a-z_]*port\b/i.test(value))
    return url;
  if (value.search(BLANK) >= 0 && !value.includes("</")) return withoutBlanks(name, value);
  if (value === "" || /[\d$]/.test(value)) return value;
  if (name === "PORT") return "3000";
  return /EXPIRES_IN$/.test(name) ? "1h" : value;
}

/**
 * Fills each `<blank>` in a value, based on the name of the blank or of its variable. Returns "" for a secret, which
 * `completed` then invents.
 */
function withoutBlanks(name: string, value: string): string {
  const isWhole = value.replace(BLANK, "") === "";
  if (isWhole && (OWN_SECRET.test(name) || OWN_KEY.test(name))) return "";
  const about = `${name} ${value}`.toLowerCase();
  // Assume Postgres if the variable is about a database but does not say which.
  const kind =
    Object.entries(SERVERS).find(([key]) => !["http", "aws"].includes(key) && about.includes(key.slice(0, 5)))?.[1] ??
    (/(?<![a-z])(?:pg|db|database)/.test(about) ? SERVERS.postgres : undefined);
  const fills: readonly (readonly [RegExp, string])[] = [
    [/(?<!trans|sup|ex|im|re|pass)port$/, String(kind?.port ?? 3000)],
    [/(?:host(?:name)?|server|domain)$/, "localhost"],
    [/(?:ur[li]|origin|dsn|connection.string)$/, Object.values(kind?.urls ?? {})[0] ?? "http://localhost:3000"],
    [/e?mail(?:.address)?$/, "app@example.com"],
    [/expires.in$/, "1h"],
    [/(?:size|count|limit|number|seconds|minutes|rounds|ttl)$/, "10"],
  ];
  const fillFor = (words: string): string | undefined => fills.find(([each]) => each.test(words.toLowerCase()))?.[1];
  return value.replace(BLANK, (blank) => (isWhole ? fillFor(name) : undefined) ?? fillFor(blank.slice(1, -1)) ?? "app");
}
