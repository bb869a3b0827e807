/** `seedbed serve sql` as a real process on a free loopback port. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import { stablePort } from "../ports.ts";

export type SqlProcess = {
  readonly port: number;
  readonly url: string;
  readonly pid: number;
  readonly directory: string;
  log(): string;
  /** Sends SIGTERM, and removes a directory that `startSql` chose. Resolves with the exit code. */
  stop(): Promise<number | null>;
  /** Sends SIGKILL, and keeps the directory. */
  kill(): Promise<void>;
};

export type SqlProcessOptions = {
  /** The compiled command line, which starts faster: `inject("compiledMain")` in a long test. Default: the sources. */
  readonly main?: string;
  readonly flags?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  readonly directory?: string;
};

export async function startSql(options: SqlProcessOptions = {}): Promise<SqlProcess> {
  const { main, flags = [], directory = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-sql-")) } = options;
  const port = await stablePort();
  const program = main === undefined ? ownProgram("../../cli/main", import.meta.url) : [main];
  const words = ["serve", "sql", `--listen=${port}`, ...(flags.includes("--join") ? [] : [`--data-dir=${directory}`])];
  const env = { ...process.env, SEEDBED_SQL_PASSWORD: undefined, ...options.env };
  const child = spawn(process.execPath, [...program, ...words, ...flags], { env, stdio: ["ignore", "ignore", "pipe"] });
  const killNow = (): void => void child.kill("SIGKILL");
  process.once("exit", killNow);
  const exited = once(child, "close").finally(() => process.off("exit", killNow));
  const stop = async (): Promise<number | null> => {
    child.kill("SIGTERM");
    const [code] = await exited;
    if (options.directory === undefined) fs.rmSync(directory, { recursive: true, force: true });
    return code;
  };
  const kill = async (): Promise<void> => {
    killNow();
    await exited;
  };

  let log = "";
  const ready = new Promise<boolean>((resolve) => {
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      log += text;
      if (log.includes('"message":"serving"')) resolve(true);
    });
  });
  if (!(await Promise.race([ready, exited.then(() => false)])))
    throw new Error(`serve sql has exited with ${await stop()}:\n${log}`);
  const url = `postgres://postgres@127.0.0.1:${port}/postgres`;
  return { port, url, pid: child.pid!, directory, log: () => log, stop, kill };
}
