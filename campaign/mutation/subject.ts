/**
 * Runs the code under test in a separate process, with one mutant active or none. The process is limited by processor
 * time, not wall-clock time, so that a busy machine cannot make a mutant time out.
 */
import type { ChildProcess } from "node:child_process";
import { OVERLAY_VARIABLE } from "../../runtime/loader/overlay.mjs";
import { exitCauseOf } from "../../runtime/processes/exit-cause.ts";
import { processorMs, residentBytes, spawnRunner } from "../../runtime/processes/spawn.ts";
import type { ScenarioRef } from "../catalog.ts";
import type { FromRunner, Outcome, Request } from "./protocol.ts";
import { SWITCH_VARIABLE, type SwitchOptions } from "./switch.ts";

export type SubjectOptions = SwitchOptions & {
  /** The folder with the instrumented files, which the process loads in place of the originals. */
  readonly overlay: string;
  /** Aborting kills the process, and rejects the pending request with the signal's reason. */
  readonly signal: AbortSignal;
};

type Runner = { readonly child: ChildProcess; readonly loaded: Set<string>; isReady: boolean };

const HEAP_MB_MAX = 512;
const RESIDENT_MB_MAX = 2048;
const WATCH_MS = 100;
/** A process that uses no processor time for this many milliseconds is considered blocked forever, and is killed. */
const IDLE_MS_MAX = 120_000;

export class Subject {
  readonly #options: SubjectOptions;
  #runner: Runner | null = null;

  constructor(options: SubjectOptions) {
    this.#options = options;
  }

  /** Loads a scenario in the process. Returns null if the current process has already loaded it. */
  async load(scenario: ScenarioRef, cpuMsMax: number): Promise<Outcome | null> {
    if (this.#runner?.loaded.has(scenario.name) === true) return null;
    const outcome = await this.#ask({ type: "load", scenario }, cpuMsMax);
    if (outcome.verdict === "held") this.#runner?.loaded.add(scenario.name);
    return outcome;
  }

  /** Executes a run. Its scenario must already be loaded, and no other request may be pending. */
  run(job: Extract<Request, { type: "run" }>["job"], cpuMsMax: number): Promise<Outcome> {
    return this.#ask({ type: "run", job }, cpuMsMax);
  }

  /** Kills the process. A later request starts a new process. */
  close(): void {
    this.#runner?.child.kill("SIGKILL");
    this.#runner = null;
  }

  #spawn(): Runner {
    const { overlay, active, mutants, files } = this.#options;
    const child = spawnRunner({
      entry: new URL(import.meta.url.endsWith(".ts") ? "./runner.ts" : "./runner.js", import.meta.url),
      heapMbMax: HEAP_MB_MAX,
      env: { [OVERLAY_VARIABLE]: overlay, [SWITCH_VARIABLE]: JSON.stringify({ active, mutants, files }) },
    });
    const runner = { child, loaded: new Set<string>(), isReady: false };
    const forget = (): void => {
      if (this.#runner === runner) this.#runner = null;
    };
    child.on("exit", forget).on("error", forget);
    return runner;
  }

  #ask(request: Request, cpuMsMax: number): Promise<Outcome> {
    const { signal } = this.#options;
    signal.throwIfAborted();
    this.#runner ??= this.#spawn();
    const runner = this.#runner;
    const { child } = runner;
    const meter = new Meter(child.pid);
    return new Promise((resolve, reject) => {
      const release = (): void => {
        clearInterval(watch);
        signal.removeEventListener("abort", onAbort);
        child.off("message", onMessage).off("exit", onExit).off("error", onError);
      };
      const onError = (error: unknown): void => {
        release();
        this.close();
        reject(error);
      };
      const onAbort = (): void => onError(signal.reason);
      const end = (verdict: Outcome["verdict"], reason: string): void => {
        release();
        this.close();
        const properties = [{ name: verdict, reason }];
        resolve({ verdict, digest: null, properties, cpuMs: meter.usedMs, hits: [], loaded: [] });
      };
      const onMessage = (message: FromRunner): void => {
        if (message === "ready") {
          runner.isReady = true;
          child.send(request, () => {});
          return;
        }
        release();
        resolve(message);
      };
      const onExit = async (code: number | null, killer: string | null): Promise<void> => {
        release();
        if ((await exitCauseOf(child)).isOutOfMemory) end("memory", `the heap grew beyond ${HEAP_MB_MAX} MiB`);
        else end("error", `the process ended with ${killer ?? `exit code ${code}`}`);
      };
      const watch = setInterval(() => {
        meter.read();
        if (meter.usedMs > cpuMsMax) end("timeout", `no end after ${(cpuMsMax / 1000).toFixed(1)} s of processor time`);
        else if (meter.idleMs > IDLE_MS_MAX) end("timeout", `blocked for ${IDLE_MS_MAX / 1000} s`);
        else if ((residentBytes(child.pid ?? 0) ?? 0) > RESIDENT_MB_MAX * 1024 * 1024)
          end("memory", `the process grew beyond ${RESIDENT_MB_MAX} MiB`);
      }, WATCH_MS);
      signal.addEventListener("abort", onAbort);
      child.on("message", onMessage).on("exit", onExit).on("error", onError);
      if (runner.isReady) child.send(request, () => {});
    });
  }
}

/**
 * Measures the processor time that a process uses from now on. If the platform does not report it, each reading counts
 * as WATCH_MS instead.
 */
class Meter {
  readonly #pid: number;
  readonly #startMs: number | null;
  usedMs = 0;
  /**
   * How long the process has used no processor time. It is counted in readings, so it excludes time in which the
   * machine was suspended.
   */
  idleMs = 0;

  constructor(pid: number | undefined) {
    this.#pid = pid ?? 0;
    this.#startMs = processorMs(this.#pid);
  }

  read(): void {
    const before = this.usedMs;
    if (this.#startMs === null) this.usedMs += WATCH_MS;
    else this.usedMs = Math.max(before, (processorMs(this.#pid) ?? 0) - this.#startMs);
    this.idleMs = this.usedMs === before ? this.idleMs + WATCH_MS : 0;
  }
}
