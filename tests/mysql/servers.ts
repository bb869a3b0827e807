/** Real MariaDB and MySQL servers on loopback, with the options and accounts of systems/mysql/docs/mysql-cli.md. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { type Connection, createConnection } from "mysql2/promise";
import type { MariadbOptions } from "../../systems/mysql/node/index.ts";
import { blocksOf, readPage } from "../docs/pages.ts";
import { until } from "../etcd/servers.ts";
import { FLAVOURS, type Flavour } from "./flavours.ts";
import { stablePort } from "../ports.ts";

export const OPTIONS: MariadbOptions = {
  database: "app",
  shardKey: "id",
  account: { user: "manager", password: "first password" },
  replicationAccount: { user: "replicator", password: "second password" },
};

export const PASSWORDS: { readonly [variable: string]: string } = {
  SEEDBED_MYSQL_PASSWORD: OPTIONS.account.password,
  SEEDBED_MYSQL_REPLICATION_PASSWORD: OPTIONS.replicationAccount.password,
};

/** `application` cannot write to a read-only server, and `tester` can do anything. */
const SET_UP = `CREATE USER application;
GRANT SELECT, INSERT, UPDATE, DELETE ON app.* TO application;
CREATE USER tester;
GRANT ALL ON *.* TO tester WITH GRANT OPTION;
CREATE DATABASE app;
CREATE TABLE app.items (id BIGINT PRIMARY KEY, value BIGINT NOT NULL, note VARCHAR(200));
`;

const SMALL = {
  mariadb: ["--innodb-buffer-pool-size=32M", "--innodb-log-file-size=16M", "--aria-pagecache-buffer-size=1M"],
  mysql: [
    ...["--innodb-buffer-pool-size=32M", "--innodb-redo-log-capacity=16M", "--innodb-doublewrite=OFF"],
    ...["--loose-mysqlx=OFF", "--max-allowed-packet=16M"],
    // With less to allocate, the server starts sooner.
    ...["digests", "error", "events-statements-history-long"].map((name) => `--performance-schema-${name}-size=0`),
  ],
};
const AS_USER = process.getuid?.() === 0 ? ["--user=root"] : [];

export function blockOf(info: string): string {
  return blocksOf(readPage("systems/mysql/docs/mysql-cli.md")).find((block) => block.info === info)!.text;
}

export class Server {
  readonly port: number;
  readonly name: string;
  readonly #directory: string;
  readonly #flavour: Flavour;
  #child: ChildProcess | null = null;

  constructor(directory: string, port: number, flavour: Flavour) {
    this.#directory = directory;
    this.#flavour = flavour;
    this.port = port;
    this.name = `127.0.0.1:${port}`;
  }

  async start(...options: string[]): Promise<void> {
    const directory = this.#directory;
    const flags = [
      `--defaults-file=${path.join(directory, "../server.cnf")}`,
      ...[`--datadir=${directory}`, `--tmpdir=${directory}`, "--socket=socket", "--log-error=error.log"],
      ...["--bind-address=127.0.0.1", `--port=${this.port}`, `--server-id=${this.port}`, "--skip-name-resolve"],
    ];
    // The server ends with this process, however that ends.
    const { program, kind } = this.#flavour;
    const words = ["--pdeathsig", "KILL", program, ...flags, ...SMALL[kind], ...AS_USER, ...options];
    const child = spawn("setpriv", words, { stdio: "ignore" });
    this.#child = child;
    await until(`${this.name} has started`, async () => child.exitCode !== null || (await this.query("SELECT 1")));
    if (child.exitCode !== null) throw new Error(fs.readFileSync(path.join(directory, "error.log"), "utf8"));
  }

  signal(signal: NodeJS.Signals): void {
    this.#child!.kill(signal);
  }

  async kill(): Promise<void> {
    if (this.#child?.kill("SIGKILL")) await once(this.#child, "exit");
    this.#child = null;
  }

  async connect(user: "application" | "tester"): Promise<Connection> {
    const connection = await createConnection({ host: "127.0.0.1", port: this.port, user, multipleStatements: true });
    // A lost connection fails its next query.
    return connection.on("error", () => {});
  }

  /** On a connection of its own. */
  async query<Row = { [column: string]: unknown }>(
    sql: string,
    user: "application" | "tester" = "tester",
  ): Promise<Row[]> {
    const connection = await this.connect(user);
    try {
      return (await connection.query(sql))[0] as Row[];
    } finally {
      await connection.end().catch(() => connection.destroy());
    }
  }

  /** Adds rows with the ids from `min` to `max` and about 100 bytes each, without logging them. */
  async fill(min: number, max: number): Promise<void> {
    await this.query(`SET sql_log_bin = 0; USE app;
      INSERT INTO items SELECT seq, 0, INSERT(SHA2(seq, 256), 33, 0, ' it''s a longer ') FROM ${this.sequence(min, max)}`);
  }

  /** A table whose column `seq` has the numbers from `min` to `max`. */
  sequence(min: number, max: number): string {
    if (this.#flavour.kind === "mariadb") return `seq_${min}_to_${max}`;
    return `(SELECT ${min - 1} + n AS seq FROM JSON_TABLE(CONCAT('[0', REPEAT(',0', ${max - min}), ']'), '$[*]'
      COLUMNS (n FOR ORDINALITY)) AS numbers) AS sequence`;
  }
}

/** Each server starts from a copy of one data directory, with the empty table `app.items`. */
export class Servers {
  #folder: string | null = null;
  readonly #servers: Server[] = [];
  readonly #flavour: Flavour;

  constructor(flavour: Flavour = FLAVOURS[0]!) {
    this.#flavour = flavour;
  }

  /** It is made when it is first used, since skipped tests remove nothing. */
  get folder(): string {
    this.#folder ??= fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-mysql-"));
    return this.#folder;
  }

  get #template(): string {
    return path.join(this.folder, "template");
  }

  async start(count: number): Promise<Server[]> {
    if (!fs.existsSync(this.#template)) this.#install();
    const servers: Server[] = [];
    while (servers.length < count) {
      const port = await stablePort();
      const directory = path.join(this.folder, `server-${port}`);
      fs.cpSync(this.#template, directory, { recursive: true });
      // Each MySQL server makes its own UUID.
      fs.rmSync(path.join(directory, "auto.cnf"), { force: true });
      servers.push(new Server(directory, port, this.#flavour));
    }
    this.#servers.push(...servers);
    await Promise.all(servers.map((server) => server.start()));
    return servers;
  }

  /** Kills all servers, and deletes their data. */
  async clear(): Promise<void> {
    for (const server of this.#servers.splice(0)) {
      await server.kill();
      fs.rmSync(path.join(this.folder, `server-${server.port}`), { recursive: true });
    }
  }

  async remove(): Promise<void> {
    await this.clear();
    fs.rmSync(this.folder, { recursive: true, force: true });
  }

  #install(): void {
    const { kind, program } = this.#flavour;
    const flags = ["--no-defaults", `--datadir=${this.#template}`, ...SMALL[kind]];
    const accounts = `${blockOf(`sql ${kind}-accounts.sql`)}${SET_UP}`;
    fs.writeFileSync(path.join(this.folder, "server.cnf"), blockOf(`ini ${kind}.cnf`));
    if (kind === "mysql") {
      const file = path.join(this.folder, "accounts.sql");
      fs.writeFileSync(file, accounts);
      execFileSync(program, [...flags, "--initialize-insecure", `--init-file=${file}`, ...AS_USER], { stdio: "pipe" });
      return;
    }
    const env = { ...process.env, PATH: `${path.dirname(program)}:${process.env["PATH"]}` };
    execFileSync("mariadb-install-db", [...flags, "--skip-test-db", "--skip-name-resolve"], { env, stdio: "pipe" });
    const input = `FLUSH PRIVILEGES;\n${accounts}DROP DATABASE sys;\n`;
    execFileSync(program, [...flags, "--bootstrap", ...AS_USER], { input, stdio: "pipe" });
  }
}
