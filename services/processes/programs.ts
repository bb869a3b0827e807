/** Starts and kills the `start` commands, and restarts any that exits, as a process manager would. */
import { once } from "node:events";
import * as net from "node:net";
import { UsageError } from "../../runtime/command/errors.ts";
import { sendHttp } from "../flows/http.ts";
import { commandError } from "./advice.ts";
import { type Launch, microseconds } from "./definition.ts";
import { endText } from "./sandbox.ts";
import type { Stack } from "./stack.ts";
import { TimeLimitError } from "./time-limit.ts";

export type Program = {
  readonly name: string;
  readonly command: string;
  readonly servesHttp: boolean;
  /** The port that is passed to the program in the variable PORT. `port` is where it actually listens. */
  offered: number;
  port: number;
  state: "down" | "starting" | "up";
  /** The number of times that the program was started or killed. Callbacks use it to detect that they are stale. */
  changes: number;
};

export const STARTUP = "1m";

const PORT = 3000;
const POLL_US = 20_000;
/**
 * Number of idle polls before other ports of the program are tried. A port for metrics or debugging may open before the
 * expected one.
 */
const OTHER_PORT_POLLS = 25;
/**
 * A worker has no port, so it counts as started once no program has used the CPU for `min` polls in a row, or after
 * `max` polls.
 */
const IDLE_POLLS = { min: 15, max: 500 };
const RESTART_US = 200_000;

export function firstPortOf({ env }: Launch): number {
  return Number(env?.["PORT"]) || PORT;
}

export class Programs {
  readonly all: readonly Program[];
  onCrash: (name: string, reason: string) => void = () => {};
  onDown: (name: string) => void = () => {};
  readonly #stack: Stack;
  #hasStarted = false;

  constructor(stack: Stack) {
    const { start } = stack.launch;
    this.#stack = stack;
    this.all = start.map((command, i) => {
      const servesHttp = command === start[0];
      const count = start.slice(0, i + 1).filter((each) => (each === start[0]) === servesHttp).length;
      const name = `${servesHttp ? "app" : "worker"}${count === 1 ? "" : `-${count}`}`;
      return { name, command, servesHttp, offered: 0, port: 0, state: "down", changes: 0 };
    });
  }

  get names(): string[] {
    return this.all.map(({ name }) => name);
  }

  /** Starts the application for the first time. Rejects, and fails the stack, if a program exits or does not listen. */
  async start(onProgress: (text: string) => void): Promise<void> {
    const { launch, prepared, servers, host, failed } = this.#stack;
    onProgress(`starting ${launch.start.join(", ")}`);
    for (const [i, program] of this.all.entries()) {
      program.offered = prepared.isIsolated
        ? firstPortOf(launch) + i
        : await freePort(i === 0 ? launch.env?.["PORT"] : 0);
      program.port = (i === 0 ? launch.port : undefined) ?? program.offered;
    }
    // Without isolation, check that the port is free. Otherwise the requests would go to another program on this
    // machine.
    if (!prepared.isIsolated) await freePort(this.all[0]!.port);
    const work = async (): Promise<void> => {
      await Promise.all([...servers].map(([kind, server]) => prepared.images?.get(kind) && server.start()));
      await this.boot(this.names, true);
      while (this.all.some(({ state }) => state !== "up")) await host.timers.sleep(POLL_US);
    };
    await Promise.race([work(), failed]);
    this.#hasStarted = true;
  }

  async boot(names: readonly string[], isFresh: boolean): Promise<void> {
    if (isFresh) await this.#stack.renew(this.names);
    for (const program of this.all) if (names.includes(program.name) && program.state === "down") this.#launch(program);
  }

  async kill(names: readonly string[]): Promise<void> {
    const programs = this.all.filter(({ name }) => names.includes(name));
    for (const program of programs) Object.assign(program, { state: "down", changes: program.changes + 1 });
    const areGone = await Promise.all(programs.map(({ name }) => this.#stack.sandbox.call("kill", name)));
    if (areGone.includes(false))
      throw new TimeLimitError(`A process of ${programs[areGone.indexOf(false)]!.name} did not end after SIGKILL`);
    await this.#stack.proxy.drop(names);
    for (const { name } of programs) this.onDown(name);
  }

  #launch(program: Program): void {
    const stack = this.#stack;
    const { name, command } = program;
    const change = ++program.changes;
    const isCurrent = (): boolean => program.changes === change;
    const onEnd = async (end: number | string): Promise<void> => {
      if (!isCurrent()) return;
      const next = "a command of --start must stay in the foreground. Pass one that ends to --prepare.";
      if (!this.#hasStarted) throw commandError(stack, program, endText(end), end === 0 ? next : undefined);
      const cause = stack.sandbox
        .lastOutputOf(name)
        .findLast((line) => /(?:error|exception|panic|fatal)\w*:/i.test(line));
      this.onCrash(name, `it ${endText(end)}${cause === undefined ? "" : ` (${cause.trim()})`}`);
      await this.kill([name]);
      await stack.host.timers.sleep(RESTART_US);
      if (program.changes === change + 1) this.#launch(program);
    };
    program.state = "starting";
    const ready = (program.servesHttp ? this.#untilServing(program, isCurrent) : this.#untilIdle(isCurrent)).then(
      () => {
        if (isCurrent()) program.state = "up";
      },
    );
    for (const work of [stack.run(name, command, program.offered).then(onEnd), ready])
      work.catch((error) => (isCurrent() || error instanceof TimeLimitError) && stack.fail(error));
  }

  async #untilServing(program: Program, isCurrent: () => boolean): Promise<void> {
    const { host, sandbox, launch } = this.#stack;
    const { startup = STARTUP } = launch;
    const endUs = host.clock.monotonicUs() + microseconds(startup);
    // Any status shows that the program is up. A path that probably does not exist runs the least application code.
    const request = { method: "GET", path: "/favicon.ico", headers: {} };
    const answers = async (port: number, withinUs: number): Promise<boolean> =>
      (await sendHttp(host, { host: program.name, port }, request, withinUs).response).status !== null;
    const mayMove = !this.#hasStarted && launch.port === undefined && launch.env?.["PORT"] === undefined;
    for (let idle = 0; isCurrent(); await host.timers.sleep(POLL_US)) {
      if (await answers(program.port, Math.max(POLL_US, endUs - host.clock.monotonicUs()))) return;
      idle = mayMove && !(await sandbox.call("isBusy")) ? idle + 1 : 0;
      for (const port of idle > 0 && idle % OTHER_PORT_POLLS === 0 ? await sandbox.call("ports", program.name) : [])
        if (program.port === program.offered && (await answers(port, 100 * POLL_US))) program.port = port;
      if (host.clock.monotonicUs() < endUs || this.#hasStarted) continue;
      for (const port of await sandbox.call("selfCalls", program.name)) this.#stack.selfCalls.add(port);
      const ports = [...new Set(await sandbox.call("ports", program.name))].join(", ");
      throw commandError(
        this.#stack,
        program,
        `did not answer HTTP on port ${program.port} within ${startup}; it listens on ${ports || "no port"}`,
        "let the first --start serve plain HTTP on $PORT, or name its port with --env PORT=N. If it is only slow, add --startup 5m.",
      );
    }
  }

  async #untilIdle(isCurrent: () => boolean): Promise<void> {
    for (let polls = 0, idle = 0; isCurrent() && idle < IDLE_POLLS.min && polls < IDLE_POLLS.max; polls++) {
      await this.#stack.host.timers.sleep(POLL_US);
      idle = (await this.#stack.sandbox.call("isBusy")) ? 0 : idle + 1;
    }
  }
}

/** Returns the `wanted` port, or any free port if that is 0. Throws UsageError if the wanted port is in use. */
async function freePort(wanted: number | string = 0): Promise<number> {
  const server = net.createServer().listen(Number(wanted) || 0, "127.0.0.1");
  await once(server, "listening").catch(() => {
    throw new UsageError(`Port ${wanted} is in use. Without isolation, the application needs it to be free.`);
  });
  const { port } = server.address() as net.AddressInfo;
  await once(server.close(), "close");
  return port;
}
