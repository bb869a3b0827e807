/** Manages the nodes of a live run: starts them, checks their health, and tracks their roles. */
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { showValue } from "../../nemesis/issue.ts";
import type { TargetResolvers } from "../../nemesis/execute/targets.ts";
import { requireHosts } from "../definition/return-checks.ts";
import { type LiveClock, TIMED_OUT, until, within } from "./clock.ts";
import type { LiveInput } from "./input.ts";
import { createNetwork } from "./network.ts";
import { NodeProcess } from "./node-process.ts";
import { CannotRun } from "./programs.ts";

const HEALTHY_US_MAX = 30_000_000;
const QUERY_US_MAX = 5_000_000;
const ROLES_EVERY_MS = 500;

export type ClusterOptions = {
  readonly input: LiveInput;
  readonly clock: LiveClock;
  readonly dataFolder: string;
  readonly logFolder: string;
  readonly signal: AbortSignal;
  readonly onError: (error: unknown) => void;
};

export class Cluster {
  readonly nodes: Map<string, NodeProcess> = new Map();
  readonly #options: ClusterOptions;
  readonly #healthyUsMax: number;
  readonly #roles: Map<string, readonly string[]> = new Map();
  #isStopped = false;

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.#healthyUsMax = options.input.target.healthyUsMax ?? HEALTHY_US_MAX;
  }

  /** Maps each role, such as "leader", to a function that returns the nodes last known to hold it. */
  get targets(): TargetResolvers {
    const names = Object.keys(this.#options.input.target.roles ?? {});
    return Object.fromEntries(names.map((name) => [name, () => this.#roles.get(name) ?? []]));
  }

  /** Resolves when all nodes are healthy and set up. Rejects with CannotRun. */
  async start(): Promise<void> {
    const { input, clock, dataFolder, logFolder, onError } = this.#options;
    const { target, context } = input;
    const holders = await createNetwork(context.nodes.map((name) => context.addresses[name]!));
    fs.mkdirSync(logFolder, { recursive: true });
    context.nodes.forEach((name, i) => {
      const node = new NodeProcess({
        name,
        address: context.addresses[name]!,
        directory: path.join(dataFolder, name),
        holder: holders[i]!,
        logFile: path.join(logFolder, `${name}.log`),
        clock,
        start: (self) => target.start(self, context),
        onError,
      });
      this.nodes.set(name, node);
      node.boot();
    });
    const problem = await this.unhealthy({ mayExit: false });
    if (problem !== null) throw new CannotRun(problem);
    const failure = await failureOf(this.#healthyUsMax, async () => {
      await target.setUp?.(context);
      return true;
    });
    if (failure !== null) throw new CannotRun(`the target's setUp() ${failure}.`);
    for (const name of Object.keys(target.roles ?? {})) this.#follow(name).catch(onError);
  }

  /**
   * Waits until every node has passed a health check. Resolves to null, or to a description of a node that did not pass
   * in time.
   */
  async unhealthy({ mayExit }: { readonly mayExit: boolean }): Promise<string | null> {
    const { input, signal } = this.#options;
    const nodes = [...this.nodes.values()];
    const exited = (): NodeProcess | undefined => (mayExit ? undefined : nodes.find(({ exits }) => exits.length > 0));
    const reasons = await Promise.all(
      nodes.map(async (node) => {
        await node.settled;
        let reason: string | null = null;
        const isDecided = async (): Promise<boolean> => {
          reason = await failureOf(QUERY_US_MAX, () => input.target.isHealthy(node.node, input.context));
          return reason === null || exited() !== undefined;
        };
        await until(isDecided, { withinUs: this.#healthyUsMax, everyMs: 100, signal });
        return reason;
      }),
    );
    const dead = exited();
    if (dead !== undefined)
      return `${dead.node.name} ${dead.exits[0]} before all nodes were healthy. ${dead.describeLog()}`;
    const i = reasons.findIndex((reason) => reason !== null);
    if (i < 0) return null;
    const { node } = nodes[i]!;
    const what = `${node.name} (${node.address}) did not become healthy within ${this.#healthyUsMax / 1e6} s`;
    return `${what}: isHealthy() ${reasons[i]}. ${nodes[i]!.describeLog()}`;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const node of this.nodes.values()) node.kill("(end of the run)");
    await Promise.all([...this.nodes.values()].map(({ settled }) => settled));
  }

  async #follow(role: string): Promise<void> {
    const { input, clock } = this.#options;
    const { target, context } = input;
    while (!this.#isStopped) {
      // During a fault the query can fail, and then the role matches no node.
      const answer = await within(QUERY_US_MAX, () => target.roles![role]!(context)).catch(() => []);
      const now = answer === TIMED_OUT ? [] : requireHosts(answer, `roles.${role}()`, new Set(context.nodes));
      const before = this.#roles.get(role) ?? [];
      for (const node of context.nodes)
        if (now.includes(node) !== before.includes(node))
          clock.trace("host.observe", node, { observed: "roles", role: now.includes(node) ? role : `not ${role}` });
      this.#roles.set(role, now);
      await sleep(ROLES_EVERY_MS);
    }
  }
}

/** Resolves to null if the callback returns true within `timeUs`. Otherwise describes what it did instead. */
async function failureOf(timeUs: number, ask: () => boolean | Promise<boolean>): Promise<string | null> {
  try {
    const answer = await within(timeUs, ask);
    if (answer === TIMED_OUT) return `did not return within ${timeUs / 1e6} s`;
    return answer === true ? null : `returned ${showValue(answer)}`;
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? ` (${error.cause.message})` : "";
    return `threw ${String(error)}${cause}`;
  }
}
