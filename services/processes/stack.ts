/**
 * The stack is the environment in which a project's commands run: private servers, the proxy in front of them, and a
 * sandbox that reaches the proxy.
 */
import type { Socket } from "node:net";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { Life } from "../../runtime/real/life.ts";
import { type RealTimers, realClock, realTimers } from "../../runtime/real/timers.ts";
import type { Variables } from "../../servers/kind.ts";
import type { Host, Net } from "../../sim/host.ts";
import type { Gap } from "../gaps.ts";
import type { AgentEvent } from "./agent.ts";
import { kindsOf, type Launch, placeOf } from "./definition.ts";
import { linkOver } from "./link.ts";
import { PrivateServer } from "./private-server.ts";
import { DatabaseProxy } from "./proxy.ts";
import type { RealTap } from "./real-tap.ts";
import { Sandbox } from "./sandbox.ts";
import { inheritedVariables } from "./visible.ts";
import type { Workspace } from "./workspace.ts";

/** The state of a project after its `prepare` commands have run. */
export type Prepared = {
  readonly workspace: Workspace;
  readonly isIsolated: boolean;
  /**
   * The folder with each server's saved data, by server name. Absent while the `prepare` commands are still running.
   */
  readonly images?: ReadonlyMap<string, string | undefined>;
  /** The servers that the `prepare` commands connected to. */
  readonly used?: ReadonlySet<string>;
};

const LINES_MAX = 200;

export class Stack {
  readonly launch: Launch;
  readonly prepared: Prepared;
  /**
   * A minimal real-time host for Seedbed's own clients. It has a clock and timers, and connects to servers by name and
   * to programs by port.
   */
  readonly host: Host;
  readonly servers: ReadonlyMap<string, PrivateServer>;
  readonly proxy: DatabaseProxy;
  /**
   * Rejects when the stack fails or is closed. Its timers then stop for good, so callers must race their waits with
   * this promise.
   */
  readonly failed: Promise<never>;
  /** The last lines that the programs have printed. */
  readonly lines: string[] = [];
  readonly gaps: Map<string, Gap> = new Map();
  /**
   * The programs' own ports to which they had connected while a request was waiting. This suggests a wrong server
   * address.
   */
  readonly selfCalls: Set<number> = new Set();
  sandbox!: Sandbox;
  readonly #life: Life;
  readonly #timers: RealTimers;
  #opening: Promise<Sandbox> | undefined;
  /** For each program, the environment variables that point it at the proxy, such as DATABASE_URL. */
  readonly #variables: Map<string, Variables> = new Map();

  constructor(launch: Launch, prepared: Prepared, tap?: RealTap) {
    const { isIsolated, images } = prepared;
    this.launch = launch;
    this.prepared = prepared;
    let reject: (error: unknown) => void;
    this.failed = new Promise((_, given) => {
      reject = given;
    });
    this.failed.catch(() => {});
    this.#life = new Life(({ error }) => reject(error));
    this.#timers = realTimers(this.#life, false);
    const connect: Net["connect"] = async (to, make) =>
      this.servers.get(to.host)?.connect(make, true) ?? linkOver(await this.sandbox.call("connect", to.port), to, make);
    const host = { name: "seedbed", clock: realClock(), timers: this.#timers.timers, net: { connect } } as Host;
    this.host = host;
    this.proxy = new DatabaseProxy(host, tap);
    const shared = { host, isIsolated, onFailure: (error: Error) => this.fail(error) };
    const isAlias = (kind: string): boolean =>
      launch.servers.some((each) => placeOf(each)!.kind === kind && !each.startsWith(kind));
    this.servers = new Map(
      kindsOf(launch).map((kind) => [
        kind,
        new PrivateServer(kind, { ...shared, image: images?.get(kind), isAlias: isAlias(kind) }),
      ]),
    );
  }

  /** Replaces the sandbox by a new one for these programs. With overlays, that resets the files. */
  async renew(names: readonly string[]): Promise<void> {
    const { workspace, isIsolated, images } = this.prepared;
    const places = this.launch.servers.map((each) => placeOf(each)!);
    await (await this.#opening)?.close();
    if (!this.#life.isAlive) return this.failed;
    this.#opening = Sandbox.open({
      mounts: workspace.mountsFor(images === undefined),
      hosts: places.map(({ host }) => host),
      onEvent: (event, socket) => this.#onEvent(event, socket),
    });
    this.sandbox = await this.#opening;
    // Process the servers in reverse, so that the first server's variables, such as DATABASE_URL, take precedence.
    for (const [kind, { standalone, address }] of [...this.servers].reverse()) {
      const listen = (name: string, at: number | string): Promise<number> =>
        this.sandbox.call("listen", `${kind} ${name}`, at).catch((error) => {
          throw error instanceof UsageError ? error : new UsageError(`${kind} cannot listen at ${at}: ${error.code}.`);
        });
      const ports = places.flatMap((each) => (each.kind === kind ? [each.port] : []));
      for (const at of isIsolated ? new Set([address.port, ...ports, ...standalone.usualSockets]) : [])
        await listen(names[0]!, at);
      for (const name of names) {
        const port = isIsolated ? address.port : await listen(name, 0);
        this.#variables.set(name, { ...this.#variables.get(name), ...standalone.variables(port) });
      }
    }
  }

  /** Returns the server variables that Seedbed sets for a program. The scenario's `env` can override them. */
  variablesOf(name: string): Variables {
    return this.#variables.get(name) ?? {};
  }

  /** Runs a shell command in the sandbox. Resolves to its exit code or signal if it ends by itself. */
  run(name: string, command: string, port: number): Promise<number | string> {
    const { cwd, variables } = this.prepared.workspace;
    const own: Variables = { ...inheritedVariables(), ...variables, ...this.#variables.get(name), PORT: `${port}` };
    const given = Object.entries(this.launch.env ?? {}).map(([key, value]) => [
      key,
      value.replace(/\$([A-Z_]+)|\$\{([A-Z_]+)\}/g, (whole, x?: string, y?: string) => own[x ?? y!] ?? whole),
    ]);
    const env = { ...own, ...Object.fromEntries(given), PORT: `${port}` };
    env.PATH = `${path.join(cwd, "node_modules", ".bin")}:${env.PATH}`;
    return this.sandbox.run(name, ["/bin/sh", "-c", command], cwd, env);
  }

  fail(error: unknown): void {
    this.#life.uncaught(error);
  }

  async close(): Promise<void> {
    this.fail(new UsageError("The application was stopped."));
    this.#timers.close();
    await (await this.#opening)?.close();
    await Promise.all([...this.servers.values()].map((server) => server.close()));
  }

  #onEvent(event: AgentEvent, socket: Socket | undefined): void {
    if (event.type === "output") {
      this.lines.push(...event.text.split("\n").flatMap((line) => (line === "" ? [] : `${event.name}: ${line}`)));
      this.lines.splice(0, this.lines.length - LINES_MAX);
    }
    if (event.type !== "connection" || socket === undefined) return;
    const [kind, name] = event.label.split(" ") as [string, string];
    if (socket.localPort === undefined && this.launch.start.length > 1)
      this.gaps.set(kind, {
        subject: kind,
        kind: "limit",
        reason: `crashes of other programs than ${name} that use its Unix socket (connect by TCP)`,
      });
    this.proxy.join(socket, event.name ?? name, this.servers.get(kind)!).catch((error) => {
      socket.destroy();
      this.fail(error);
    });
  }
}
