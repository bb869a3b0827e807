/** Real MariaDB servers on loopback, with the options and accounts of docs/mysql-cli.md. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { type Connection, createConnection } from "mysql2/promise";
import type { MariadbOptions } from "../../systems/mysql/node/index.ts";
import { blocksOf, readPage } from "../docs/pages.ts";
import { lastingPort, until } from "../etcd/servers.ts";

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

const SMALL = ["--innodb-buffer-pool-size=32M", "--innodb-log-file-size=16M", "--aria-pagecache-buffer-size=1M"];
const AS_USER = process.getuid?.() === 0 ? ["--user=root"] : [];
const env = { ...process.env, PATH: `${process.env["PATH"]}:/usr/sbin` };

export function blockOf(info: string): string {
  return blocksOf(readPage("docs/mysql-cli.md")).find((block) => block.info === info)!.text;
}

export class Server {
  readonly port: number;
  readonly name: string;
  readonly #directory: string;
  #child: ChildProcess | null = null;

  constructor(directory: string, port: number) {
    this.#directory = directory;
    this.port = port;
    this.name = `127.0.0.1:${port}`;
  }

  async start(): Promise<void> {
    const directory = this.#directory;
    const flags = [
      `--defaults-file=${path.join(directory, "../server.cnf")}`,
      ...[`--datadir=${directory}`, `--tmpdir=${directory}`, "--socket=socket", "--log-error=error.log"],
      ...["--bind-address=127.0.0.1", `--port=${this.port}`, `--server-id=${this.port}`, "--skip-name-resolve"],
    ];
    // The server ends with this process, however that ends.
    const words = ["--pdeathsig", "KILL", "mariadbd", ...flags, ...SMALL, ...AS_USER];
    const child = spawn("setpriv", words, { env, stdio: "ignore" });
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
      INSERT INTO items SELECT seq, 0, CONCAT(MD5(seq), ' it''s ', SHA1(seq)) FROM seq_${min}_to_${max}`);
  }
}

/** Each server starts from a copy of one data directory, with the empty table `app.items`. */
export class Servers {
  readonly folder: string = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-mariadb-"));
  readonly #template = path.join(this.folder, "template");
  readonly #servers: Server[] = [];

  async start(count: number): Promise<Server[]> {
    if (!fs.existsSync(this.#template)) this.#install();
    const servers: Server[] = [];
    while (servers.length < count) {
      const port = await lastingPort();
      const directory = path.join(this.folder, `server-${port}`);
      fs.cpSync(this.#template, directory, { recursive: true });
      servers.push(new Server(directory, port));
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
    const flags = ["--no-defaults", `--datadir=${this.#template}`, ...SMALL];
    execFileSync("mariadb-install-db", [...flags, "--skip-test-db", "--skip-name-resolve"], { env, stdio: "pipe" });
    const input = `FLUSH PRIVILEGES;\n${blockOf("sql accounts.sql")}${SET_UP}DROP DATABASE sys;\n`;
    execFileSync("mariadbd", [...flags, "--bootstrap", ...AS_USER], { env, input, stdio: "pipe" });
    fs.writeFileSync(path.join(this.folder, "server.cnf"), blockOf("ini server.cnf"));
  }
}
