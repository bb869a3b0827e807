/** A project that uses `seedbed mysql`: its files, its commands, and an application that writes as the routing file says. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Connection } from "mysql2/promise";
import { type Routing, shardFor } from "../../systems/mysql/routing.ts";
import { blockOf, PASSWORDS, type Server } from "./servers.ts";

export type Ended = { readonly code: number | null; readonly stdout: string; readonly stderr: string };
export type Started = { readonly child: ChildProcessWithoutNullStreams; readonly ended: Promise<Ended> };

export class Operator {
  readonly folder: string;
  readonly #command: readonly string[];

  /** `command` has Node's arguments up to Seedbed's main file. The first server is the primary of the pool `all`. */
  constructor(parent: string, command: readonly string[], pool: readonly Server[], spares: readonly Server[]) {
    this.folder = fs.mkdtempSync(path.join(parent, "project-"));
    this.#command = command;
    const [primary, ...others] = pool.map(({ name }) => name);
    const replicas = others.map((server) => ({ server, role: "standby" }));
    const pools = [{ name: "all", range: { min: 0, max: null }, primary, replicas }];
    const layout = { isSemiSync: others.length > 0, pools, spares: spares.map(({ name }) => name) };
    fs.writeFileSync(path.join(this.folder, "layout.json"), JSON.stringify(layout));
    const config = { ...JSON.parse(blockOf("json mysql.json")), catchUp: "10m" };
    fs.writeFileSync(path.join(this.folder, "mysql.json"), JSON.stringify(config));
  }

  start(line: string, variables: NodeJS.ProcessEnv = {}): Started {
    const env = { ...process.env, ...PASSWORDS, ...variables };
    const child = spawn(process.execPath, [...this.#command, "mysql", ...line.split(" ")], { cwd: this.folder, env });
    const output = { stdout: "", stderr: "" };
    for (const name of ["stdout", "stderr"] as const)
      child[name].on("data", (text) => {
        output[name] += text;
      });
    return { child, ended: once(child, "close").then(([code]) => ({ code, ...output })) };
  }

  /** Throws unless it exits with `code`. Returns stdout, or stderr if there is nothing on stdout. */
  async run(line: string, code: number = 0, variables: NodeJS.ProcessEnv = {}): Promise<string> {
    const ended = await this.start(line, variables).ended;
    if (ended.code !== code) throw new Error(`${line} exited with ${ended.code}:\n${ended.stdout}${ended.stderr}`);
    return ended.stdout || ended.stderr;
  }

  routing(): Routing {
    return JSON.parse(fs.readFileSync(path.join(this.folder, "routing.json"), "utf8"));
  }
}

/** Writes increasing values to `app.items`. Each id has one writer. */
export class Application {
  /** For each id that was written: the last acknowledged value, and later ones whose outcome is unknown. */
  readonly allowed: Map<number, number[]> = new Map();
  acknowledged = 0;
  /** The longest time for which one write was retried or waited. */
  pauseMs = 0;
  /** The time between two attempts of a writer. By default, replicas keep up on a loaded machine. */
  thinkMs = 200;
  #isRunning = true;
  readonly #writers: Promise<void>[];

  /** `idOf` gives each writer's next id. A row that was never written has the value 0, if it exists. */
  constructor(
    operator: Operator,
    servers: readonly Server[],
    writers: number,
    idOf: (writer: number, turn: number) => number,
  ) {
    this.#writers = Array.from({ length: writers }, (_, writer) =>
      this.#write(operator, servers, (turn) => idOf(writer, turn)),
    );
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#writers);
  }

  async #write(operator: Operator, servers: readonly Server[], idOf: (turn: number) => number): Promise<void> {
    const connections = new Map<string, Connection>();
    let sinceMs = performance.now();
    for (let [turn, value] = [0, 1]; this.#isRunning; value++) {
      const id = idOf(turn);
      const { writer } = shardFor(operator.routing(), id);
      let isAcknowledged = false;
      try {
        if (!connections.has(writer))
          connections.set(writer, await servers.find(({ name }) => name === writer)!.connect("application"));
        const sql = "INSERT INTO app.items (id, value) VALUES (?, ?) ON DUPLICATE KEY UPDATE value = VALUES(value)";
        await connections.get(writer)!.query(sql, [id, value]);
        this.allowed.set(id, [value]);
        this.acknowledged++;
        this.pauseMs = Math.max(this.pauseMs, performance.now() - sinceMs);
        isAcknowledged = true;
        turn++;
      } catch (error) {
        // 1290: the server is read-only.
        if ((error as { errno?: number }).errno !== 1290) {
          this.allowed.set(id, [...(this.allowed.get(id) ?? [0]), value]);
          connections.get(writer)?.destroy();
          connections.delete(writer);
        }
      }
      await sleep(this.thinkMs);
      if (isAcknowledged) sinceMs = performance.now();
    }
    for (const connection of connections.values()) connection.destroy();
  }
}
