/** The HTTP pages of a member: /health, /livez, /readyz, /metrics, /version and /voters. */
import { createServer, type IncomingMessage, type Server } from "node:http";
import { HttpError } from "../../kit/node/routes.ts";
import { refuseWebPages } from "../../kit/node/web-pages.ts";
import type { RunningMember } from "../open/member.ts";
import type { EtcdConfig } from "./config.ts";
import { isHealthy, probe } from "./health.ts";
import type { Metrics } from "./metrics.ts";

type Page = { readonly status: number; readonly type: string; readonly body: string };

/**
 * Creates the HTTP server for the health and metrics pages. It does not listen: the caller hands it connections, and
 * each serves one request.
 */
export function pageServer(
  member: RunningMember,
  metrics: Metrics,
  config: EtcdConfig,
  hasRoom: () => boolean,
): Server {
  const pageAt = async (path: string, query: URLSearchParams): Promise<Page> => {
    if (path === "/health") {
      // A probe that excludes NOSPACE also ignores a full disk, since it does not want a restart for lack of space.
      const isWell = (query.getAll("exclude").includes("NOSPACE") || hasRoom()) && (await isHealthy(member, query));
      return json(isWell ? 200 : 503, { health: String(isWell) });
    }
    const probed = await probe(member, path, query);
    if (probed !== null) return { ...probed, type: "text/plain" };
    if (path === "/voters") {
      const { voters, outgoing } = member.node.configuration;
      // Report no voters during a joint configuration, in which no single list defines the quorum.
      return json(200, { voters: outgoing.length === 0 ? voters.map(String) : null, position: member.node.lastEntry });
    }
    if (path !== "/metrics" && path !== "/version")
      return {
        status: 404,
        type: "text/plain",
        body: "This server has /health, /livez, /readyz, /metrics, /version and gRPC.\n",
      };
    const { version, dbSize } = await member.gateway.handle("maintenance/status", {});
    if (path === "/version") return json(200, { etcdserver: version, etcdcluster: version.replace(/\d+$/, "0") });
    return {
      status: 200,
      type: "text/plain; version=0.0.4; charset=utf-8",
      body: metrics.text(member, dbSize, config.member.settings.quotaBytes),
    };
  };
  const pageFor = (request: IncomingMessage): Page | Promise<Page> => {
    try {
      refuseWebPages(request, config.hostNames);
    } catch (error) {
      if (!(error instanceof HttpError)) throw error;
      return { status: error.status, type: "text/plain", body: `${error.message}\n` };
    }
    if (request.method !== "GET" && request.method !== "HEAD")
      return { status: 405, type: "text/plain", body: "This server has no JSON gateway. Use gRPC.\n" };
    const [, path = "", query] = /^([^?]*)(.*)$/s.exec(request.url!)!;
    return pageAt(path, new URLSearchParams(query));
  };
  return createServer(async (request, response) => {
    const { status, type, body } = await pageFor(request);
    response.writeHead(status, { "content-type": type, connection: "close", allow: "GET, HEAD" }).end(body);
  });
}

function json(status: number, value: object): Page {
  return { status, type: "application/json", body: JSON.stringify(value) };
}
