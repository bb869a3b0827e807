/** Drives `seedbed replay` through the inspector's protocol, as Chrome and VS Code do. */
import { spawn } from "node:child_process";
import { type EventEmitter, once } from "node:events";
import { createRequire, SourceMap } from "node:module";
import * as path from "node:path";
import { onTestFinished } from "vitest";
import type { ProcessResult } from "./seedbed.ts";

type Socket = EventEmitter & { send(text: string): void };

const LISTENING = /(ws:\S+)\n/;
/** Node 20 has no WebSocket of its own. */
const WebSocket: new (url: string) => Socket = createRequire(import.meta.url)("ws");

/** Where the debugger shows the pause, and the value of the expression there. */
export type Pause = { readonly file: string; readonly text: string; readonly value: unknown };

export type Debugging = {
  readonly cwd: string;
  /** Default: the Node that runs the tests. */
  readonly execPath?: string;
  /** Evaluated in the top frame of each pause. */
  readonly expression: string;
  /** Parameters of `Debugger.setBreakpointByUrl`. */
  readonly breakpoint?: object;
};

/** `words`: what Node is started with. Resumes after each pause. */
export async function debug(
  words: readonly string[],
  options: Debugging,
): Promise<ProcessResult & { readonly pauses: readonly Pause[] }> {
  const child = spawn(options.execPath ?? process.execPath, [...words, "--inspect-port", "0"], { cwd: options.cwd });
  onTestFinished(() => void child.kill("SIGKILL"));
  const pauses: Pause[] = [];
  let [stdout, stderr] = ["", ""];
  child.stdout.setEncoding("utf8").on("data", (text) => {
    stdout += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text) => {
    const wasListening = LISTENING.test(stderr);
    stderr += text;
    const url = LISTENING.exec(stderr)?.[1];
    if (url !== undefined && !wasListening) attach(url, options, pauses);
  });
  const [code] = await once(child, "close");
  return { code, stdout, stderr, pauses };
}

function attach(url: string, { expression, breakpoint }: Debugging, pauses: Pause[]): void {
  const socket = new WebSocket(url).on("error", () => {});
  const scripts = new Map<string, { url: string; sourceMapURL: string }>();
  const replies: ((result: never) => void)[] = [];
  const call = <Result>(method: string, params: object = {}): Promise<Result> =>
    new Promise((resolve) => socket.send(JSON.stringify({ id: replies.push(resolve), method, params })));
  socket.on("open", async () => {
    await call("Runtime.enable");
    await call("Debugger.enable");
    await call("Debugger.setAsyncCallStackDepth", { maxDepth: 32 });
    if (breakpoint !== undefined) await call("Debugger.setBreakpointByUrl", breakpoint);
    await call("Runtime.runIfWaitingForDebugger");
  });
  socket.on("message", async (data) => {
    const { id, result, method, params } = JSON.parse(String(data));
    if (id !== undefined) replies[id - 1]!(result as never);
    if (method === "Debugger.scriptParsed") scripts.set(params.scriptId, params);
    if (method !== "Debugger.paused") return;
    const [{ callFrameId, location }] = params.callFrames;
    const evaluated = await call<{ result: { value: unknown } }>("Debugger.evaluateOnCallFrame", {
      callFrameId,
      expression,
      returnByValue: true,
    });
    const { url, sourceMapURL } = scripts.get(location.scriptId)!;
    let [file, text, line] = [url, "", location.lineNumber];
    if (sourceMapURL === "")
      text = (await call<{ scriptSource: string }>("Debugger.getScriptSource", { scriptId: location.scriptId }))
        .scriptSource;
    else {
      const map = JSON.parse(Buffer.from(sourceMapURL.split(",")[1]!, "base64").toString());
      const entry = new SourceMap(map).findEntry(line, location.columnNumber) as {
        originalSource: string;
        originalLine: number;
      };
      [file, text, line] = [entry.originalSource, map.sourcesContent[0], entry.originalLine];
    }
    pauses.push({ file: path.basename(file), text: text.split("\n")[line]!.trim(), value: evaluated.result.value });
    await call("Debugger.resume");
  });
}
