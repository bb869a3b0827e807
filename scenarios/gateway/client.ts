/** A client that changes the gateway's configuration and emits events. It never retries a request. */
import { HTTP_REQUEST, ID_HEADER } from "../../checkers/gateway/events.ts";
import type { Fields } from "../../checkers/gateway/model.ts";
import type { HttpRequest, HttpResponse } from "../../checkers/gateway/record.ts";
import type { Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Behaviour } from "./functions.ts";
import { HttpClient } from "./http.ts";
import { FUNCTIONS_ADDRESS, PORTS } from "./layout.ts";
import { NEWER } from "./newer-format.ts";

/** The value of an "emit" operation, which describes the event to send. */
export type Emit = Readonly<Record<"space" | "method" | "path" | "type", string>> & {
  readonly isStructured?: boolean;
  readonly behaviour?: Behaviour;
  readonly headers?: HttpRequest["headers"];
};

/**
 * The value of a configuration operation: "create", "ensure" (create unless it exists), "update", "delete", "get" or
 * "list".
 */
export type Change = {
  readonly space: string;
  readonly kind: string;
  readonly fields: Fields;
  readonly isMalformed?: boolean;
};

/**
 * `at` selects the gateway instance to use. The client waits until `untilUs` before it sends, so that requests race.
 */
export type Timed = { readonly at: number; readonly untilUs: number };

const TIMEOUT_US = 1_200_000;
const HEALTH_US = 40_000;
const METHODS: { readonly [f: string]: string } = { create: "POST", update: "PUT", delete: "DELETE" };

function eventRequest(id: string, emit: Emit): HttpRequest {
  const { space, method, path, type, isStructured, behaviour = "quick" } = emit;
  const data = { note: `be-${behaviour}` };
  const attributes = { specversion: "1.0", id, source: "/clients", type };
  const request = (headers: HttpRequest["headers"], body: object): HttpRequest => ({
    method,
    path: `/${space}${path}`,
    headers: { ...headers, ...emit.headers },
    body: JSON.stringify(body),
  });
  if (type === HTTP_REQUEST) return request({ [ID_HEADER]: id }, data);
  if (isStructured === true)
    return request({ "content-type": "application/cloudevents+json" }, { ...attributes, data });
  const headers = Object.entries(attributes).map(([name, value]) => [`ce-${name}`, value]);
  return request({ ...Object.fromEntries(headers), "content-type": "application/json" }, data);
}

/** Returns the fields that identify a subscription or CORS rule, joined into one string. */
function identityOf({ type, eventType, functionId, method, path }: Fields): string {
  return [type, eventType, functionId, method, path].join();
}

export class GatewayClient implements Client {
  readonly #host: Host;
  readonly #apis: readonly Readonly<Record<"events" | "config", HttpClient>>[];
  /** The ids that the gateway has assigned to subscriptions and CORS rules, by `identityOf`. */
  readonly #ids: Map<string, string> = new Map();
  #count = 0;

  constructor(host: Host, instances: readonly string[]) {
    this.#host = host;
    this.#apis = instances.map((name) => ({
      events: new HttpClient(host, { host: name, port: PORTS.events }),
      config: new HttpClient(host, { host: name, port: PORTS.config }),
    }));
  }

  async invoke(operation: PlannedOperation): Promise<Outcome> {
    if (operation.f !== "ensure") return this.#perform(operation);
    const outcome = await this.#perform({ ...operation, f: "create" });
    return outcome.type === "fail" && outcome.error === "status 409" ? { type: "ok" } : outcome;
  }

  async #perform({ f, value }: PlannedOperation): Promise<Outcome> {
    const { at, untilUs } = value as Timed;
    const { events, config } = this.#apis[at % this.#apis.length]!;
    const tag = `${this.#host.name}-${++this.#count}`;
    if (f === "await") return this.#awaitHealth(config);
    const request =
      f === "emit" ? eventRequest(tag, value as Emit) : await this.#configRequest(f, value as Change, tag, config);
    if (request === null) return { type: "fail", error: "not in the list" };
    await this.#host.timers.sleep(Math.max(0, untilUs - this.#host.clock.monotonicUs()));
    const response = await (f === "emit" ? events : config).send(request, TIMEOUT_US);
    if (typeof response === "string") return { type: response === "unsent" ? "fail" : "info", error: response };
    const { status, headers } = response;
    if (f === "emit" ? "gateway-deliveries" in headers : status === 200) return { type: "ok", result: { tag, status } };
    return { type: f !== "emit" && status === 504 ? "info" : "fail", error: `status ${status}` };
  }

  async #awaitHealth(config: HttpClient): Promise<Outcome> {
    for (let waitedUs = 0; waitedUs < TIMEOUT_US; waitedUs += HEALTH_US) {
      if ((await this.#get(config, "/health")) !== null) return { type: "ok" };
      await this.#host.timers.sleep(HEALTH_US);
    }
    return { type: "fail", error: "not serving" };
  }

  /**
   * Builds a request to the configuration API, or returns null if the record's id cannot be found. `tag` makes each
   * write unique, and is part of a function's URL.
   */
  async #configRequest(f: string, change: Change, tag: string, config: HttpClient): Promise<HttpRequest | null> {
    const { space, kind, fields } = change;
    const folder = kind === "spaces" ? "/v1/spaces" : `/v1/spaces/${space}/${kind}`;
    const id = f === "create" || f === "list" ? "" : await this.#idOf(change, folder, config);
    if (id === undefined) return null;
    const url = `http://${FUNCTIONS_ADDRESS}:${PORTS.functions}/${space}/${fields.functionId}/${tag}`;
    const record = {
      ...fields,
      ...(kind === "functions" ? { url } : {}),
      metadata: { tag: change.isMalformed === true ? tag + NEWER : tag },
    };
    const hasBody = f === "create" || f === "update";
    return {
      method: METHODS[f] ?? "GET",
      path: id === "" ? folder : `${folder}/${id}`,
      headers: hasBody ? { "content-type": "application/json" } : {},
      body: hasBody ? JSON.stringify(record) : "",
    };
  }

  async #idOf({ kind, fields }: Change, folder: string, config: HttpClient): Promise<string | undefined> {
    if (fields.path === undefined) return fields.name ?? fields.functionId;
    const listed = this.#ids.has(identityOf(fields)) ? null : await this.#get(config, folder);
    const records = listed === null ? [] : (JSON.parse(listed.body)[kind] as (Fields & { readonly id: string })[]);
    for (const record of records) this.#ids.set(identityOf(record), record.id);
    return this.#ids.get(identityOf(fields));
  }

  async #get(config: HttpClient, path: string): Promise<HttpResponse | null> {
    const response = await config.send({ method: "GET", path, headers: {}, body: "" }, TIMEOUT_US);
    return typeof response !== "string" && response.status === 200 ? response : null;
  }
}
