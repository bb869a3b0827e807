/**
 * The HTTP server on the host of `aws()`. Its data lasts for the whole run, so a crash of the host is an outage that
 * loses no data.
 */
import type { GuestProgram } from "../../runtime/guests/project/program.ts";
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import { UNDECIDED, type Undecided } from "../../runtime/engine/undecided.ts";
import { offerHandle } from "../../sim/handles.ts";
import type { Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import { ServerError } from "../kit/channel.ts";
import { Faults } from "../kit/faults.ts";
import { Fauxqs } from "./fauxqs.ts";
import { signedService } from "./names.ts";
import { type Buckets, S3 } from "./s3.ts";
import { json, Sqs } from "./sqs.ts";
import { nowMsOf } from "./sqs-queue.ts";
import { type QueueAttributes, type QueueState, Queues } from "./sqs-queues.ts";
import { stateOf } from "./state.ts";
import { Messages, type Request, type Response, refuse, responseBytes } from "./wire.ts";
import { errorResponse } from "./xml.ts";

/** The port that LocalStack uses. */
export const PORT = 4566;
export const PORTS: readonly number[] = [80, 443, PORT];
/**
 * The path of Seedbed's snapshot endpoint. GET takes a snapshot and returns its number and state. PUT with a number
 * appended restores that snapshot. The path is not a valid bucket name.
 */
export const SNAPSHOTS = "/_seedbed/";

export class Service {
  readonly #fauxqs: Fauxqs;
  readonly #s3: S3;
  readonly #queues: Queues;
  readonly #sqs: Sqs;
  readonly #snapshots: { readonly buckets: Buckets; readonly queues: Map<string, QueueState> }[] = [];
  #boot: Host;

  /** Construct the service once, at the first boot of the host. */
  constructor(host: Host, program: GuestProgram, queues: QueueAttributes) {
    this.#boot = host;
    this.#fauxqs = new Fauxqs(host, program);
    this.#s3 = new S3(this.#fauxqs);
    this.#queues = new Queues(queues);
    this.#sqs = new Sqs(this.#queues);
  }

  /** Starts listening on all ports. Call it at every boot of the host. */
  listen(host: Host): void {
    if (this.#boot !== host) this.#fauxqs.resume(host);
    this.#boot = host;
    const faults = new Faults(host);
    offerHandle(host, { seedbedFaults: faults });
    for (const port of PORTS) withTls(host, "any").net.listen(port, (each) => this.#accept(each, faults));
  }

  #accept(connection: Connection, faults: Faults): ConnectionHandlers {
    const input = new Messages();
    let isBusy = false;
    let isGone = false;
    const hasLeft = (): boolean => isGone || this.#boot !== faults.host;
    const next = async (): Promise<void> => {
      while (!isBusy) {
        const message = nextOf(input);
        if (message === null) return connection.reset();
        if (message === undefined) {
          if (input.awaitsContinue) connection.write(Buffer.from("HTTP/1.1 100 Continue\r\n\r\n"));
          return;
        }
        isBusy = true;
        const response = await this.#serve(message, faults, hasLeft).catch((error) => refusal(faults.host, error));
        connection.write(responseBytes(response, message.method));
        if (/close/i.test(message.headers["connection"] ?? "")) return connection.end();
        isBusy = false;
      }
    };
    const onGone = (): void => {
      isGone = true;
      connection.close();
    };
    const onData = (bytes: Uint8Array): void => {
      input.add(bytes);
      void next();
    };
    return { onData, onEnd: onGone, onClose: onGone };
  }

  async #serve(request: Request, faults: Faults, isGone: () => boolean): Promise<Response> {
    const { target, headers } = request;
    if (target.startsWith(SNAPSHOTS)) return this.#fauxqs.enqueue(() => this.#onSnapshot(request, faults.host));
    const unsigned = headers["x-amz-target"]?.replace(/^Amazon|[._].*/g, "").toLowerCase() ?? "s3";
    const service = signedService(headers["authorization"] ?? target) ?? unsigned;
    if (service === "s3") return this.#s3.serve(request, faults);
    if (service !== "sqs") refuse(`the service ${service} of AWS`);
    const host = headers["host"] ?? "";
    return this.#sqs.serve(request, faults, `${/\.amazonaws\./.test(host) ? "https" : "http"}://${host}`, isGone);
  }

  async #onSnapshot({ method, target }: Request, host: Host): Promise<Response> {
    const nowMs = nowMsOf(host);
    if (method === "GET") {
      const buckets = new Map([...this.#s3.buckets].map(([name, objects]) => [name, new Map(objects)]));
      const queues = this.#queues.read();
      return json({ number: this.#snapshots.push({ buckets, queues }) - 1, state: stateOf(buckets, queues, nowMs) });
    }
    const { buckets, queues } =
      this.#snapshots[Number(target.slice(SNAPSHOTS.length))] ?? refuse(`${method} ${target}`);
    await this.#s3.restore(buckets);
    this.#queues.restore(queues, nowMs);
    return json({});
  }
}

/** Returns the next HTTP request, undefined while it is incomplete, or null if the bytes are not HTTP. */
function nextOf(input: Messages): Request | null | undefined {
  try {
    const message = input.next();
    if (message === undefined) return undefined;
    const [method = "", target = ""] = message.first;
    return /^(?:GET|HEAD|PUT|POST|DELETE|OPTIONS)$/.test(method) ? { ...message, method, target } : null;
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

function refusal(host: Host, error: unknown): Response {
  const remedy = error instanceof ServerError ? error.remedy : "This is a bug in Seedbed.";
  const cause = (error as Error).message;
  host.observe(UNDECIDED, (): Undecided => ({ property: "aws", cause, remedy }));
  return errorResponse(501, "NotImplemented", cause);
}
