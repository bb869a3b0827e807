/**
 * Implements Node's `worker` binding. Each worker thread is a guest on a host of its own, in the process of its parent.
 * Node's `Worker` class runs above the binding. The thread's side of its protocol is here, in place of Node's
 * lib/internal/main/worker_thread.js.
 */
import { PassThrough } from "node:stream";
import { bindContext } from "../../guards/contexts.ts";
import type { Boot } from "../boot.ts";
import { refusing } from "../errors.ts";
import type { Internal } from "../internals.ts";
import type { MachineProcess } from "../machines/process.ts";
import type { Main } from "../modules/loader.ts";
import { type Flags, mainOf, parseFlags } from "./command-line.ts";
import { launch } from "./launch.ts";
import { closeEnd, type End, makeChannel, type Ports } from "./ports.ts";
import { stdioOf } from "./stdio.ts";
import type { Realm } from "./types.ts";

/** What the parent has passed to the constructor of a thread. */
export type ThreadStart = {
  /** The thread's end of the channel on which Node's library exchanges its own messages. */
  readonly end: End;
  readonly flags: Flags;
  readonly limits: Float64Array;
  readonly name: string;
  /** The `process.env` of the parent, if the thread shares it. */
  readonly sharedEnvironment: object | undefined;
};

const DIAGNOSTICS = "takeHeapSnapshot getHeapStatistics cpuUsage startCpuProfile startHeapProfile".split(" ");
/** The exit code of a thread that `terminate` has ended. */
const EXIT_TERMINATED = 1;

export function makeWorkers(realm: Realm, ports: () => Ports, own: ThreadStart | undefined): Internal {
  const { boot, self, process } = realm;

  class Worker {
    readonly messagePort: Internal;
    readonly threadName: string;
    readonly threadId: number;
    onexit: ((code: number) => void) | null = null;
    readonly #limits: Float64Array;
    readonly #thread: MachineProcess;
    #isRefed = true;
    readonly #waiting = { hasRef: () => this.#isRefed };
    #isStarted = false;

    /** A null `env` means a copy of the parent's environment, and an undefined `env` means SHARE_ENV. */
    constructor(_url: unknown, env: Internal | null | undefined, execArgv: unknown[] | undefined, ...more: unknown[]) {
      const flags = parseFlags((execArgv ?? process["execArgv"]).map(String));
      const [near, end] = makeChannel();
      this.#limits = (more[0] as Float64Array).slice();
      this.threadName = String(more.findLast((each) => typeof each === "string") ?? "");
      const sharedEnvironment = env === undefined ? process["env"] : undefined;
      const start = { end, flags, limits: this.#limits, name: this.threadName, sharedEnvironment };
      const options = { env: { ...(env ?? process["env"]) }, cwd: process["cwd"](), argv: [] };
      this.#thread = launch(realm, { isThread: true }, () => ({
        ...options,
        ...threadOptions(realm, start, () => this.#isStarted),
      }));
      const exited = bindContext(() => {
        if (boot.waiting.delete(this.#waiting)) this.onexit?.(this.#thread.status.code ?? EXIT_TERMINATED);
      });
      this.#thread.onEnd(() => {
        closeEnd(this.#thread, end);
        // Post twice, so that the parent sees the thread's ports close before it sees the thread exit.
        this.#thread.post(self, () => self.post(self, exited));
      });
      this.threadId = this.#thread.threadId;
      this.messagePort = ports().portOf(near);
    }

    startThread(): void {
      this.#isStarted = true;
      boot.waiting.add(this.#waiting);
    }

    stopThread(): void {
      self.terminate(this.#thread);
    }

    ref(): void {
      this.#isRefed = true;
    }

    unref(): void {
      this.#isRefed = false;
    }

    hasRef(): boolean {
      return this.#isRefed;
    }

    getResourceLimits(): Float64Array {
      return this.#limits;
    }

    /** Returns the value for an event loop that has not started, for which Node reports a utilization of zero. */
    loopStartTime(): number {
      return -1;
    }
  }
  for (const name of DIAGNOSTICS)
    Reflect.set(Worker.prototype, name, refusing(`${name} of a worker`, "it would measure Seedbed: remove the call."));

  return {
    ...boot.internals.internalBinding("worker"),
    Worker,
    isMainThread: own === undefined,
    isInternalThread: false,
    ownsProcessState: own === undefined,
    threadId: self.threadId,
    threadName: own?.name ?? "",
    resourceLimits: own?.limits,
    getEnvMessagePort: () => own && ports().portOf(own.end),
  };
}

/** Returns the options with which a thread boots. `isStarted` is false if the `Worker` constructor has thrown. */
function threadOptions(parent: Realm, thread: ThreadStart, isStarted: () => boolean): Boot["options"] {
  const stdin = new PassThrough();
  let send: (type: string, fields?: object) => void = () => {};
  const output = (stream: string) => (chunk: string | Uint8Array) =>
    send("STDIO_PAYLOAD", { stream, chunks: [{ chunk, encoding: "utf8" }] });
  const prepare = (realm: Realm): Main => {
    if (!isStarted()) realm.process["exit"]();
    const { messageTypes, receiveMessageOnPort, ReadableWorkerStdio, kWaitingStreams } =
      realm.load("internal/worker/io");
    const port = realm.binding("worker")["getEnvMessagePort"]();
    send = (type, fields) => port.postMessage({ type: messageTypes[type], ...fields });
    const { message } = receiveMessageOnPort(port);
    port[kWaitingStreams] = 0;
    if (message.hasStdin) realm.process["stdin"] = new ReadableWorkerStdio(port, "stdin");
    else stdin.end();
    // Output never waits for the parent, so the thread ignores the parent's requests for more.
    port.on("message", ({ chunks = [] }: Internal) => {
      for (const { chunk, encoding } of chunks) realm.process["stdin"].push(chunk, encoding);
    });
    port.unref();
    shareProcess(realm, parent, thread);
    const main = loadScript(realm, thread.flags, message);
    send("UP_AND_RUNNING");
    return main;
  };
  const report = (error: unknown): void => {
    try {
      send("ERROR_MESSAGE", { error: parent.load("internal/error_serdes")["serializeError"](error) });
    } catch {
      send("COULD_NOT_SERIALIZE_ERROR");
    }
  };
  const pipes = { stdin, stdout: output("stdout"), stderr: output("stderr"), onExit: () => {} };
  return { pipes, child: { prepare, report, thread, stdio: stdioOf(parent.boot) } };
}

/** Gives a thread the state that belongs to its whole process, and removes the calls that only a main thread has. */
function shareProcess({ boot, process, load }: Realm, parent: Realm, { sharedEnvironment }: ThreadStart): void {
  const { unavailable } = load("internal/process/worker_thread_only");
  const ofChannel = parent.process["send"] === undefined ? [] : ["send", "disconnect"];
  for (const name of ["chdir", "abort", ...ofChannel]) process[name] = unavailable(`process.${name}()`);
  process["cwd"] = () => parent.process["cwd"]();
  Object.defineProperty(boot, "directory", { get: () => parent.boot.directory });
  if (sharedEnvironment !== undefined) process["env"] = sharedEnvironment;
}

/** Handles the first message of the parent, which has the thread's code and data. */
function loadScript(realm: Realm, flags: Flags, message: Internal): Main {
  const { filename, doEval, argv = [], workerData, publicPort, environmentData, mainThreadPort } = message;
  Object.assign(realm.load("worker_threads"), { parentPort: publicPort, workerData });
  realm.load("internal/worker")["assignEnvironmentData"](environmentData);
  if (mainThreadPort !== undefined) realm.load("internal/worker/messaging")["setupMainThreadPort"](mainThreadPort);
  realm.process["argv"] = [realm.process["execPath"], doEval ? "[worker eval]" : filename, ...argv];
  const source = !doEval ? { code: undefined } : doEval === "classic" ? { code: filename } : ofDataUrl(filename);
  return mainOf(realm, { ...flags, ...source }, filename, "[worker eval]");
}

/** Returns the module in a data: URL. Node 20 passes the URL inside an `import` statement. */
function ofDataUrl(given: string): Pick<Flags, "code" | "isModule"> {
  const url: string = given.startsWith("import ") ? JSON.parse(given.slice("import ".length)) : given;
  const [type, body] = url.split(/,(.*)/s) as [string, string];
  if (!/javascript/.test(type)) throw new TypeError(`Unknown module format: ${type}`);
  const code = type.endsWith(";base64") ? Buffer.from(body, "base64").toString() : decodeURIComponent(body);
  return { code, isModule: true };
}
