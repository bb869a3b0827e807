/** The HTTP pages of a member: /health, /metrics, /version and /voters. */
import { createServer, type Server } from "node:http";
import type { RunningMember } from "../open/member.ts";
import type { Metrics } from "./metrics.ts";

type Page = { readonly status: number; readonly type: string; readonly body: string };

/** As in etcd. */
const HEALTH_MS_MAX = 1_000;

/** It is given connections, and does not listen. Each serves one request. */
export function pageServer(member: RunningMember, metrics: Metrics, quotaBytes: number): Server {
  const pageAt = async (path: string): Promise<Page> => {
    if (path === "/health")
      return (await isHealthy(member)) ? json(200, { health: "true" }) : json(503, { health: "false" });
    if (path === "/voters") {
      const { voters, outgoing } = member.node.configuration;
      // During a joint change, no single list decides.
      return json(200, { voters: outgoing.length === 0 ? voters.map(String) : null, position: member.node.lastEntry });
    }
    if (path !== "/metrics" && path !== "/version")
      return { status: 404, type: "text/plain", body: "This server has /health, /metrics, /version and gRPC.\n" };
    const { version, dbSize } = await member.gateway.handle("maintenance/status", {});
    if (path === "/version") return json(200, { etcdserver: version, etcdcluster: version.replace(/\d+$/, "0") });
    return {
      status: 200,
      type: "text/plain; version=0.0.4; charset=utf-8",
      body: metrics.text(member, dbSize, quotaBytes),
    };
  };
  return createServer(async ({ method, url = "" }, response) => {
    const isRead = method === "GET" || method === "HEAD";
    const refusal = { status: 405, type: "text/plain", body: "This server has no JSON gateway. Use gRPC.\n" };
    const { status, type, body } = isRead ? await pageAt(url.split("?")[0]!) : refusal;
    response.writeHead(status, { "content-type": type, connection: "close", allow: "GET, HEAD" }).end(body);
  });
}

/** No alarm is raised, and a quorum confirms a read. */
function isHealthy({ node, server }: RunningMember): boolean | Promise<boolean> {
  if (node.leader === 0 || server.store.alarms.raised.length > 0) return false;
  return new Promise((resolve) => {
    setTimeout(resolve, HEALTH_MS_MAX, false).unref();
    server.replica.confirm().then(
      () => resolve(true),
      () => resolve(false),
    );
  });
}

function json(status: number, value: object): Page {
  return { status, type: "application/json", body: JSON.stringify(value) };
}
