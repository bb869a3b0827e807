/** An etcd client that publishes each call and its attempts as an observation, for checkers/etcd/clients-monitor.ts. */
import type { EtcdAttempt, EtcdCalledRecord } from "../../checkers/etcd/record.ts";
import type { Host } from "../../sim/host.ts";
import { EtcdClient, type EtcdClientOptions, type Outcome } from "../../systems/etcd/client.ts";
import { METHODS, type Method, type RequestOf, type ResponseOf } from "../../systems/etcd/handler.ts";
import { make } from "../../systems/etcd/messages.ts";

export class ObservedClient extends EtcdClient {
  readonly #host: Host;
  readonly #attempts: EtcdAttempt[];

  constructor(host: Host, options: EtcdClientOptions) {
    const attempts: EtcdAttempt[] = [];
    super(host, { ...options, onAttempt: (attempt) => void attempts.push(attempt) });
    this.#host = host;
    this.#attempts = attempts;
  }

  override async call<M extends Method>(
    method: M,
    fields: Partial<RequestOf<M>>,
    server?: number,
  ): Promise<Outcome<ResponseOf<M>>> {
    const { clock } = this.#host;
    const startUs = clock.monotonicUs();
    const outcome = await super.call(method, fields, server);
    const elapsedUs = clock.monotonicUs() - startUs;
    const attempts = this.#attempts.splice(0);
    this.#host.observe("etcd.called", (): EtcdCalledRecord => {
      const request = make(METHODS[method][0], fields as object);
      return { method, request, isPinned: server !== undefined, elapsedUs, attempts, outcome };
    });
    return outcome;
  }
}
