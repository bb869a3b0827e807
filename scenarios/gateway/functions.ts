/**
 * The HTTP server for the scenario's functions and authorizers. It also polls each gateway instance's status and cache,
 * as a monitoring system would.
 */
import type { HttpRequest } from "../../checkers/gateway/record.ts";
import type { Connection, Host } from "../../sim/host.ts";
import { encode, HttpClient, readRequests } from "./http.ts";
import { PORTS } from "./layout.ts";

/**
 * How a function responds to an event, as specified in the event's body. System events always get an immediate
 * response.
 */
export type Behaviour = "quick" | "slow" | "error" | "silent" | "close";

const SLOW_US = { min: 20_000, max: 120_000 };
const PROBE_US = 300_000;
const VERDICTS: { readonly [credentials: string]: number } = { good: 200, wrong: 403, expired: 401, garbled: 500 };

function serve(host: Host, connection: Connection, request: HttpRequest): void {
  const { path, headers, body } = request;
  host.observe("gateway.arrived", () => request);
  const behaviour = (/^(?!.*eventgateway).*?be-(\w+)/.exec(body)?.[1] ?? "quick") as Behaviour;
  const isAuthorizer = headers["gateway-subscription"] === undefined;
  const status = isAuthorizer ? (VERDICTS[headers["authorization"] ?? ""] ?? 401) : behaviour === "error" ? 500 : 201;
  const answer = (): void =>
    void connection.write(encode(`HTTP/1.1 ${status} Done`, { "x-function": path }, `${host.random.uint32()}`));
  if (behaviour === "close") connection.close();
  else if (behaviour === "slow") host.timers.after(host.random.between(SLOW_US.min, SLOW_US.max), answer);
  else if (behaviour !== "silent") answer();
}

async function probe(host: Host, instance: string): Promise<void> {
  const client = new HttpClient(host, { host: instance, port: PORTS.config });
  for (;;) {
    await host.timers.sleep(host.random.between(PROBE_US / 2, PROBE_US));
    for (const path of ["/v1/status", "/v1/cache"])
      await client.send({ method: "GET", path, headers: {}, body: "" }, PROBE_US);
  }
}

export function runFunctions(host: Host, instances: readonly string[]): void {
  host.net.listen(PORTS.functions, (connection) => ({
    onData: readRequests((request) => serve(host, connection, request)),
    onEnd: () => connection.close(),
  }));
  for (const instance of instances) host.spawn("probe", () => probe(host, instance));
}
