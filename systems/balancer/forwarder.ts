/**
 * The data plane of one node: forwards packets from clients to backends and back.
 *
 * choice.ts chooses the backend of a new connection among those with a positive weight on reachable nodes, or on all
 * nodes if none is reachable. Each packet or timer is handled synchronously, so that tables and counts are always
 * consistent.
 */
import type { Address, DatagramSocket, Host, Timer } from "../../sim/host.ts";
import { admits, isTripped } from "./breaker.ts";
import { type Choice, choose } from "./choice.ts";
import { type Attempt, type Conclusion, type Connection, ConnectionTable, type BackendStats } from "./connections.ts";
import { costQ8At, scoreOf } from "./ewma.ts";
import type {
  AttemptRecord,
  CandidateRecord,
  ChoiceRecord,
  ForgotRecord,
  IdleRecord,
  Origin,
  PacketRecord,
} from "../../checkers/balancer/record.ts";
import type { BalancerOptions } from "./options.ts";
import { PACKET_CODEC, type Packet, type Refusal } from "./packet.ts";
import { endpointText, type Tables } from "./tables.ts";
import { type Backend, backendKey } from "./vip.ts";

type FromClient = Extract<Packet, { readonly type: "open" | "send" | "end" }>;
type FromBackend = Extract<Packet, { readonly type: "syn-ack" | "answer" | "reset" }>;

export type ForwarderParts = {
  readonly host: Host;
  readonly options: BalancerOptions;
  readonly tables: Tables;
  /** Whether this node's membership considers an agent (the node that runs a backend) reachable. */
  readonly isReachable: (agent: string) => boolean;
  /** Returns the address at which a backend's node receives packets. */
  readonly addressOf: (backend: Backend) => Address;
};

/** If a timer fires at least this late, the forwarder concludes that its process was paused. */
const PAUSED_US_MIN = 1_000;

export class Forwarder {
  readonly #parts: ForwarderParts;
  readonly #host: Host;
  readonly #options: BalancerOptions;
  readonly #connections: ConnectionTable;
  readonly #socket: DatagramSocket<Packet>;
  #sweep: { readonly atUs: number; readonly timer: Timer } | null = null;

  constructor(parts: ForwarderParts) {
    this.#parts = parts;
    this.#host = parts.host;
    this.#options = parts.options;
    this.#connections = new ConnectionTable(parts.options);
    this.#socket = parts.host.net.open<Packet>({
      port: parts.options.port,
      codec: PACKET_CODEC,
      onMessage: (packet, from) => this.#take(packet, from),
      sync: true,
    });
  }

  /** Discards the statistics of backends that are in no service and have no connection. */
  forgetBackends(): void {
    const kept = new Set<string>();
    for (const backend of this.#parts.tables.backends()) kept.add(backendKey(backend));
    for (const backend of this.#connections.forgetBackends((key) => kept.has(key))) {
      this.#host.observe("balancer.forgot", (): ForgotRecord => ({ ...this.#origin(), backend }));
    }
  }

  #take(packet: Packet, from: Address): void {
    switch (packet.type) {
      case "resolve": {
        const address = this.#parts.tables.addressOf(packet.name) ?? "";
        this.#socket.send(from, { type: "resolved", source: packet.source, name: packet.name, address });
        return;
      }
      case "open":
      case "send":
      case "end":
        this.#fromClient(packet, from);
        break;
      case "syn-ack":
      case "answer":
      case "reset":
        this.#fromBackend(packet, from);
        break;
      default:
        return;
    }
    this.#armSweep();
  }

  #fromClient(packet: FromClient, from: Address): void {
    const endpoint = endpointText({ protocol: packet.protocol, host: packet.address, port: packet.port });
    const flow = `${from.host}:${from.port}:${packet.source}>${endpoint}`;
    const known = this.#connections.byFlow(flow);
    if (known !== null) {
      this.#forward(known, packet);
      return;
    }
    if (packet.type === "end") return;
    if (packet.type === "send" && packet.protocol === "tcp") {
      this.#refuse(from, packet.source, "unknown-connection");
      return;
    }
    const opened = this.#open(flow, endpoint, { host: from.host, port: from.port, source: packet.source });
    if (typeof opened === "string") this.#refuse(from, packet.source, opened);
    else this.#forward(opened, packet);
  }

  #open(flow: string, endpoint: string, client: Connection["client"]): Connection | Refusal {
    const vip = this.#parts.tables.routeOf(endpoint);
    if (vip === null) return "no-route";
    const service = this.#parts.tables.service(vip);
    if (service === null) return "no-service";
    if (this.#connections.size >= this.#options.connectionsMax) {
      this.#host.mark("balancer.connections-full");
      return "full";
    }
    const nowUs = this.#host.clock.monotonicUs();
    const candidates = this.#candidatesOf(service.backends);
    const choice = choose(this.#viewOf(candidates, nowUs), (bound) => this.#host.random.below(bound), this.#options);
    if (choice === null) return "no-backend";
    const backend = candidates[choice.index]!;
    const other = choice.other === null ? null : candidates[choice.other]!;
    const seen = {
      chosen: this.#recordOf(backend, nowUs),
      other: other === null ? null : this.#recordOf(other, nowUs),
    };
    const connection = this.#connections.open({ flow, client, vip, backend }, nowUs);
    this.#host.observe(
      "balancer.choice",
      (): ChoiceRecord => ({
        host: this.#host.name,
        incarnation: this.#host.boot.incarnation,
        atUs: nowUs,
        connection: connection.id,
        flow,
        vip,
        chosen: seen.chosen,
        other: seen.other,
        candidateClass: choice.candidateClass,
        candidates: candidates.length,
        pool: choice.pool,
        passedOver: this.#passedOver(candidates, choice, nowUs),
      }),
    );
    return connection;
  }

  /** Returns the backends with a positive weight on reachable nodes, or on all nodes if none is reachable. */
  #candidatesOf(backends: readonly Backend[]): readonly Backend[] {
    const taking = backends.filter(({ weight }) => weight > 0);
    const inReach = taking.filter(({ agent }) => this.#parts.isReachable(agent));
    return inReach.length > 0 ? inReach : taking;
  }

  #viewOf(candidates: readonly Backend[], nowUs: number): Parameters<typeof choose>[0] {
    const stats = (index: number): BackendStats => this.#statsOf(candidates[index]!);
    return {
      count: candidates.length,
      classOf: (index) => {
        if (!admits(stats(index).breaker, nowUs, this.#options)) return 2;
        return this.#parts.isReachable(candidates[index]!.agent) ? 0 : 1;
      },
      scoreOf: (index) => {
        const { ewma, pending } = stats(index);
        return scoreOf(costQ8At(ewma, nowUs, this.#options.decayUs), pending);
      },
      weightOf: (index) => candidates[index]!.weight,
    };
  }

  /**
   * Returns a backend's statistics. The key must be the one under which connections record them, or they are never
   * found (the bug fixed in dcos/minuteman 46d6d06).
   */
  #statsOf(backend: Backend): BackendStats {
    return this.#connections.statsOf(backendKey(backend));
  }

  #recordOf(backend: Backend, nowUs: number): CandidateRecord {
    const { ewma, pending } = this.#statsOf(backend);
    const costQ8 = costQ8At(ewma, nowUs, this.#options.decayUs);
    return { backend: backendKey(backend), costQ8, pending, score: scoreOf(costQ8, pending), weight: backend.weight };
  }

  /**
   * Returns the candidates outside the class that was drawn from, for monitors. The chosen backend is not reclassified,
   * because choosing it as a probe has just restarted its breaker's backoff.
   */
  #passedOver(candidates: readonly Backend[], choice: Choice, nowUs: number): NonNullable<ChoiceRecord["passedOver"]> {
    const { classOf } = this.#viewOf(candidates, nowUs);
    return candidates.flatMap((backend, index) => {
      const candidateClass = index === choice.index ? choice.candidateClass : classOf(index);
      return candidateClass === choice.candidateClass ? [] : [{ backend: backendKey(backend), candidateClass }];
    });
  }

  /** Forwards a client's packet to the backend of its connection. */
  #forward(connection: Connection, packet: FromClient): void {
    const nowUs = this.#host.clock.monotonicUs();
    this.#connections.touch(connection.id, nowUs);
    const to = this.#parts.addressOf(connection.backend);
    const boot = this.#host.boot.incarnation;
    const { protocol } = packet;
    const { port } = connection.backend;
    this.#observePacket(connection, to, nowUs);
    if (packet.type === "open") {
      this.#begin(connection, { waitsFor: "accept", request: 0 }, nowUs);
      this.#socket.send(to, { type: "syn", boot, connection: connection.id, protocol, port });
    } else if (packet.type === "send") {
      const { request, payload } = packet;
      this.#begin(connection, { waitsFor: "reply", request }, nowUs);
      this.#socket.send(to, { type: "ask", boot, connection: connection.id, protocol, port, request, payload });
    } else {
      this.#socket.send(to, { type: "fin", boot, connection: connection.id, protocol, port });
      this.#forget(connection, nowUs);
    }
  }

  #fromBackend(packet: FromBackend, from: Address): void {
    const connection = packet.boot === this.#host.boot.incarnation ? this.#connections.byId(packet.connection) : null;
    // Drop a packet for a connection that is no longer tracked, or that belongs to an earlier boot.
    if (connection === null) {
      this.#host.mark("balancer.stray-answer");
      return;
    }
    // Ignore packets that do not come from the connection's own backend.
    if (from.host !== this.#parts.addressOf(connection.backend).host) return;
    const nowUs = this.#host.clock.monotonicUs();
    this.#connections.touch(connection.id, nowUs);
    this.#observePacket(connection, from, nowUs);
    const { host, port, source } = connection.client;
    const client = { host, port };
    const via = `${this.#host.name}/${packet.boot}/${connection.id}`;
    if (packet.type === "syn-ack") {
      this.#conclude(connection, { waitsFor: "accept", request: 0 }, "success", nowUs);
      this.#socket.send(client, { type: "accept", source, via });
    } else if (packet.type === "answer") {
      this.#onAnswer(connection, packet.request, nowUs);
      const { request, server, payload } = packet;
      this.#socket.send(client, { type: "reply", source, request, server, payload, via });
    } else {
      if (connection.attempt !== null) this.#conclude(connection, connection.attempt, "failure", nowUs);
      this.#forget(connection, nowUs);
      this.#refuse(client, source, "reset");
    }
  }

  #observePacket({ id, backend }: Connection, { host }: Address, atUs: number): void {
    this.#host.observe(
      "balancer.packet",
      (): PacketRecord => ({
        host: this.#host.name,
        incarnation: this.#host.boot.incarnation,
        atUs,
        connection: id,
        backend: host === backend.address ? backendKey(backend) : `${backend.agent}/${host}:${backend.port}`,
      }),
    );
  }

  /** Ends the pending attempt as a success, unless the response is a duplicate that belongs to an earlier request. */
  #onAnswer(connection: Connection, request: number, nowUs: number): void {
    if (connection.attempt?.waitsFor === "reply" && connection.attempt.request !== request) {
      this.#host.mark("balancer.answer-late");
      return;
    }
    this.#conclude(connection, { waitsFor: "reply", request }, "success", nowUs);
  }

  #refuse(client: Address, source: number, reason: Refusal): void {
    this.#host.mark(`balancer.refused-${reason}`);
    this.#socket.send(client, { type: "refuse", source, reason });
  }

  #begin(connection: Connection, attempt: Omit<Attempt, "sinceUs">, nowUs: number): void {
    const { waitsFor, request } = attempt;
    if (this.#connections.begin(connection.id, attempt, nowUs))
      this.#observeAttempt(connection, { kind: "begin", waitsFor, request, tookUs: 0, atUs: nowUs });
  }

  /**
   * Ends the connection's attempt and reports it. The second argument is the pending attempt, or the attempt that a
   * response names.
   */
  #conclude(
    connection: Connection,
    { waitsFor, request }: Omit<Attempt, "sinceUs">,
    conclusion: Conclusion,
    nowUs: number,
  ): void {
    const tookUs = nowUs - (connection.attempt?.sinceUs ?? nowUs);
    if (this.#connections.conclude(connection.id, waitsFor, conclusion, nowUs)) {
      this.#observeAttempt(connection, { kind: conclusion, waitsFor, request, tookUs, atUs: nowUs });
    }
  }

  #forget(connection: Connection, nowUs: number): void {
    if (connection.attempt !== null) this.#conclude(connection, connection.attempt, "abandoned", nowUs);
    this.#connections.forget(connection.id, nowUs);
    this.#observeAttempt(connection, { kind: "forget", waitsFor: null, request: null, tookUs: 0, atUs: nowUs });
  }

  #observeAttempt(
    connection: Connection,
    { kind, waitsFor, request, tookUs, atUs }: Pick<AttemptRecord, "kind" | "waitsFor" | "request" | "tookUs" | "atUs">,
  ): void {
    this.#host.observe("balancer.attempt", (): AttemptRecord => {
      const backend = backendKey(connection.backend);
      const { pending, breaker } = this.#connections.statsOf(backend);
      const state = { pending, failures: breaker.failures, isTripped: isTripped(breaker, this.#options) };
      const { host, incarnation } = this.#origin();
      return { host, incarnation, kind, waitsFor, request, tookUs, atUs, connection: connection.id, backend, ...state };
    });
  }

  /** Sets the single timer for the earliest attempt timeout or idle timeout. */
  #armSweep(): void {
    const deadlineUs = this.#connections.nextDeadlineUs();
    if (deadlineUs === null || (this.#sweep !== null && this.#sweep.atUs <= deadlineUs)) return;
    this.#sweep?.timer.cancel();
    const nowUs = this.#host.clock.monotonicUs();
    const dueUs = Math.max(nowUs + 1, deadlineUs);
    const timer = this.#host.timers.after(dueUs - nowUs, () => this.#onSweep(dueUs), { sync: true });
    this.#sweep = { atUs: deadlineUs, timer };
  }

  #onSweep(dueUs: number): void {
    this.#sweep = null;
    const nowUs = this.#host.clock.monotonicUs();
    // If the timer is late, the process was paused. Postpone the timeouts, so that responses waiting in the socket are
    // read first.
    if (nowUs - dueUs < PAUSED_US_MIN) this.#expire(nowUs);
    this.#armSweep();
  }

  #expire(nowUs: number): void {
    for (const connection of this.#connections.overdue(nowUs)) {
      this.#host.mark("balancer.attempt-overdue");
      this.#conclude(connection, connection.attempt!, "failure", nowUs);
    }
    const idle = this.#connections.idle(nowUs);
    this.#host.observe(
      "balancer.idle",
      (): IdleRecord => ({ ...this.#origin(), atUs: nowUs, connections: idle.map(({ id }) => id) }),
    );
    for (const connection of idle) {
      this.#host.mark("balancer.connection-idle");
      this.#forget(connection, nowUs);
    }
  }

  #origin(): Origin {
    return { host: this.#host.name, incarnation: this.#host.boot.incarnation };
  }
}
