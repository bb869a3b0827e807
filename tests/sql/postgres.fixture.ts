/** Debian's PostgreSQL on a free loopback port, as the reference for the SQL layer. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { stablePort } from "../ports.ts";

export type Postgres = {
  readonly port: number;
  /** The user and the database are both `postgres`. There is no password. */
  readonly url: string;
  /** Of the postmaster, whose children are the backends. */
  readonly pid: number;
  /** Stops the server and removes its files. */
  stop(): Promise<void>;
};

const VERSIONS = "/usr/lib/postgresql";

/** The path of one of Postgres's programs, such as psql or pgbench. */
export function postgresProgram(name: string): string {
  const versions = fs.existsSync(VERSIONS) ? fs.readdirSync(VERSIONS).sort() : [];
  const program = versions.map((version) => path.join(VERSIONS, version, "bin", name)).find(fs.existsSync);
  if (program === undefined) throw new Error(`There is no ${name} in ${VERSIONS}. Install Debian's postgresql.`);
  return program;
}

/** Postgres refuses to run as root. */
function owner(): { readonly uid?: number; readonly gid?: number } {
  if (process.getuid?.() !== 0) return {};
  const idOf = (flag: string) => Number(execFileSync("id", [flag, "postgres"], { encoding: "utf8" }));
  return { uid: idOf("-u"), gid: idOf("-g") };
}

/** `settings` are those of postgresql.conf. Syncs are off unless they say `fsync: "on"`. */
export async function startPostgres(settings: { readonly [name: string]: string } = {}): Promise<Postgres> {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-postgres-"));
  const options = { ...owner(), cwd: directory, env: { LC_ALL: "C", TZ: "UTC" } };
  if (options.uid !== undefined) fs.chownSync(directory, options.uid, options.gid!);
  const flags = ["--locale=C", "--encoding=UTF8", "--auth=trust", "--username=postgres", "--no-sync"];
  execFileSync(postgresProgram("initdb"), ["-D", directory, ...flags], { ...options, stdio: "pipe" });

  const port = await stablePort();
  const all = { listen_addresses: "127.0.0.1", unix_socket_directories: "", port, fsync: "off", ...settings };
  const given = Object.entries(all).flatMap(([name, value]) => ["-c", `${name}=${value}`]);
  const server = spawn(postgresProgram("postgres"), ["-D", directory, ...given], {
    ...options,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const exited = once(server, "exit");
  // SIGQUIT is the immediate shutdown, which also ends the backends.
  const quit = () => void server.kill("SIGQUIT");
  process.once("exit", quit);
  const stop = async () => {
    process.off("exit", quit);
    quit();
    await exited;
    fs.rmSync(directory, { recursive: true, force: true });
  };

  let log = "";
  const ready = new Promise<boolean>((resolve) => {
    server.stderr.on("data", function read(chunk: Buffer) {
      log += chunk;
      if (!log.includes("ready to accept connections")) return;
      server.stderr.off("data", read).resume();
      resolve(true);
    });
  });
  if (!(await Promise.race([ready, exited.then(() => false)]))) {
    await stop();
    throw new Error(`Postgres did not start:\n${log}`);
  }
  return { port, url: `postgres://postgres@127.0.0.1:${port}/postgres`, pid: server.pid!, stop };
}
