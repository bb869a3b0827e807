/** What a balancer owes for each packet that it receives: the packet that it sends, and the attempts that begin or end. */
import { splitBackend } from "./backends.ts";
import type { Installed } from "./installed.ts";
import type { AttemptRecord, ChoiceRecord, DatagramRecord } from "./record.ts";

type Peer = DatagramRecord["peer"];
type Fields = DatagramRecord["packet"];

export type Attempt = { readonly waitsFor: "accept" | "reply"; readonly request: number; readonly sinceUs: number };

export type Tracked = {
  readonly id: number;
  readonly flow: string;
  readonly client: Peer;
  readonly source: number;
  readonly backend: Peer;
  attempt: Attempt | null;
  lastUs: number;
};

export type Plane = {
  readonly tables: Installed;
  readonly byFlow: Map<string, Tracked>;
  readonly byId: Map<number, Tracked>;
};

export type Step = Pick<AttemptRecord, "connection" | "kind" | "waitsFor" | "request" | "tookUs">;

export type Duty = {
  /** The VIP for which a backend must be chosen. */
  readonly vip?: string;
  readonly steps: readonly Step[];
  /** The port of a backend's node is not known here. */
  readonly sent?: { readonly to: { readonly host: string; readonly port?: number }; readonly packet: Fields };
};

/** A packet, and the choice that the balancer made for it, if any. */
export type Arrival = {
  readonly record: DatagramRecord;
  readonly choice: ChoiceRecord | null;
  readonly nowUs: number;
  readonly connectionsMax: number;
};

const NOTHING: Duty = { steps: [] };

export function isSameStep(a: Step, b: Step): boolean {
  if (a.connection !== b.connection || a.kind !== b.kind) return false;
  return a.kind === "forget" || (a.waitsFor === b.waitsFor && a.request === b.request && a.tookUs === b.tookUs);
}

export function stepText({ connection, kind, waitsFor, request, tookUs }: Step): string {
  const what = kind === "forget" ? "" : ` (${waitsFor} of request ${request}, ${tookUs} us)`;
  return `${kind} of connection ${connection}${what}`;
}

/** Applies a packet to the plane, and returns what the balancer must have done. */
export function dutyOf(plane: Plane, arrival: Arrival): Duty {
  const { packet, peer } = arrival.record;
  switch (packet["type"]) {
    case "resolve": {
      const address = plane.tables.names.get(String(packet["name"])) ?? "";
      return { steps: [], sent: { to: peer, packet: { ...packet, type: "resolved", address } } };
    }
    case "open":
    case "send":
    case "end":
      return fromClient(plane, arrival);
    case "syn-ack":
    case "answer":
    case "reset":
      return fromBackend(plane, arrival);
    default:
      return NOTHING;
  }
}

/** Ends the attempt of a connection, if it has one. */
export function conclude(tracked: Tracked, kind: AttemptRecord["kind"], nowUs: number): Step[] {
  const { id: connection, attempt } = tracked;
  tracked.attempt = null;
  if (attempt === null) return [];
  return [{ connection, kind, waitsFor: attempt.waitsFor, request: attempt.request, tookUs: nowUs - attempt.sinceUs }];
}

export function forget(plane: Plane, { id, flow }: Tracked): Step {
  plane.byId.delete(id);
  plane.byFlow.delete(flow);
  return { connection: id, kind: "forget", waitsFor: null, request: null, tookUs: 0 };
}

function fromClient(plane: Plane, arrival: Arrival): Duty {
  const { record, choice, nowUs, connectionsMax } = arrival;
  const { packet, peer } = record;
  const source = Number(packet["source"]);
  const endpoint = `${packet["protocol"]}/${packet["address"]}:${packet["port"]}`;
  const flow = `${peer.host}:${peer.port}:${source}>${endpoint}`;
  const known = plane.byFlow.get(flow);
  if (known !== undefined) return forward(plane, known, arrival);
  if (packet["type"] === "end") return NOTHING;
  const refuse = (reason: string): Duty => ({
    steps: [],
    sent: { to: peer, packet: { type: "refuse", source, reason } },
  });
  if (packet["type"] === "send" && packet["protocol"] === "tcp") return refuse("unknown-connection");
  const vip = plane.tables.routes.get(endpoint);
  if (vip === undefined) return refuse("no-route");
  const backends = plane.tables.services.get(vip);
  if (backends === undefined) return refuse("no-service");
  if (plane.byId.size >= connectionsMax) return refuse("full");
  if (backends.every((text) => splitBackend(text)[1] === 0)) return refuse("no-backend");
  if (choice === null) return { vip, steps: [] };
  const [, host = "", port] = choice.chosen.backend.split(/[/:]/);
  const backend = { host, port: Number(port) };
  const opened: Tracked = { id: choice.connection, flow, client: peer, source, backend, attempt: null, lastUs: nowUs };
  plane.byFlow.set(flow, opened);
  plane.byId.set(opened.id, opened);
  return { vip, ...forward(plane, opened, arrival) };
}

function forward(plane: Plane, tracked: Tracked, { record, nowUs }: Arrival): Duty {
  const { packet, incarnation: boot } = record;
  const { id: connection, backend } = tracked;
  tracked.lastUs = nowUs;
  const to = { host: backend.host };
  const { port } = backend;
  const protocol = packet["protocol"]!;
  const begin = (waitsFor: Attempt["waitsFor"], request: number): Step[] => {
    if (tracked.attempt !== null) return [];
    tracked.attempt = { waitsFor, request, sinceUs: nowUs };
    return [{ connection, kind: "begin", waitsFor, request, tookUs: 0 }];
  };
  if (packet["type"] === "open")
    return { steps: begin("accept", 0), sent: { to, packet: { type: "syn", boot, connection, protocol, port } } };
  if (packet["type"] === "end") {
    const steps = [...conclude(tracked, "abandoned", nowUs), forget(plane, tracked)];
    return { steps, sent: { to, packet: { type: "fin", boot, connection, protocol, port } } };
  }
  const request = Number(packet["request"]);
  const ask = { type: "ask", boot, connection, protocol, port, request, payload: packet["payload"]! };
  return { steps: begin("reply", request), sent: { to, packet: ask } };
}

/** The connection that a backend's packet belongs to: one of this boot, with the sender as its backend. */
export function connectionOf(plane: Plane, { packet, peer, incarnation }: DatagramRecord): Tracked | null {
  const tracked = packet["boot"] === incarnation ? plane.byId.get(Number(packet["connection"])) : undefined;
  return tracked?.backend.host === peer.host ? tracked : null;
}

export function isAnswerTo(attempt: Attempt | null, packet: Fields): boolean {
  if (attempt?.waitsFor === "accept") return packet["type"] === "syn-ack";
  return packet["type"] === "answer" && packet["request"] === attempt?.request;
}

function fromBackend(plane: Plane, { record, nowUs }: Arrival): Duty {
  const tracked = connectionOf(plane, record);
  if (tracked === null) return NOTHING;
  tracked.lastUs = nowUs;
  const { type, boot, connection } = record.packet;
  const { client: to, source } = tracked;
  if (type === "reset") {
    const steps = [...conclude(tracked, "failure", nowUs), forget(plane, tracked)];
    return { steps, sent: { to, packet: { type: "refuse", source, reason: "reset" } } };
  }
  const steps = isAnswerTo(tracked.attempt, record.packet) ? conclude(tracked, "success", nowUs) : [];
  const via = `${record.host}/${boot}/${connection}`;
  if (type === "syn-ack") return { steps, sent: { to, packet: { type: "accept", source, via } } };
  const { request, server, payload } = record.packet;
  return { steps, sent: { to, packet: { type: "reply", source, request, server, payload, via } as Fields } };
}
