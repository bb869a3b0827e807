/**
 * Opens a Postgres backend for a client's startup message. A user or database is created when a program first names it.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Backend } from "./backend.ts";
import { CREATED_AT_LOGIN, STORE_CLIENT } from "./catalog.ts";
import type { Cluster } from "./cluster.ts";
import { type Roles, SETUP_CLIENT } from "./roles.ts";
import { storedName } from "./settings.ts";
import { fieldOf, textsOf, typeOf } from "../wire.ts";

export type Login = { readonly backend: Backend; readonly greeting: readonly Buffer[] };

/**
 * The file that lists, in order, the databases that programs have logged in to. It is in the data directory, so that
 * images include it.
 */
const NAMES_FILE = "seedbed.databases";
const MAINTENANCE = ["postgres", "template0", "template1"];
const NO_ROLE = "28000";
const NO_DATABASE = "3D000";

export function parametersOf(startup: Buffer): { [name: string]: string } {
  const texts = textsOf(startup, Infinity, 8);
  return Object.fromEntries(
    texts.flatMap((name, i) => (i % 2 === 0 && name !== "" ? [[name, texts[i + 1] ?? ""]] : [])),
  );
}

export class Logins {
  readonly #cluster: Cluster;
  readonly #roles: Roles;
  readonly #file: string;
  readonly #named: string[];

  constructor(cluster: Cluster, roles: Roles) {
    this.#roles = roles;
    this.#cluster = cluster;
    this.#file = path.join(cluster.data.path, NAMES_FILE);
    this.#named = fs.existsSync(this.#file) ? JSON.parse(fs.readFileSync(this.#file, "utf8")) : [];
  }

  /**
   * The first database that a program has used. It is the default for setup files and invariants, which name no
   * database.
   */
  get main(): string {
    return this.#named.find((name) => !MAINTENANCE.includes(name)) ?? "postgres";
  }

  /**
   * Connects a backend for a startup message. The returned greeting ends with an error if the server refused the login.
   * `endSessions` is called before a database is renamed.
   */
  open(startup: Buffer, endSessions: () => void): Login {
    const { major } = this.#cluster.installed;
    const given = parametersOf(startup);
    const { user = "" } = given;
    const database = given["database"] || this.main;
    const parameters = Object.fromEntries(
      Object.entries({ ...given, database }).map(([name, value]) => [
        storedName(name, major),
        name === "options" ? value.replace(/(?<=-c\s*|--)[\w-]+(?==)/g, (each) => storedOption(each, major)) : value,
      ]),
    );
    this.#roles.setPrivileged(given["application_name"] === SETUP_CLIENT);
    for (const fixed = new Set<string>(); ; ) {
      const backend = this.#cluster.connect(parameters, startup.readInt32BE(4));
      const greeting = backend.untilReady();
      const refusal = greeting.find((each) => typeOf(each) === "E");
      if (refusal === undefined) {
        if (given["database"] && given["application_name"] !== STORE_CLIENT && !this.#named.includes(database)) {
          this.#named.push(database);
          fs.writeFileSync(this.#file, JSON.stringify(this.#named));
        }
        return { backend, greeting };
      }
      this.#cluster.disconnect(backend);
      const code = fieldOf(refusal, "C");
      const isMissing = fieldOf(refusal, "M").endsWith("does not exist") && !fixed.has(code);
      fixed.add(code);
      if (isMissing && code === NO_ROLE && !/^(?:pg_|public$|none$)/.test(user)) this.#roles.create(identifier(user));
      // Do not recreate a database that a program has used and then dropped.
      else if (isMissing && code === NO_DATABASE && !this.#named.includes(database))
        this.#create(database, endSessions);
      else return { backend, greeting };
    }
  }

  /**
   * Creates a database. The first one that a program names is made by renaming `postgres`, which the setup files have
   * filled.
   */
  #create(database: string, endSessions: () => void): void {
    if (this.#named.length === 0) endSessions();
    const verb = this.#named.length === 0 ? "ALTER DATABASE postgres RENAME TO" : "CREATE DATABASE";
    this.#cluster.query(`${verb} ${identifier(database)}`);
    if (this.#named.length > 0)
      this.#cluster.query(`COMMENT ON DATABASE ${identifier(database)} IS '${CREATED_AT_LOGIN}'`);
  }
}

function storedOption(option: string, major: number): string {
  return storedName(option.replaceAll("-", "_"), major);
}

function identifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}
