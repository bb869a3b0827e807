/** Loads the `.sql` files of a setup as psql does (docs/servers/postgres.md). */
import { engineOf } from "./engine.ts";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Host } from "../../sim/host.ts";
import type { Script, ServerNode, Variables } from "../kind.ts";
import { exchange } from "../kit/exchange.ts";
import { PersistentConnection } from "../kit/persistent-connection.ts";
import { type Command, commandsOf } from "./psql.ts";
import { type Login, type Reply, repliesIn, startupOf } from "./query.ts";
import { SETUP_CLIENT } from "./real/roles.ts";
import { decoded, encoded, message } from "./wire.ts";

const INCLUDES_MAX = 16;
/** Matches the psql meta-commands that do not affect the data, and are ignored. */
const DISPLAY = /^(?:q?echo|warn|timing|pset|[atx]|conninfo|list|[ld]\+?|d[a-zA-Z]{1,2}\+?|(?:un)?restrict);?$/;
const OFF = /^(?:off?|false|no|0)$/i;
/**
 * Matches the SQLSTATE codes which report that a database, schema, relation, function or other object already exists.
 */
const DUPLICATE = /^42(?:P0[467]|710|723)$/;
const UNDEFINED = /^(?:42704|42P01|42883|3[DF]000)$/;
/**
 * Matches the statements that can be skipped without harm to the schema if their role, setting or object does not
 * exist.
 */
const OPTIONAL =
  /^(?:grant|revoke|set|drop|alter default privileges)\b|^alter .* (?:owner to \S+|drop constraint \S+|drop default)$/;
/** A query whose rows are statements that reset each sequence to its current value, which a rollback does not do. */
const SEQUENCES = `SELECT format('SELECT setval(%L, %s, %L)', format('%I.%I', schemaname, sequencename),
  coalesce(last_value, start_value), last_value IS NOT NULL) FROM pg_sequences ORDER BY 1`;

/** Runs a setup script. If it fails, the result's `error` has the message and the line number. */
export async function runScript(host: Host, server: ServerNode, script: Script): Promise<{ error?: string }> {
  const isInstalled = engineOf(server.definition) === "installed";
  const login = isInstalled ? { ...loginOf(script.env, script.scripts()), application_name: SETUP_CLIENT } : {};
  const commands = [...commandsOf(encoded(script.sql), new Map())];
  const commitsEarly = commands.slice(0, -1).some(({ words }) => /^(?:commit|end)\b/.test(words));
  let resets: Reply["rows"] = [];
  // First try to run the whole file as one transaction, as migration tools do. Their files may rely on that, and so
  // does a retry after a crash.
  if (!commitsEarly && commands.every(({ meta, rows }) => meta === undefined && rows === undefined)) {
    const queries = [...(isInstalled ? [SEQUENCES] : []), script.sql].map((sql) => message("Q", encoded(sql)));
    const request = Buffer.concat([startupOf(login), ...queries]);
    const replies = await exchange(host, server.address, request, (bytes) => repliesIn(bytes, queries.length + 1));
    if (replies.at(-1)!.error === undefined) return {};
    resets = replies.at(-2)?.rows ?? [];
  }
  const loader = new Loader(host, server, script, login);
  try {
    await loader.load(script.file, resets.join(";"), 0);
    await loader.load(script.file, script.sql, 0);
    return {};
  } catch (error) {
    if (error instanceof UsageError) return { error: error.message };
    throw error;
  } finally {
    loader.connection.close();
  }
}

class Loader {
  readonly connection: PersistentConnection;
  readonly #script: Script;
  readonly #hasOneDatabase: boolean;
  readonly #variables: Map<string, string> = new Map();
  #login: Login;

  constructor(host: Host, { address, definition }: ServerNode, script: Script, login: Login) {
    this.#script = script;
    this.#login = login;
    this.#hasOneDatabase = engineOf(definition) !== "installed";
    this.connection = new PersistentConnection(host, address, async () => {
      const [reply] = await this.connection.ask(startupOf(this.#login), repliesIn);
      if (reply!.error !== undefined) throw new UsageError(reply!.error.text);
    });
  }

  /**
   * Runs the commands in `text`, which comes from `file`. `depth` is the nesting depth of includes. Throws UsageError
   * on failure.
   */
  async load(file: string, text: string, depth: number): Promise<void> {
    for (const command of commandsOf(encoded(text), this.#variables)) {
      if (command.meta === "q" || command.meta === "quit") return;
      try {
        await this.#run(command, file, depth);
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        throw new UsageError(`${depth === 0 ? "" : `${path.basename(file)}: `}line ${command.line}: ${error.message}`);
      }
    }
  }

  async #run(command: Command, file: string, depth: number): Promise<void> {
    const { meta = "g", args: [first = "", ...others] = [], sql, line } = command;
    const name = (text: string = ""): string =>
      decoded(text)
        .replace(/;+$/, "")
        .replace(/^"(.*)"$|^-$/, "$1");
    if (meta === "set" && !(first === "AUTOCOMMIT" && OFF.test(others.join(""))))
      this.#variables.set(first, others.join(""));
    else if (meta === "unset") this.#variables.delete(first);
    else if (meta === "c" || meta === "connect") {
      const [target, user] = (first === "-reuse-previous=on" ? others : [first, ...others]).map((each) => name(each));
      const database = target?.replace(/^dbname='?([^'=]*)'?$/, "$1");
      if (others.length > 1 || /=|:\/\//.test(database ?? ""))
        throw new UsageError("\\connect supports only the name of a database and of a user.");
      this.#login = { ...this.#login, ...(database && { database }), ...(user && { user }) };
      this.connection.close();
    } else if (["i", "include", "ir", "include_relative"].includes(meta)) {
      if (depth >= INCLUDES_MAX)
        throw new UsageError(`files include each other more than ${INCLUDES_MAX} levels deep.`);
      const included = path.resolve(meta.includes("r") ? path.dirname(file) : this.#script.folder, name(first));
      await this.load(included, this.#script.read(included), depth + 1);
    } else if (sql !== "" && (meta === "gset" || (first === "" && /^g(?:exec)?$/.test(meta)))) {
      const { columns = [], rows = [] } = (await this.#execute(command, file)) ?? {};
      for (const cell of meta === "gexec" ? rows.flat() : [])
        for (const each of commandsOf(encoded(cell ?? ""), new Map())) await this.#execute({ ...each, line }, file);
      if (meta !== "gset") return;
      if (rows.length !== 1) throw new UsageError(`\\gset needs one row, found ${rows.length}.`);
      for (const [i, value] of rows[0]!.entries())
        if (value === null) this.#variables.delete(first + columns[i]);
        else this.#variables.set(first + columns[i], encoded(value));
    } else if (!DISPLAY.test(meta)) {
      const what = /^[`!]/.test(meta) ? "a shell command" : `this use of the meta-command \\${decoded(meta)}`;
      throw new UsageError(`${what} is not supported. Replace it with SQL, or with a script in the setup.`);
    }
  }

  async #execute({ sql, words, rows, line }: Command, file: string): Promise<Reply | undefined> {
    // Skip CREATE DATABASE and DROP DATABASE on an emulator, where every name refers to its one database. On the
    // installed server their errors are harmless, because a login creates a missing database.
    const isOfDatabase = /^(?:create|drop) database\b/.test(words);
    if (isOfDatabase && this.#hasOneDatabase) return undefined;
    const data = rows === undefined ? [] : [message("d", Buffer.from(rows, "latin1")), message("c")];
    const [reply] = await this.connection.ask(Buffer.concat([message("Q", sql), ...data]), repliesIn);
    if (reply!.error === undefined) return reply;
    const { code, text } = reply!.error;
    const stops = this.#variables.get("ON_ERROR_STOP");
    const isHarmless = isOfDatabase || DUPLICATE.test(code) || (UNDEFINED.test(code) && OPTIONAL.test(words));
    if (!(stops === undefined ? isHarmless && reply!.isIdle : OFF.test(stops))) throw new UsageError(text);
    process.stderr.write(`${path.basename(file)}: line ${line}: ignored, as by psql: ${text}\n`);
    return undefined;
  }
}

/**
 * Returns the user and the database named in a program's environment, omitting either if one of `scripts` creates it.
 */
function loginOf(env: Variables, scripts: readonly string[]): Login {
  const url = Object.values(env).find((value) => /^postgres(?:ql)?:\/\//.test(value)) ?? "";
  const [, inUrl, path] = /\/\/(?:([\w.-]+)(?::[^@]*)?@)?[^/]*(?:\/([\w.-]+))?/.exec(url) ?? [];
  const setting = (pattern: RegExp): string | undefined =>
    Object.entries(env).find(([name]) => pattern.test(name))?.[1];
  const user = inUrl ?? setting(/^(?:PG|POSTGRES|DB|DATABASE)_?USER(?:NAME)?$/);
  const database = path ?? setting(/^(?:PG|POSTGRES|DB|DATABASE)_?(?:DATABASE|DB|NAME)$/);
  const created = scripts.flatMap((script) => [...script.matchAll(/\bCREATE\s+(ROLE|USER|DATABASE)\s+"?([\w.-]+)/gi)]);
  const isCreated = (kind: RegExp, name: string): boolean =>
    created.some((each) => kind.test(each[1]!) && each[2] === name);
  return {
    ...(user && !isCreated(/role|user/i, user) ? { user } : {}),
    ...(database && !isCreated(/database/i, database) ? { database } : {}),
  };
}
