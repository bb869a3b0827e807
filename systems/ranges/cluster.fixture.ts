/** A simulated cluster for tests, with a service of counters. */
import { expect } from "vitest";
import type { ReplicaView } from "../../checkers/ranges/record.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { struct, UINT } from "../kit/shape.ts";
import { type Admin, adminOf } from "./admin.ts";
import { KEY, spanOf } from "./keys.ts";
import type { RangeNodeOptions } from "./options.ts";
import { openRouter } from "./router.ts";
import type { Router, Service } from "./service.ts";
import { type RangeNode, startRangeNode } from "./start.ts";

type Add = { readonly key: string; readonly amount: number };
const ADD = struct<Add>({ key: KEY, amount: UINT });

/** Adds to a counter and returns it. An amount of 0 is a read. */
export const COUNTERS: Service<number, Add, number, Add> = {
  prefix: 1,
  request: ADD,
  response: UINT,
  row: UINT,
  command: ADD,
  open: (period) => ({
    handle: ({ amount }, call) => {
      const spans = [spanOf(call.key)];
      if (amount === 0) return period.read(spans, null, (rows) => rows.get(call.key) ?? 0);
      return period.write(spans, () => ({ command: { key: call.key, amount } }), call);
    },
  }),
  apply: (rows, { key, amount }) => {
    rows.put(key, (rows.get(key) ?? 0) + amount);
    return rows.get(key)!;
  },
};

export type Client = {
  readonly host: Host;
  readonly router: Router;
  readonly admin: Admin;
  add(key: string, amount: number): Promise<number>;
};

export type Cluster = {
  readonly control: Control;
  /** Adds a host and boots it. */
  join(name: string): void;
  /** Changes the options of a node from its next boot on. */
  reconfigure(name: string, changes: Partial<RangeNodeOptions>): void;
  /** Runs a call on the client, or on a node, until it settles, and returns its result or its error. */
  ask<T>(call: (client: Client) => Promise<T>, node?: string): Promise<T>;
  /** Runs until the condition holds, and fails after 30 virtual seconds. */
  until(condition: () => boolean): Promise<void>;
  /** The replicas of a running node. */
  replicasOn(name: string): readonly ReplicaView[];
  problemOn(name: string): string | null;
  /** The replicas that serve, in the order of their keys. */
  serving(): (ReplicaView & { readonly node: string })[];
};

export type ClusterOptions = Partial<RangeNodeOptions> & { readonly seed?: string };

function clientOf(host: Host, router: Router): Client {
  const add: Client["add"] = async (key, amount) => (await router.send(COUNTERS, key, { key, amount })).response;
  return { host, router, admin: adminOf(router), add };
}

export function withCluster(
  { seed = "ranges", ...given }: ClusterOptions,
  body: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const limits = { mergeBytes: 0, isBalancing: false, reportUs: 300_000, ...given.limits };
  const options = { nodes: ["n1", "n2", "n3"], services: [COUNTERS], ...given, limits };
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine, clocks: { offsetUsMax: 50_000 } });
    const nodes = new Map<string, RangeNode>();
    const clients = new Map<string, Client>();
    const changed = new Map<string, Partial<RangeNodeOptions>>();
    const reconfigure: Cluster["reconfigure"] = (name, changes) => void changed.set(name, changes);
    const join = (name: string, isFirst = false): void => {
      const program = async (host: Host): Promise<void> => {
        nodes.delete(name);
        nodes.set(name, await startRangeNode(host, { ...options, ...changed.get(name) }));
        clients.set(name, clientOf(host, nodes.get(name)!.router));
      };
      control.addHost({ name, program });
      control.boot(name, isFirst);
    };
    for (const name of options.nodes) join(name, true);
    const program = (host: Host): void => void clients.set("client", clientOf(host, openRouter(host, options)));
    control.addHost({ name: "client", program });
    control.boot("client", true);
    const until: Cluster["until"] = async (condition) => {
      for (const endUs = control.nowUs + 30_000_000; !condition(); await control.run(control.nowUs + 20_000)) {
        expect(control.world.properties.uncaught).toEqual([]);
        if (control.nowUs > endUs) expect.fail(`Never true: ${condition}`);
      }
    };
    const ask = async <T>(call: (client: Client) => Promise<T>, node = "client"): Promise<T> => {
      const outcomes: T[] = [];
      const keep = (value: T): number => outcomes.push(value);
      const run = (): void => void call(clients.get(node)!).then(keep, keep);
      const owner = control.host(node).incarnation;
      control.world.at(control.nowUs, { owner, kind: { name: "call", sync: false, run } });
      await until(() => outcomes.length > 0);
      return outcomes[0]!;
    };
    const replicasOn: Cluster["replicasOn"] = (name) =>
      control.stateOf(name) === "up" ? (nodes.get(name)?.inspect() ?? []) : [];
    const serving: Cluster["serving"] = () =>
      [...nodes.keys()]
        .flatMap((node) => replicasOn(node).flatMap((view) => (view.isServing ? [{ ...view, node }] : [])))
        .sort((a, b) => (a.state!.descriptor.start < b.state!.descriptor.start ? -1 : 1));
    await until(() => serving().length >= 2 + (options.initialSplits?.length ?? 0));
    await body({
      control,
      join,
      reconfigure,
      ask,
      until,
      replicasOn,
      serving,
      problemOn: (name) => nodes.get(name)!.problem(),
    });
    expect(control.world.properties.uncaught).toEqual([]);
  });
}
