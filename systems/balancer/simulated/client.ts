/**
 * A simulated client for scenarios. It opens several connections at a time through a node's balancer, and sends
 * requests on each.
 *
 * Like a kernel, it retransmits packets until a response arrives or the time is up. It keeps using the same balancer,
 * and moves to the next when that one does not respond.
 */
import type { Address, DatagramSocket, Host, Timer } from "../../../sim/host.ts";
import { PACKET_CODEC, type Packet } from "../packet.ts";
import type { Vip } from "../vip.ts";
import { isIpv4 } from "../vip.ts";
import type { Command } from "./agent.ts";

export type ClientOptions = {
  readonly port: number;
  /** The addresses of all balancers, starting with that of the client's home node. */
  readonly balancers: readonly Address[];
  /** The interval at which a packet is retransmitted until it gets a response. */
  readonly resendUs: number;
  /** The timeout of each step: resolving a name, opening a connection, or one request. */
  readonly stepTimeoutUs: number;
};

/**
 * One response. `server` is the task that sent it, and `via` is the balancer's identifier of the connection:
 * `node/boot/number`.
 */
export type Answer = { readonly server: string; readonly via: string };

/** The result of one connection: its responses in request order, or the reason for its failure. */
export type Exchange =
  | { readonly kind: "ok"; readonly accepted: string | null; readonly answers: readonly Answer[] }
  | { readonly kind: "failed"; readonly reason: string };

export type Burst = {
  readonly threads: number;
  readonly requests: number;
  /** If true, the client does not close its connections after the last response, so the balancer must time them out. */
  readonly isSilent?: boolean;
  /** The client stalls this long before each connection's last request. */
  readonly stallUs?: number;
  /** The client also sends packets that only a backend or an agent may send, which its balancer must ignore. */
  readonly isConfused?: boolean;
};

type PacketTest = (packet: Packet) => boolean;
type Wait = { readonly expected: PacketTest; readonly settle: (packet: Packet | null) => void };

/** The fields that identify a connection in a client's packets: the client's source number and the destination. */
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

  /** Opens `threads` concurrent connections to a virtual IP, and sends `requests` sequential requests on each. */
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
    // A literal address needs no lookup, so only timeouts of all connections show that the balancer is unresponsive.
    const isUnanswered = exchanges.every((exchange) => exchange.kind === "failed" && exchange.reason === "timeout");
    if (isUnanswered && isIpv4(vip.host)) this.#home += 1;
    return exchanges;
  }

  /** Sends a command for a task to a node's agent. Returns the agent's result, or null if it does not respond. */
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

  /**
   * Resolves a name through the balancer. Returns an empty string for an unknown name, and null if the balancer does
   * not respond.
   */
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

  /** Fails the run if a response does not match the request that this client sent. */
  #isOwn(asked: string, answered: string): void {
    this.#host.always(asked === answered, "balancer-answers-own-request", () => ({ asked, answered }));
  }

  /**
   * Retransmits a packet until an expected response or a refusal arrives. Resolves to that packet, or to null on
   * timeout.
   */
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
 * True if a response comes from a later handshake than the one that the client accepted. After a balancer or backend
 * loses a connection, a late duplicate of the open starts another handshake. In TCP its new initial sequence number
 * would reset the old connection. These packets have no sequence numbers, so the client looks for a later connection of
 * the same balancer, or a new task on the same backend node. Any other change cannot come from a late open, and is left
 * for the checks to report.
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
