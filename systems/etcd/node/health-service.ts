/**
 * gRPC's health service (grpc.health.v1). As in etcd, it reports only on the whole server, under the empty service
 * name. It ignores the quorum, because clients that balance by health can still use a partitioned member for
 * serializable reads.
 */
import type * as Grpc from "@grpc/grpc-js";
import type { Message } from "../messages.ts";
import { HEALTH_CHECK_PATH, HEALTH_WATCH_PATH } from "./paths.ts";
import { register } from "./services.ts";

/** Stands in for HealthCheckRequest, which has the same wire layout. `key` is the name of the service. */
type Request = Message<"UnlockRequest">;
type Watch = Grpc.ServerWritableStream<Request, Buffer>;

const NOT_FOUND = { code: 5, details: "unknown service" };
/** An encoded HealthCheckResponse: the tag of its only field, then the status. */
const SERVING = Buffer.of(0x08, 1);
const NOT_SERVING = Buffer.of(0x08, 2);
const SERVICE_UNKNOWN = Buffer.of(0x08, 3);

export class HealthService {
  #phase: "starting" | "serving" | "stopping" = "starting";
  /** The open calls of `Watch`. Each gets at most three responses, so none needs flow control. */
  readonly #watches: Set<Watch> = new Set();

  registerAt(server: Grpc.Server): void {
    const check: Grpc.handleUnaryCall<Request, Buffer> = ({ request }, respond) =>
      request.key === "" ? respond(null, this.#response()) : respond(NOT_FOUND);
    register(server, HEALTH_CHECK_PATH, "UnlockRequest", "unary", check);
    register(server, HEALTH_WATCH_PATH, "UnlockRequest", "serverStream", (call: Watch) => this.#watch(call));
  }

  /**
   * Reports the server as serving. Has no effect after `stop`, because a member may become ready while it is draining.
   */
  start(): void {
    if (this.#phase !== "starting") return;
    this.#phase = "serving";
    this.#notify();
  }

  stop(): void {
    const wasServing = this.#phase === "serving";
    this.#phase = "stopping";
    if (wasServing) this.#notify();
  }

  /**
   * Serves a call of `Watch`. As the protocol requires, a watch of an unknown service gets SERVICE_UNKNOWN and stays
   * open.
   */
  #watch(call: Watch): void {
    if (call.request.key !== "") {
      call.write(SERVICE_UNKNOWN);
      return;
    }
    this.#watches.add(call);
    call.once("close", () => this.#watches.delete(call)).write(this.#response());
  }

  #notify(): void {
    for (const call of this.#watches) call.write(this.#response());
  }

  #response(): Buffer {
    return this.#phase === "serving" ? SERVING : NOT_SERVING;
  }
}
