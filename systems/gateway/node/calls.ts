/**
 * Calls HTTP functions. A call is never retried or redirected, because the function may already have received the
 * event.
 */
import * as http from "node:http";
import * as https from "node:https";
import type { Settings } from "./options.ts";

/** The parts of a function's URL. */
export type Target = Required<Pick<http.RequestOptions, "host" | "port" | "path">> & { readonly isSecure: boolean };

export type Answer = { readonly status: number; readonly headers: http.IncomingHttpHeaders; readonly body: Buffer };

/** A failed call. `status` is the HTTP status to return to a client that is waiting for it. */
export type Failure = { readonly status: number; readonly error: string };

/**
 * How long an idle connection is kept. It is below the idle timeout of common servers, because a call fails if the
 * server closes its connection at that moment.
 */
const IDLE_MS = 1_000;

export class Calls {
  readonly #plain = new http.Agent({ keepAlive: true, timeout: IDLE_MS });
  readonly #settings: Settings;
  readonly #running = new Set<(reason: string) => void>();
  #secure: https.Agent | null = null;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  post(target: Target, headers: http.OutgoingHttpHeaders, body: Buffer): Promise<Answer | Failure> {
    const { functionTimeoutMs, maxBodyBytes } = this.#settings;
    return new Promise((resolve) => {
      const request = this.#request(target, headers);
      const end = (outcome: Answer | Failure): void => {
        if (!this.#running.delete(fail)) return;
        clearTimeout(timer);
        if ("error" in outcome) request.destroy();
        resolve(outcome);
      };
      const fail = (error: string, status: number = 502): void => end({ status, error });
      const onError = (error: NodeJS.ErrnoException): void => fail(error.code ?? error.message);
      const timer = setTimeout(fail, functionTimeoutMs, `no answer within ${functionTimeoutMs} ms`, 504);
      this.#running.add(fail);
      request.on("error", onError).on("response", (response) => {
        const status = response.statusCode!;
        const chunks: Buffer[] = [];
        let length = 0;
        response.on("error", onError).on("data", (chunk: Buffer) => {
          length += chunk.length;
          if (length <= maxBodyBytes) chunks.push(chunk);
          else fail(`the response is larger than ${maxBodyBytes} bytes`);
        });
        response.on("end", () => end({ status, headers: response.headers, body: Buffer.concat(chunks) }));
        if (status < 200) fail(`status ${status}`);
      });
      request.end(body);
    });
  }

  /** Fails all calls in progress, and closes the connections. */
  close(): void {
    for (const fail of this.#running) fail("the gateway has stopped");
    this.#plain.destroy();
    this.#secure?.destroy();
  }

  #request({ isSecure, host, port, path }: Target, headers: http.OutgoingHttpHeaders): http.ClientRequest {
    if (!isSecure) return http.request({ method: "POST", host, port, path, headers, agent: this.#plain });
    this.#secure ??= new https.Agent({ keepAlive: true, timeout: IDLE_MS });
    return https.request({ method: "POST", host, port, path, headers, agent: this.#secure });
  }
}

export function isSuccess(outcome: Answer | Failure): boolean {
  return !("error" in outcome) && outcome.status < 300;
}
