/** Formats the text output of `seedbed mysql`. */
import type { ServerStatus } from "../../driver.ts";
import type { Report } from "../../manager.ts";
import { formatPosition } from "../../position.ts";
import { type Loss, mustAcknowledge, type Pool, serversOf, type Topology } from "../../topology.ts";

/**
 * The result of probing a server. `error` says why `status` is null, or why the server cannot connect to its source.
 */
export type Probe = { readonly status: ServerStatus | null; readonly error: string | null };
export type Probes = { readonly [server: string]: Probe };

function lossText({ server, after, reasons }: Loss): string {
  return `writes that ${server} acknowledged after "${formatPosition(after)}" may be lost: ${reasons.join("; ")}.`;
}

export function reportLines({ request, primary, loss, notAttached }: Report): string[] {
  const subject = "pool" in request ? request.pool : request.server;
  return [
    `${request.kind} ${subject}: done.${primary === null ? "" : ` The primary is ${primary}.`}`,
    ...(loss === null ? [] : [`Warning: ${lossText(loss)}`]),
    ...notAttached.map((server) => `${server} is not attached. Use rejoin or remove.`),
  ];
}

/** Describes each difference between the servers and the topology. */
export function problemsOf({ pools, operations, isSemiSync }: Topology, probes: Probes): string[] {
  const ofPool = (pool: Pool): (string | false)[] => {
    const { name, state, primary, replicas } = pool;
    const { status } = probes[primary]!;
    return [
      status?.isReadOnly === true && `The primary of ${name} is read-only. Use reopen or failover.`,
      status?.isReadOnly === false &&
        isSemiSync &&
        !status.isSemiSync &&
        `The primary of ${name} does not wait for replicas. Use reopen.`,
      ...replicas.map((replica) => {
        const own = probes[replica.server]!.status;
        if (own === null) return false;
        const { source, isReceiving, acknowledges, error } = own.replication ?? {};
        const follows = source === primary && isReceiving && error === null && own.isReadOnly;
        if (!follows || replica.state !== "attached")
          return `${replica.server} does not follow the primary of ${name}. Use rejoin.`;
        return (
          isSemiSync &&
          acknowledges === !mustAcknowledge(pool, replica.server) &&
          `${replica.server} ${acknowledges ? "is a backup, but acknowledges" : "does not acknowledge"} commits of ${name}. Use rejoin.`
        );
      }),
    ].map((problem) => state === "serving" && problem);
  };
  return [
    ...operations.map(
      ({ request, pools: names }) => `${[request.kind, ...names].join(" ")} is unfinished. Use resume.`,
    ),
    ...Object.values(probes).map(({ error }) => error ?? false),
    ...pools.flatMap(ofPool),
  ].filter((problem) => problem !== false);
}

function stateText({ status }: Probe): string {
  if (status === null) return "no answer";
  const { isReadOnly, applied, replication } = status;
  const source =
    replication === null ? "" : `, ${replication.isReceiving ? "follows" : "stopped following"} ${replication.source}`;
  const error = replication?.error ? `: ${replication.error}` : "";
  return `${isReadOnly ? "read-only" : "writable"}, at "${formatPosition(applied)}"${source}${error}`;
}

export function topologyLines({ pools, spares, retired, isSemiSync }: Topology, probes: Probes): string[] {
  const width = Math.max(...pools.flatMap(serversOf).map((server) => server.length));
  const line = (server: string, role: string, state: string): string =>
    `  ${server.padEnd(width)}  ${role.padEnd(7)}  ${state.padEnd(8)}  ${stateText(probes[server]!)}`;
  return [
    ...pools.flatMap(({ name, range, state, parent, primary, replicas, loss }) => [
      `${name}: ids from ${range.min}${range.max === null ? "" : ` to ${range.max}`}, ${state}${parent === null ? "" : `, split from ${parent}`}`,
      line(primary, "primary", ""),
      ...replicas.map((replica) => line(replica.server, replica.role, replica.state)),
      ...(loss === null ? [] : [`  At an earlier failover, ${lossText(loss)}`]),
    ]),
    `replication: ${isSemiSync ? "semi-synchronous" : "asynchronous"}`,
    `spares: ${spares.join(", ") || "none"}`,
    ...(retired.length === 0 ? [] : [`retired: ${retired.join(", ")}`]),
  ];
}
