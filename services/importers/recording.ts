/** Runs the user's command with the recorder, and reads what it has logged. */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as os from "node:os";
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync, unzipSync } from "node:zlib";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { loadEsbuild } from "../../runtime/packages/esbuild.ts";
import { workspacesOf } from "../project/manifest.ts";
import type { Exchange } from "./links.ts";
import { LOG_BYTES_MAX, LOG_EXTENSION, type LogLine, type Message } from "./recorder/log.ts";
import type { RecorderSettings } from "./recorder/main.ts";

export type Recording = {
  /** The exit code of the command, or the signal that ended it. */
  readonly end: number | NodeJS.Signals;
  readonly isInterrupted: boolean;
  /** The logged exchanges of each process and thread, in order. */
  readonly logs: readonly (readonly LogLine[])[];
  /** True if a log reached its size limit, so later requests are missing. */
  readonly isCut: boolean;
};

const DECOMPRESSED_BYTES_MAX = 8 << 20;

/**
 * Runs a command in this terminal with the recorder loaded, and returns what it logged. The log files hold secrets, so
 * they are deleted afterwards. Throws UsageError if the command cannot start.
 */
export async function recordCommandLine(words: readonly string[], root: string): Promise<Recording> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-record-"));
  const remove = (): void => fs.rmSync(folder, { recursive: true, force: true });
  process.once("exit", remove);
  try {
    const ended = await run(words, await installRecorder(folder, root));
    const files = fs.readdirSync(folder).filter((name) => name.endsWith(LOG_EXTENSION));
    const contents = files.sort().map((name) => fs.readFileSync(path.join(folder, name)));
    // Drop the text after the last line break, because a killed process may leave a partial line.
    const logs = contents.map((bytes) =>
      bytes
        .toString()
        .split("\n")
        .slice(0, -1)
        .map((line) => JSON.parse(line) as LogLine),
    );
    return { ...ended, logs, isCut: contents.some(({ length }) => length >= LOG_BYTES_MAX) };
  } finally {
    process.off("exit", remove);
    remove();
  }
}

export function exchangeOf({ method, target, request, status, response }: LogLine): Exchange {
  const answer = { headers: response.headers, text: textOf(response) ?? "" };
  return { method, target, headers: request.headers, body: textOf(request), status, response: answer };
}

/** Bundles the recorder into `folder`. Returns the environment variables that make Node processes load it. */
async function installRecorder(folder: string, root: string): Promise<NodeJS.ProcessEnv> {
  const file = path.join(folder, "recorder.cjs");
  const flag = `--require ${JSON.stringify(file)}`;
  const places = [root, ...workspacesOf(root)].flatMap(
    (each) => createRequire(path.join(each, "package.json")).resolve.paths("hono") ?? [],
  );
  const hasHono = places.some((each) => fs.existsSync(path.join(each, "hono")));
  const entry = fileURLToPath(new URL(`recorder/main${path.extname(import.meta.url)}`, import.meta.url));
  const define = { SETTINGS: JSON.stringify({ flag, hasHono } satisfies RecorderSettings) };
  await (await loadEsbuild()).build({
    entryPoints: [entry],
    outfile: file,
    bundle: true,
    platform: "node",
    target: "node18",
    define,
  });
  const { NODE_OPTIONS = "", PATH = "" } = process.env;
  const env = { ...process.env, NODE_OPTIONS: `${flag} ${NODE_OPTIONS}`.trim() };
  if (process.platform === "win32") return env;
  // Scripts such as `NODE_OPTIONS=--experimental-vm-modules jest` overwrite that variable, so put a `node` wrapper on
  // the PATH that restores the recorder's flag.
  const word = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
  const lines = [
    "#!/bin/sh",
    `case "$NODE_OPTIONS" in *${word(flag)}*) ;; *) export NODE_OPTIONS=${word(flag)}" $NODE_OPTIONS" ;; esac`,
    `exec "$(PATH=${word(PATH)} command -v node || echo ${word(process.execPath)})" "$@"`,
  ];
  fs.writeFileSync(path.join(folder, "node"), `${lines.join("\n")}\n`, { mode: 0o700 });
  return { ...env, PATH: `${folder}${path.delimiter}${PATH}` };
}

/**
 * Runs a command in this terminal until it exits. Sends it SIGINT when `stop` resolves. Throws UsageError if it cannot
 * start.
 */
export function run(
  [program, ...words]: readonly string[],
  env: NodeJS.ProcessEnv,
  stop?: Promise<unknown>,
): Promise<Pick<Recording, "end" | "isInterrupted">> {
  // Windows needs a shell, because npm is a batch file there.
  const isWindows = process.platform === "win32";
  const given = isWindows ? words.map((word) => `"${word.replaceAll('"', '""')}"`) : words;
  const child = spawn(program!, given, { env, stdio: "inherit", shell: isWindows });
  void stop?.then(() => child.kill("SIGINT"));
  let isInterrupted = false;
  const forward = (signal: NodeJS.Signals): void => {
    isInterrupted = true;
    child.kill(signal);
  };
  process.on("SIGINT", forward).on("SIGTERM", forward);
  return new Promise<Pick<Recording, "end" | "isInterrupted">>((resolve, reject) => {
    child.on("exit", (code, signal) => resolve({ end: code ?? signal!, isInterrupted }));
    child.on("error", ({ code }: NodeJS.ErrnoException) =>
      reject(
        new UsageError(
          `${quoted(program)} cannot be started: ${code}. Give a program and its arguments, as in: seedbed record -- npm test`,
        ),
      ),
    );
  }).finally(() => process.off("SIGINT", forward).off("SIGTERM", forward));
}

/** Returns a logged body as text, decompressed. Null if it was too large or cannot be decompressed. */
function textOf({ headers, body }: Message): string | null {
  if (body === null || body === "") return body;
  const encoding = headers.find(([name]) => name === "content-encoding")?.[1] ?? "identity";
  const bytes = Buffer.from(body, "base64");
  const decompress = encoding === "br" ? brotliDecompressSync : unzipSync;
  try {
    return (
      encoding === "identity" ? bytes : decompress(bytes, { maxOutputLength: DECOMPRESSED_BYTES_MAX })
    ).toString();
  } catch {
    return null;
  }
}
