/** Plays a history to the gateway's monitors. It starts with space a, whose function f subscribes to "order". */
import type { Monitor } from "../monitor.ts";
import type { Caches } from "./caches.ts";
import type { Stored } from "./model.ts";
import { gatewayMonitors } from "./monitors.ts";
import type { DeliveryCounts, GatewayRecords, HttpRequest, Status } from "./record.ts";
import { promisedBy, Traffic } from "./traffic.ts";

export const FUNCTION = { functionId: "f", url: "http://f1/a/f" };
export const ORDERS = { type: "async", eventType: "order", functionId: "f", method: "POST", path: "/" };

const LIMITS = { staleUs: 1_000_000, functionUs: 500_000, drainUs: 1_000_000, backlog: 4, concurrency: 1 };
const NONE = { total: 0, pending: 0, delivered: 0, failed: 0, dropped: 0 };
const REFUSAL = { headers: { "content-type": "application/json" }, body: '{"error":"No."}' };
const [EVENTS, CONFIG] = [0, 1];

export class Script {
  readonly traffic: Traffic;
  readonly monitors: readonly Monitor<GatewayRecords>[];
  readonly caches: Caches;
  #timeUs = 0;
  /** The connection of the last call. */
  #connection = CONFIG;
  #logged: Status | null = null;

  constructor(isCalm: boolean) {
    this.traffic = new Traffic({ ...LIMITS, isCalm }, () => this.#logged);
    ({ monitors: this.monitors, caches: this.caches } = gatewayMonitors(this.traffic));
    this.write("POST", "spaces/a", { name: "a" }).write("POST", "in/a/functions/f", FUNCTION);
    this.write("POST", "in/a/eventtypes/order", { name: "order" }).write("POST", "in/a/subscriptions/s1", ORDERS);
  }

  violated(): string[] {
    for (const monitor of this.monitors) monitor.finish?.(this.#timeUs);
    return this.monitors.filter(({ violations }) => violations.length > 0).map(({ name }) => name);
  }

  wait(ms: number): this {
    this.#timeUs += ms * 1000;
    return this;
  }

  ask(method: string, path: string, body: object | null = null, host = "g1"): this {
    const request = { method, path, headers: {}, body: body === null ? "" : JSON.stringify(body) };
    return this.#tell("gateway.request", { connection: CONFIG, api: "config", request }, host);
  }

  answer(status: number, body: object, host = "g1"): this {
    const response = status === 200 ? { status, headers: {}, body: JSON.stringify(body) } : { ...REFUSAL, status };
    return this.#tell("gateway.response", { connection: CONFIG, response }, host);
  }

  commit(key: string, fields: object | null, version = 1): this {
    const write = { key: `/gateway/${key}`, value: `${version} 00000000 ${JSON.stringify(fields)}` };
    const success = [fields === null ? { request_delete_range: { key: write.key } } : { request_put: write }];
    const revision = this.traffic.store.latest.revision + 1;
    return this.#tell(
      "etcd.applied",
      { kind: "txn", request: { success }, answer: { succeeded: true }, revision },
      "e1",
    );
  }

  /** A request that is committed and acknowledged. */
  write(method: string, key: string, fields: object | null, host = "g1"): this {
    const path = `/v1/${key.replace(/^in/, "spaces")}`;
    this.ask(method, method === "POST" ? path.replace(/\/\w+$/, "") : path, fields, host).commit(key, fields);
    return this.answer(
      200,
      { id: key.split("/").at(-1), ...fields, revision: this.traffic.store.latest.revision },
      host,
    );
  }

  emit(id: string): this {
    const request = { method: "POST", path: "/a/", headers: { "ce-id": id, "ce-type": "order" }, body: "data" };
    return this.#tell("gateway.request", { connection: EVENTS, api: "events", request });
  }

  /** With `deliveries`, the event is accepted. */
  respond(status: number, deliveries?: number): this {
    const rest = deliveries === undefined ? REFUSAL : { headers: { "gateway-deliveries": `${deliveries}` }, body: "" };
    return this.#tell("gateway.response", { connection: EVENTS, response: { status, ...rest } });
  }

  /** Without a subscription it calls the authorizer. Without a status the call keeps running. */
  call(id: string, subscription: string | null, status: number | null, more: Partial<HttpRequest> = {}): this {
    const headers = {
      ...{ host: "f1", "ce-id": id, "ce-type": "order", "gateway-space": "a", "gateway-method": "POST" },
      ...{ "gateway-path": "/", ...(subscription === null ? {} : { "gateway-subscription": subscription }) },
    };
    const [connection, request] = [
      ++this.#connection,
      { method: "POST", path: "/a/f", headers, body: "data", ...more },
    ];
    this.#tell("gateway.call", { connection, request }).#tell("gateway.arrived", request, "f1");
    return status === null
      ? this
      : this.#tell("gateway.answer", { connection, response: { status, headers: {}, body: "" } });
  }

  abandon(): this {
    return this.#tell("gateway.closed", { connection: this.#connection, isByGateway: true });
  }

  /** The function ends the connection of the last call. */
  hangUp(): this {
    return this.#tell("gateway.closed", { connection: this.#connection, isByGateway: false });
  }

  status(counts: Partial<DeliveryCounts>, revision?: number): this {
    return this.ask("GET", "/v1/status").answer(200, this.#statusOf(counts, revision));
  }

  cache(spoil: (records: Map<string, Stored>) => unknown = () => {}): this {
    const { revision, records: stored } = this.traffic.store.latest;
    const records = new Map(stored);
    spoil(records);
    const of = (part: "revision" | "fields"): object =>
      Object.fromEntries([...records].map(([key, each]) => [key, each[part]]));
    return this.ask("GET", "/v1/cache").answer(200, {
      revision,
      records: of("revision"),
      values: of("fields"),
      malformed: [],
    });
  }

  signal(): this {
    return this.#tell("gateway.signalled", null);
  }

  exit(counts: Partial<DeliveryCounts>): this {
    this.#logged = this.#statusOf(counts);
    return this.#tell("gateway.exiting", null).kill();
  }

  kill(): this {
    return this.#tell("host.down", "g1");
  }

  #statusOf(counts: Partial<DeliveryCounts>, revision: number = this.traffic.store.latest.revision): Status {
    const { events, signalledUs } = this.traffic.bootOf("g1")!;
    const accepted = events.filter(({ response }) => promisedBy(response) !== null).length;
    return {
      state: signalledUs === null ? "serving" : "draining",
      revision,
      events: { accepted, refused: events.length - accepted },
      deliveries: { ...NONE, ...counts },
      systemDeliveries: NONE,
      cache: { lists: 1, resumes: 0, compactions: 0 },
    };
  }

  #tell(kind: keyof Traffic["listens"], record: unknown, host = "g1"): this {
    this.traffic.listens[kind]!(record as never, { timeUs: this.#timeUs, host, incarnation: 1, isQuarantined: false });
    return this;
  }
}
