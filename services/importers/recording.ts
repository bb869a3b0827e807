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
  /** What each process and thread has logged, in its order. */
  readonly logs: readonly (readonly LogLine[])[];
  /** A log has reached its limit. */
  readonly isCut: boolean;
};

const DECOMPRESSED_BYTES_MAX = 8 << 20;

/** The command shares the terminal. The logs hold secrets, so they are removed. Throws UsageError if it cannot start. */
export async function recordCommandLine(words: readonly string[], root: string): Promise<Recording> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-record-"));
  const remove = (): void => fs.rmSync(folder, { recursive: true, force: true });
  process.once("exit", remove);
  try {
    const ended = await run(words, await installRecorder(folder, root));
    const files = fs.readdirSync(folder).filter((name) => name.endsWith(LOG_EXTENSION));
    const contents = files.sort().map((name) => fs.readFileSync(path.join(folder, name)));
    // A process that was killed may leave half a line.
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

/** Returns the environment that loads it. */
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
  // Scripts such as `NODE_OPTIONS=--experimental-vm-modules jest` replace the variable, so `node` must restore it.
  const word = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
  const lines = [
    "#!/bin/sh",
    `case "$NODE_OPTIONS" in *${word(flag)}*) ;; *) export NODE_OPTIONS=${word(flag)}" $NODE_OPTIONS" ;; esac`,
    `exec "$(PATH=${word(PATH)} command -v node || echo ${word(process.execPath)})" "$@"`,
  ];
  fs.writeFileSync(path.join(folder, "node"), `${lines.join("\n")}\n`, { mode: 0o700 });
  return { ...env, PATH: `${folder}${path.delimiter}${PATH}` };
}

/** The command shares the terminal. `stop` ends it. Throws UsageError if it cannot start. */
export function run(
  [program, ...words]: readonly string[],
  env: NodeJS.ProcessEnv,
  stop?: Promise<unknown>,
): Promise<Pick<Recording, "end" | "isInterrupted">> {
  // On Windows, npm is a batch file.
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

/** Null if the body was too large, or has an unknown compression. */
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
