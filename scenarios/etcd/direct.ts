/**
 * Operations that use etcd's wire protocol directly, to do what the client library does not: stay with a deposed
 * leader, put several watches on one connection, and send malformed requests. The monitors check the members'
 * responses.
 */
import { type Fields, listOf, numberOf, plain, textOf } from "../../checkers/etcd/requests.ts";
import type { Outcome } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { EtcdClientOptions } from "../../systems/etcd/client.ts";
import { METHODS, type Method } from "../../systems/etcd/handler.ts";
import { Link, type WireResponse } from "../../systems/etcd/link.ts";
import type { Message } from "../../systems/etcd/messages.ts";
import { decode, decodeBytes, encode, encodeBytes } from "../../systems/etcd/protobuf.ts";
import { StreamFrames, streamFrame } from "../../systems/kit/frame.ts";
import type { Knowledge } from "./knowledge.ts";
import { messageOf } from "./message-of.ts";

export const DIRECT: readonly string[] = ["ask-all", "watch-many", "ask-newer", "ask-malformed", "repeat"];

/** Encoded protobuf fields 90 to 93, one of each wire type. No request defines these fields. */
const UNKNOWN_FIELDS =
  "\xd0\x05\x96\x01\xd9\x05\x0a\x0a\x0a\x0a\x0a\x0a\x0a\x0a\xe2\x05\x02\x0a\x0a\xed\x05\x0a\x0a\x0a\x0a";
const UNANSWERED: Outcome = { type: "fail", error: "no answer in time" };
const NOTHING_KNOWN: Outcome = { type: "fail", error: "there is nothing to ask for yet" };
const DONE: Outcome = { type: "ok", value: { requests: [] } };

type Wire = Partial<Message<"WireRequest">>;

export class DirectClient {
  readonly #host: Host;
  readonly #options: EtcdClientOptions;
  readonly #knowledge: Knowledge;

  constructor(host: Host, options: EtcdClientOptions, knowledge: Knowledge) {
    this.#host = host;
    this.#options = options;
    this.#knowledge = knowledge;
  }

  async invoke(f: string, planned: Fields): Promise<Outcome> {
    const { servers } = this.#options;
    const server = this.#host.random.below(servers.length);
    if (f === "watch-many") return await this.#watchMany(server, listOf(planned["steps"]));
    if (f === "repeat") return await this.#repeat(server, listOf(planned["steps"]));
    const method = textOf(planned["method"]) as Method;
    if (f === "ask-malformed") return await this.#askMalformed(server, { method, body: textOf(planned["body"]) });
    const asked = this.#knowledge.complete(method, planned["asked"] as Fields);
    if (asked === null) return NOTHING_KNOWN;
    // "ask-newer" imitates a client of a newer release, which sends fields that the server does not know.
    const body = (f === "ask-newer" ? UNKNOWN_FIELDS : "") + bodyOf(method, asked);
    const asks = (f === "ask-all" ? [...servers.keys()] : [server]).map((each) => this.#ask(each, { method, body }));
    const requests = (await Promise.all(asks)).flatMap((response) =>
      response?.error === ""
        ? [{ method, asked: plain(asked), answered: plain(decodeBytes(METHODS[method][1], response.body)) }]
        : [],
    );
    return requests.length === 0 ? UNANSWERED : { type: "ok", value: { requests } };
  }

  async #askMalformed(server: number, wire: Wire): Promise<Outcome> {
    this.#host.observe("etcd.garbling", () => ({ method: wire.method }));
    const response = await this.#ask(server, wire);
    this.#host.always(response === null, "etcd.rejects-malformed", () => ({ request: JSON.stringify(wire) }));
    return { type: "fail", error: "the request is malformed" };
  }

  /**
   * Sends commands without an effect in a session on the client's lease, with sequence numbers that repeat or decrease.
   */
  async #repeat(server: number, steps: readonly Fields[]): Promise<Outcome> {
    const { lease } = this.#knowledge;
    if (lease === "") return NOTHING_KNOWN;
    for (const { method, asked, sequence } of steps) {
      const body = bodyOf(method as Method, asked as Fields);
      const session = { lease, sequence: numberOf(sequence) };
      const response = await this.#ask(server, { method: textOf(method), body, session });
      if (response === null) return UNANSWERED;
    }
    return DONE;
  }

  /**
   * Opens one connection. Each step sends a watch request on it and then waits. With `isStalled`, the client does not
   * read during the wait.
   */
  async #watchMany(server: number, steps: readonly Fields[]): Promise<Outcome> {
    const { servers, settings } = this.#options;
    const frames = new StreamFrames();
    const onData = (bytes: Uint8Array): void => {
      for (const payload of frames.push(bytes)) decodeBytes("WatchResponse", decode("WireResponse", payload).body);
    };
    const connection = await this.#host.net
      .connect(servers[server]!.address, () => ({ onData }), { timeoutUs: settings.attemptTimeoutUs })
      .catch(() => null);
    if (connection === null) return UNANSWERED;
    for (const { forUs, startBack, isStalled, ...request } of steps) {
      const start_revision = Math.max(1, this.#knowledge.revision - numberOf(startBack));
      const from =
        startBack === undefined ? {} : { create_request: { ...(request["create_request"] as Fields), start_revision } };
      const body = encodeBytes("WatchRequest", messageOf("WatchRequest", { ...request, ...from }));
      connection.write(streamFrame(encode("WireRequest", { id: 0, method: "watch", body, session: null })));
      if (isStalled === true) connection.pause();
      await this.#host.timers.sleep(numberOf(forUs));
      connection.resume();
    }
    connection.reset();
    return DONE;
  }

  async #ask(server: number, wire: Wire): Promise<WireResponse | null> {
    const link = await this.#open(server);
    const request = { id: 1, method: "", body: "", session: null, ...wire };
    const response = await link?.ask(request, this.#options.settings.attemptTimeoutUs);
    link?.close();
    return response ?? null;
  }

  #open(server: number): Promise<Link | null> {
    const { servers, settings } = this.#options;
    return Link.open(this.#host, servers[server]!.address, settings.attemptTimeoutUs); // the index is below the length
  }
}

function bodyOf(method: Method, asked: Fields): string {
  const [message] = METHODS[method];
  return encodeBytes(message, messageOf(message, asked));
}
