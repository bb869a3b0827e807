/** A real etcd on loopback, with an empty store, and its JSON gateway. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import * as fs from "node:fs";
import * as http from "node:http";
import * as http2 from "node:http2";
import * as os from "node:os";
import * as path from "node:path";
import { fromJson, type Json, toJson } from "../../systems/etcd/json.ts";
import type { MessageName } from "../../systems/etcd/messages.ts";
import { decode, encode } from "../../systems/etcd/protobuf.ts";
import { gatewayAnswer } from "./gateway.ts";
import type { Answer } from "./step.ts";

const CLIENT_PORT = 23_791;
const PEER_PORT = 23_801;
/** What the member says of itself, whichever ports it has. Nobody goes there. */
const ADVERTISED = { peer: "http://localhost:2380", client: "http://localhost:2379" };
/** Of a message in gRPC: whether it is compressed, and its length. */
const FRAME_HEADER_BYTES = 5;
const STARTS_WITHIN_MS = 20_000;

export function versionOfEtcd(): string {
  const text = execFileSync("etcd", ["--version"], { encoding: "utf8" });
  return /etcd Version: (\S+)/.exec(text)?.[1] ?? "unknown";
}

export type Stream = {
  readonly responses: readonly Json[];
  /** When the last response came; monotonic. */
  readonly lastMs: () => number;
  close(): void;
};

export class EtcdProcess {
  readonly #process: ChildProcess;
  readonly #folder: string;
  readonly #agent: http.Agent = new http.Agent({ keepAlive: true });

  readonly #port: number;

  private constructor(process: ChildProcess, folder: string, port: number) {
    this.#process = process;
    this.#folder = folder;
    this.#port = port;
  }

  /** `place`: 0, 1, … for those that run at the same time. */
  static async start(place: number, quotaBytes: number): Promise<EtcdProcess> {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-etcd-"));
    const [client, peer] = [CLIENT_PORT, PEER_PORT].map((port) => `http://127.0.0.1:${port + place}`) as [
      string,
      string,
    ];
    const flags = {
      "data-dir": folder,
      "listen-client-urls": client,
      "advertise-client-urls": ADVERTISED.client,
      "listen-peer-urls": peer,
      "initial-advertise-peer-urls": ADVERTISED.peer,
      "initial-cluster": `localhost=${ADVERTISED.peer}`,
      name: "localhost",
      "quota-backend-bytes": String(quotaBytes),
      logger: "zap",
      "log-level": "fatal",
    };
    const given = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
    const child = spawn("etcd", [...given, "--unsafe-no-fsync"], { stdio: ["ignore", "ignore", "inherit"] });
    const etcd = new EtcdProcess(child, folder, CLIENT_PORT + place);
    const deadlineMs = performance.now() + STARTS_WITHIN_MS;
    while (!(await etcd.#isUp())) {
      if (performance.now() > deadlineMs || child.exitCode !== null) throw new Error("etcd did not start.");
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    return etcd;
  }

  async #isUp(): Promise<boolean> {
    try {
      return "ok" in (await this.ask("kv/range", { key: btoa("a") }));
    } catch {
      return false;
    }
  }

  async stop(): Promise<void> {
    const ended = new Promise((resolve) => this.#process.once("exit", resolve));
    this.#agent.destroy();
    this.#process.kill("SIGKILL");
    await ended;
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  async ask(method: string, request: Json): Promise<Answer> {
    if (method === "maintenance/hashkv")
      return this.#askByGrpc("etcdserverpb.Maintenance/HashKV", ["HashKVRequest", request], "HashKVResponse");
    const [status, text] = await new Promise<[number, string]>((resolve, reject) => {
      const onResponse = (response: http.IncomingMessage): void => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("end", () => resolve([response.statusCode ?? 0, Buffer.concat(chunks).toString()]));
        response.on("error", reject);
      };
      this.#post(method, [request], onResponse, reject);
    });
    return gatewayAnswer(status, text);
  }

  /** By gRPC, for what the gateway does not offer. `path`: the service and its method. */
  async #askByGrpc<Q extends MessageName, A extends MessageName>(
    path: string,
    call: [Q, Json],
    answer: A,
  ): Promise<Answer> {
    const session = http2.connect(`http://127.0.0.1:${this.#port}`);
    try {
      return await new Promise<Answer>((resolve, reject) => {
        const headers = { ":method": "POST", ":path": `/${path}`, "content-type": "application/grpc", te: "trailers" };
        const stream = session.request(headers);
        const chunks: Buffer[] = [];
        let refused: Answer | null = null;
        const onTrailers = (trailers: http2.IncomingHttpHeaders): void => {
          const code = Number(trailers["grpc-status"] ?? 0);
          if (code !== 0) refused = { refused: { code, message: String(trailers["grpc-message"]) } };
        };
        stream.on("response", onTrailers);
        stream.on("trailers", onTrailers);
        stream.on("data", (chunk: Buffer) => chunks.push(chunk));
        stream.on("error", reject);
        stream.on("end", () => {
          if (refused !== null) return resolve(refused);
          const message = Buffer.concat(chunks).subarray(FRAME_HEADER_BYTES);
          resolve({ ok: toJson(answer, decode(answer, message)) });
        });
        const body = encode(call[0], fromJson(call[0], call[1]));
        const frame = Buffer.alloc(FRAME_HEADER_BYTES + body.length);
        frame.writeUInt32BE(body.length, 1);
        frame.set(body, FRAME_HEADER_BYTES);
        stream.end(frame);
      });
    } finally {
      session.close();
    }
  }

  /** All requests go at once: over HTTP/1.1 the gateway answers after the last. */
  stream(method: string, requests: readonly Json[]): Stream {
    const responses: Json[] = [];
    let lastMs = performance.now();
    let rest = "";
    const onResponse = (response: http.IncomingMessage): void => {
      response.setEncoding("utf8");
      response.on("error", () => undefined);
      response.on("data", (chunk: string) => {
        const lines = (rest + chunk).split("\n");
        rest = lines.pop() ?? "";
        for (const line of lines.filter((each) => each !== "")) {
          const answer = gatewayAnswer(response.statusCode ?? 0, line);
          // A refusal is recorded as such, so that the comparison reports it.
          responses.push("ok" in answer ? answer.ok : answer);
        }
        lastMs = performance.now();
      });
    };
    const request = this.#post(method, requests, onResponse, () => undefined);
    return { responses, lastMs: () => lastMs, close: () => request.destroy() };
  }

  #post(
    method: string,
    requests: readonly Json[],
    onResponse: (response: http.IncomingMessage) => void,
    onError: (error: Error) => void,
  ): http.ClientRequest {
    const place = { host: "127.0.0.1", port: this.#port, path: `/v3/${method}`, method: "POST", agent: this.#agent };
    const request = http.request(place, onResponse);
    request.on("error", onError);
    request.end(requests.map((each) => JSON.stringify(each)).join("\n"));
    return request;
  }
}
