/** Chooses which of a program's ports receives the requests. Its other ports are reported as untested. */
import * as fs from "node:fs";
import { programOf } from "../../runtime/guests/project/program.ts";
import { fileOf, isWrite, type ProgramHost } from "../definition.ts";
import { callerOf, onClient } from "../discovery/caller.ts";
import { discoverProtocol } from "../discovery/discover.ts";
import type { DeclaredRoute, Foreign } from "../discovery/frameworks/framework.ts";
import { type Gaps, UNKNOWN_PATH } from "../discovery/hidden.ts";
import { isWildcard, patternOf } from "../discovery/routes.ts";
import { Sources } from "../discovery/sources.ts";
import { PORT } from "../gaps.ts";
import type { ProbeRequest, PortProtocol } from "./probe-result.ts";
import type { Probe } from "./probe.ts";

type Choice = { readonly port: number; readonly spoken: PortProtocol };

/**
 * Runs discovery on a program's ports, and returns the chosen port with what remains untested. Prefers the configured
 * port, then the HTTP port with the most write routes. Returns null if the probe stopped.
 */
export async function choosePort(
  probe: Probe,
  group: string,
  request: ProbeRequest,
): Promise<(Choice & { readonly gaps: Gaps }) | null> {
  const { name: host, definition } = probe.layout.replicasOf(group)[0]!;
  const inventory = probe.inventories.get(host)!;
  const ports = probe.ports.get(group)!; // only called for a program that listens
  const routers = new Map<number, Set<Foreign>>();
  for (const port of ports.size > 1 ? [...ports] : []) {
    inventory.activeRouters.clear();
    await onClient(probe, (client) =>
      callerOf(probe, client, { host, port })({ method: "GET", path: UNKNOWN_PATH, headers: {} }),
    );
    routers.set(port, new Set(inventory.activeRouters));
  }
  const all = inventory.routes().map((route) => ({
    route,
    at: [...routers].flatMap(([port, activeRouters]) =>
      route.routers?.some((each) => activeRouters.has(each)) ? port : [],
    ),
  }));
  const writes = all.filter(({ route }) => isWrite(route.method) && !isWildcard(route));
  const rankOf = (port: number): number =>
    port === (definition as ProgramHost).port ? writes.length + 1 : writes.filter(({ at }) => at.includes(port)).length;
  const found: Choice[] = [];
  for (const port of [...ports].sort((x, y) => rankOf(y) - rankOf(x) || x - y)) {
    const declared = all.flatMap(({ route, at }) => (at.length === 0 || at.includes(port) ? route : []));
    const spoken = await discoverPort(probe, group, port, declared, request);
    if (spoken !== null) found.push({ port, spoken });
    if (spoken?.speaks === "http") break;
  }
  const [best] = ["http", "websocket", "tcp"].flatMap((each) => found.filter(({ spoken }) => spoken.speaks === each));
  if (best === undefined) return null;
  const { port, spoken } = best;
  const on = probe.layout.programs.some((each) => each.group !== group) ? ` on ${group}` : "";
  const only = `requests go only to port ${port}`;
  const gaps: Gaps = {};
  for (const other of ports) if (other !== port) gaps[`${PORT}${other}${on}`] = only;
  if (spoken.speaks !== "http") gaps[`${PORT}${port}${on}`] = `the messages of a ${spoken.speaks} port are not known`;
  else if (inventory.upgradingPorts.has(port))
    gaps[`${PORT}${port} WebSocket${on}`] = "flows send no WebSocket messages";
  for (const { route, at } of writes.filter(({ at }) => at.length > 0 && !at.includes(port)))
    gaps[`${route.method} ${patternOf(route.path)}`] = `it is on port ${at[0]}, and ${only}`;
  return { ...best, gaps };
}

async function discoverPort(
  probe: Probe,
  group: string,
  port: number,
  declared: DeclaredRoute[],
  request: ProbeRequest,
): Promise<PortProtocol | null> {
  const { layout } = probe;
  const { name: host, definition } = layout.replicasOf(group)[0]!;
  const { entry, root, env = {} } = definition as ProgramHost;
  const { files, project } = programOf(entry, root);
  const inventory = probe.inventories.get(host)!; // the program listens, so it has booted
  const own = new Set([...files, ...inventory.ownFiles.flatMap((file) => project.realPath(file) ?? [])]);
  const sources = [...own].filter((file) => !/node_modules|\.json$/.test(file) && fs.existsSync(file));
  const scripts = request.setup.map(fileOf).filter((file) => !file.includes("node_modules"));
  const texts = [...new Set([...sources, ...scripts, ...(request.seeds ?? [])])].map((file) =>
    fs.readFileSync(file, "utf8"),
  );
  const service = {
    sources: new Sources(texts.slice(0, sources.length), texts.slice(sources.length), env),
    declared,
    hasGraphql: inventory.hasGraphql,
    ownSchema: () => inventory.ownSchema(),
    documents: request.documents ?? [],
  };
  return onClient(probe, (client) =>
    discoverProtocol(client, { host, port }, callerOf(probe, client, { host, port }), service),
  );
}
