/** Sends the requests of one operation, and records them in the format that checkers/etcd/evidence.ts reads. */
import { type Fields, plain } from "../../checkers/etcd/requests.ts";
import type { Outcome } from "../../run/scenario.ts";
import { METHODS, type Method } from "../../systems/etcd/handler.ts";
import { messageOf } from "./message-of.ts";
import type { EtcdStub } from "./stub.ts";

/** Thrown to end an operation when one of its requests is refused or has an unknown outcome. */
export class Unanswered extends Error {
  readonly outcome: Outcome;
  constructor(outcome: Outcome & { readonly type: "fail" | "info" }) {
    super(outcome.error);
    this.outcome = outcome;
  }
}

export class Requests {
  readonly done: Fields[] = [];
  readonly #stub: EtcdStub;

  constructor(stub: EtcdStub) {
    this.#stub = stub;
  }

  /**
   * Sends and records a request, and returns the response. Rejects with `Unanswered` if it is refused or gets no
   * response.
   */
  async ask(method: Method, asked: Fields): Promise<Fields> {
    const outcome = await this.#stub.call(method, messageOf(METHODS[method][0], asked));
    if (outcome.kind === "unknown") throw new Unanswered({ type: "info", error: "no answer" });
    if (outcome.kind === "refused")
      throw new Unanswered({ type: "fail", error: outcome.error?.message ?? "no answer in time" });
    const answered = plain(outcome.response) as Fields;
    this.done.push({ method, asked: plain(asked), answered });
    return answered;
  }
}
