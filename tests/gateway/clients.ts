/** What stands around a gateway in tests: HTTP functions that record their calls, and clients of both APIs. */
import { once } from "node:events";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished } from "vitest";

export type Call = { readonly name: string; readonly headers: http.IncomingHttpHeaders; readonly body: Buffer };
type Handler = (response: http.ServerResponse, call: Call) => unknown;

/** One function for each path. Without a handler it answers 200. */
export class Functions {
  readonly calls: Call[] = [];
  readonly handlers: { [name: string]: Handler } = {};
  url = "";

  static async start(): Promise<Functions> {
    const functions = new Functions();
    const server = http.createServer(async (request, response) => {
      const call = {
        name: request.url!.slice(1),
        headers: request.headers,
        body: Buffer.concat(await request.toArray()),
      };
      functions.calls.push(call);
      (functions.handlers[call.name] ?? (() => response.end()))(response, call);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => server.close().closeAllConnections());
    functions.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    return functions;
  }

  of(name: string): Call[] {
    return this.calls.filter((call) => call.name === name);
  }

  /** Its calls get no answer until the returned function is called. */
  hold(name: string): () => void {
    const held: http.ServerResponse[] = [];
    this.handlers[name] = (response) => held.push(response);
    return () => {
      delete this.handlers[name];
      for (const response of held) response.end();
    };
  }
}

export class Client {
  constructor(readonly urls: { readonly eventsUrl: string; readonly configUrl: string }) {}

  /** `path` follows "/v1/". */
  async ask(method: string, path: string, body?: unknown) {
    const response = await fetch(`${this.urls.configUrl}/v1/${path}`, { method, body: JSON.stringify(body) });
    return { status: response.status, ...((await response.json()) as object) };
  }

  async create(path: string, body: object) {
    const answer = await this.ask("POST", path, body);
    expect(answer, JSON.stringify(answer)).toMatchObject({ status: 200 });
    return answer;
  }

  /** A space with the event type "t" and these functions. */
  async createSpace(name: string, functions: Functions, ids: readonly string[]): Promise<void> {
    await this.create("spaces", { name });
    await this.create(`spaces/${name}/eventtypes`, { name: "t" });
    for (const functionId of ids)
      await this.create(`spaces/${name}/functions`, { functionId, url: `${functions.url}/${functionId}` });
  }

  subscribe(space: string, functionId: string, fields: object = {}) {
    return this.create(`spaces/${space}/subscriptions`, { type: "async", eventType: "t", functionId, ...fields });
  }

  async send(path: string, init: RequestInit) {
    const response = await fetch(`${this.urls.eventsUrl}${path}`, { method: "POST", ...init });
    const { status, headers } = response;
    return { status, headers, deliveries: headers.get("gateway-deliveries"), text: await response.text() };
  }

  /** A binary event of the type "t". */
  emit(path: string, id: string, headers: object = {}, body: string = "data") {
    const attributes = { "ce-specversion": "1.0", "ce-id": id, "ce-source": "/test", "ce-type": "t" };
    return this.send(path, { headers: { ...attributes, ...headers }, body });
  }
}

export function idsOf(calls: readonly Call[]): string[] {
  return calls.map(({ headers, body }) => headers["ce-id"] ?? JSON.parse(body.toString()).id).sort();
}
