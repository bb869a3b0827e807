/**
 * A client for scenarios: it opens connections through the balancer of a node, several at a time, and asks on each of
 * them.
 *
 * It does what a kernel does below a socket: packets are sent again until an answer comes or the time is up. It stays
 * with the node that served it last and goes to the next one when that does not answer.
 */
import type { Address, DatagramSocket, Host, Timer } from "../../../sim/host.ts";
import { PACKET_CODEC, type Packet } from "../packet.ts";
import type { Vip } from "../vip.ts";
import { isIpv4 } from "../vip.ts";
import type { Command } from "./agent.ts";

export type ClientOptions = {
  readonly port: number;
  /** Balancers, the client's own node first. */
  readonly balancers: readonly Address[];
  /** A packet without an answer is sent again after this. */
  readonly resendUs: number;
  /** Each step (a name, an open, a request) is given up after this. */
  readonly stepTimeoutUs: number;
};

/**
 * The task that answered a request, and the balancer's name of the connection that brought the answer: node, boot and
 * number.
 */
export type Answer = { readonly server: string; readonly via: string };

/** What a connection came to: its answers, in order of the requests; or why it failed. */
export type Exchange =
  | { readonly kind: "ok"; readonly accepted: string | null; readonly answers: readonly Answer[] }
  | { readonly kind: "failed"; readonly reason: string };

export type Burst = {
  readonly threads: number;
  readonly requests: number;
  /** The client goes away without a word when it has its answers: its balancer has to find out. */
  readonly isSilent?: boolean;
  /** The client stalls this long before each connection's last request. */
  readonly stallUs?: number;
  /** The client also sends packets that only a backend or an agent may send, which its balancer must ignore. */
  readonly isConfused?: boolean;
};

type PacketTest = (packet: Packet) => boolean;
type Wait = { readonly expected: PacketTest; readonly settle: (packet: Packet | null) => void };

/** Where a connection goes: as the packets of a client name it. */
type Target = {
  readonly source: number;
  readonly protocol: Vip["protocol"];
  readonly address: string;
  readonly port: number;
};

export class BalancerClient {
  readonly #host: Host;
  readonly #options: ClientOptions;
  readonly #socket: DatagramSocket<Packet>;
  readonly #waiting: Map<number, Wait> = new Map();
  #home = 0;
  #lastSource = 0;

  constructor(host: Host, options: ClientOptions) {
    this.#host = host;
    this.#options = options;
    this.#socket = host.net.open<Packet>({
      port: options.port,
      codec: PACKET_CODEC,
      onMessage: (packet) => this.#take(packet),
    });
  }

  /** Opens `threads` connections to a VIP at once and asks `requests` times on each, one after the other. */
  async burst(vip: Vip, size: Burst): Promise<readonly Exchange[]> {
    const home = this.#options.balancers[this.#home % this.#options.balancers.length]!;
    const address = await this.#resolve(home, vip.host);
    if (address === null) {
      this.#home += 1;
      return [{ kind: "failed", reason: "no-answer" }];
    }
    if (address === "") return [{ kind: "failed", reason: "no-name" }];
    const started: Promise<Exchange>[] = [];
    const { protocol, port } = vip;
    for (let i = 0; i < size.threads; i++)
      started.push(this.#exchange(home, { source: ++this.#lastSource, protocol, address, port }, size));
    const exchanges = await Promise.all(started);
    // Without a name to resolve, only the connections show that the balancer does not answer.
    const isUnanswered = exchanges.every((exchange) => exchange.kind === "failed" && exchange.reason === "timeout");
    if (isUnanswered && isIpv4(vip.host)) this.#home += 1;
    return exchanges;
  }

  /** Tells the agent of a node what must become of a task; null when it does not answer. */
  async command(to: Address, task: string, command: Command): Promise<string | null> {
    const source = ++this.#lastSource;
    const packet = {
      type: "command",
      source,
      task,
      action: command.action,
      argument: JSON.stringify(command),
    } as const;
    const answer = await this.#ask(to, packet, ({ type }) => type === "done");
    if (answer?.type !== "done") return null;
    this.#isOwn(`${command.action} of ${task}`, `${answer.action} of ${answer.task}`);
    return answer.result;
  }

  /** The address of a name; empty when there is none, null when the balancer does not answer. */
  async #resolve(home: Address, name: string): Promise<string | null> {
    if (isIpv4(name)) return name;
    const answer = await this.#ask(
      home,
      { type: "resolve", source: ++this.#lastSource, name },
      ({ type }) => type === "resolved",
    );
    if (answer?.type !== "resolved") return null;
    this.#isOwn(`the name ${name}`, `the name ${answer.name}`);
    return answer.address;
  }

  async #exchange(
    home: Address,
    { source, protocol, address, port }: Target,
    { requests, isSilent, stallUs, isConfused }: Burst,
  ): Promise<Exchange> {
    const answers: Answer[] = [];
    let accepted: string | null = null;
    const failed = (answer: Packet | null): Exchange => {
      this.#socket.send(home, { type: "end", source, protocol, address, port });
      return { kind: "failed", reason: answer?.type === "refuse" ? answer.reason : "timeout" };
    };
    if (protocol === "tcp") {
      const answer = await this.#ask(
        home,
        { type: "open", source, protocol, address, port },
        ({ type }) => type === "accept",
      );
      if (answer?.type !== "accept") return failed(answer);
      accepted = answer.via;
      if (isConfused === true) this.#confuse(home, accepted);
    }
    for (let request = 1; request <= requests; request += 1) {
      if (request === requests && stallUs !== undefined) await this.#host.timers.sleep(stallUs);
      const payload = `${this.#host.name}/${source}/${request}`;
      const answer = await this.#ask(
        home,
        { type: "send", source, protocol, address, port, request, payload },
        (packet) => packet.type === "reply" && packet.request === request,
      );
      if (answer?.type !== "reply") return failed(answer);
      this.#isOwn(payload, answer.payload);
      if (accepted !== null && isFromLaterHandshake(answer, accepted, answers[0]))
        return failed({ type: "refuse", source, reason: "reset" });
      answers.push({ server: answer.server, via: answer.via });
    }
    if (isSilent !== true) this.#socket.send(home, { type: "end", source, protocol, address, port });
    return { kind: "ok", accepted, answers };
  }

  #confuse(home: Address, via: string): void {
    const { boot, connection } = partsOf(via);
    this.#socket.send(home, { type: "reset", boot, connection });
    this.#socket.send(home, { type: "done", source: 0, task: "", action: "", result: "" });
  }

  /** Fails the run when an answer names something else than what this client asked. */
  #isOwn(asked: string, answered: string): void {
    this.#host.always(asked === answered, "balancer-answers-own-request", () => ({ asked, answered }));
  }

  /** Sends until an expected packet or a refusal comes; null when none came in time. */
  #ask(
    to: Address,
    packet: Extract<Packet, { readonly source: number }>,
    expected: PacketTest,
  ): Promise<Packet | null> {
    const { resendUs, stepTimeoutUs } = this.#options;
    return new Promise((resolve) => {
      let sentUs = 0;
      let timer: Timer | null = null;
      const settle = (answer: Packet | null): void => {
        timer?.cancel();
        this.#waiting.delete(packet.source);
        resolve(answer);
      };
      const send = (): void => {
        if (sentUs >= stepTimeoutUs) {
          settle(null);
          return;
        }
        this.#socket.send(to, packet);
        timer = this.#host.timers.after(Math.min(resendUs, stepTimeoutUs - sentUs), send);
        sentUs += resendUs;
      };
      this.#waiting.set(packet.source, { expected, settle });
      send();
    });
  }

  #take(packet: Packet): void {
    if (!("source" in packet)) return;
    const wait = this.#waiting.get(packet.source);
    if (wait !== undefined && (packet.type === "refuse" || wait.expected(packet))) wait.settle(packet);
  }
}

/**
 * After a balancer or a backend has lost a connection, a late copy of the open starts another handshake. In TCP that
 * one has a new initial sequence number, so the old connection gets a reset. These packets have
 * no sequence numbers, so the client recognizes a later connection of its balancer, or a new task on its backend's node.
 * No late open explains any other change, which is left for the checks to find.
 */
function isFromLaterHandshake({ server, via }: Answer, accepted: string, first: Answer | undefined): boolean {
  if (via === accepted)
    return first !== undefined && server !== first.server && server.split("@")[1] === first.server.split("@")[1];
  const now = partsOf(via);
  const before = partsOf(accepted);
  return now.node === before.node && (now.boot - before.boot || now.connection - before.connection) > 0;
}

function partsOf(via: string): { readonly node: string; readonly boot: number; readonly connection: number } {
  const [node = "", boot, connection] = via.split("/");
  return { node, boot: Number(boot), connection: Number(connection) };
}
