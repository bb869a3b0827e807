/** Configures the members of an etcd cluster, and queries their health and their leader. */
import type { LiveContext, LiveNode } from "../../../run/live/index.ts";
import type { Host } from "../../../sim/host.ts";
import { GrpcStub } from "./stub.ts";

const CLIENT_PORT = 2379;
const PEER_PORT = 2380;
const PROBE_US = 1_000_000;

export const CLIENT_SETTINGS = {
  clients: { kind: "choice", of: [6], about: "client processes; each sends its requests to one member" },
  timeoutUs: { kind: "choice", of: [4_000_000], about: "how long a client waits for a response" },
} as const;

/** Returns the command-line flags of one cluster member. etcd and `seedbed serve etcd` take the same flags. */
export function memberFlags({ name, address, directory }: LiveNode, { nodes, addresses }: LiveContext): string[] {
  return [
    `--name=${name}`,
    `--data-dir=${directory}/data`,
    `--listen-client-urls=http://${address}:${CLIENT_PORT}`,
    `--advertise-client-urls=http://${address}:${CLIENT_PORT}`,
    `--listen-peer-urls=http://${address}:${PEER_PORT}`,
    `--initial-advertise-peer-urls=http://${address}:${PEER_PORT}`,
    `--initial-cluster=${nodes.map((node) => `${node}=http://${addresses[node]}:${PEER_PORT}`).join()}`,
  ];
}

/** Returns the gRPC stub of one client. The client sends its calls to the same member throughout all faults. */
export function stubOf(host: Host, context: LiveContext, requestsProgress: boolean = true): GrpcStub {
  const home = context.clients.indexOf(host.name) % context.nodes.length;
  const timeoutUs = Number(context.settings["timeoutUs"]);
  return new GrpcStub({ urls: urlsOf(context), home, timeoutUs, requestsProgress });
}

/** True if the member can serve a linearizable read. */
export async function isHealthy({ name }: LiveNode, context: LiveContext): Promise<boolean> {
  const { kind } = await probe(context, (stub) =>
    stub.call("kv/range", { key: "health" }, context.nodes.indexOf(name)),
  );
  return kind === "answered";
}

/** Returns the member that claims to be the leader in the highest term, or an empty list if none does. */
export async function leader(context: LiveContext): Promise<readonly string[]> {
  const { nodes } = context;
  const all = await probe(context, (stub) => Promise.all(nodes.map((_, i) => stub.call("maintenance/status", {}, i))));
  const claims = all.flatMap((outcome, i) =>
    outcome.kind === "answered" && outcome.response.leader === outcome.response.header?.member_id
      ? [{ node: nodes[i]!, term: Number(outcome.response.raftTerm) }]
      : [],
  );
  return claims
    .sort((a, b) => b.term - a.term)
    .slice(0, 1)
    .map(({ node }) => node);
}

function probe<T>(context: LiveContext, ask: (stub: GrpcStub) => Promise<T>): Promise<T> {
  const stub = new GrpcStub({ urls: urlsOf(context), home: 0, timeoutUs: PROBE_US });
  return ask(stub).finally(() => stub.close());
}

function urlsOf({ nodes, addresses }: LiveContext): string[] {
  return nodes.map((node) => `http://${addresses[node]}:${CLIENT_PORT}`);
}
