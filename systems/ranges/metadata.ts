/**
 * The service of the metadata range. Its rows are the range descriptors, by first key, and the nodes, by name. Its
 * `threshold` holds the highest range id allocated so far. Node liveness is kept only in the leaseholder's memory.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { FLAG, type Shape, UINT, union } from "../kit/shape.ts";
import { DESCRIPTOR, type Descriptor } from "./descriptor.ts";
import { RangesError } from "./errors.ts";
import { overlaps, type Span } from "./keys.ts";
import { NODES_MAX, type RangeLimits } from "./options.ts";
import { METADATA, type MetadataRequest, type MetadataResponse, type NodeStatus } from "./protocols.ts";
import type { Handler, ReadRows, Rows, Service, LeasePeriod } from "./service.ts";

type Row =
  | { readonly kind: "range"; readonly descriptor: Descriptor }
  | { readonly kind: "node"; readonly store: number; readonly isLeaving: boolean };

const ROW: Shape<Row> = union<Row>({ range: { descriptor: DESCRIPTOR }, node: { store: UINT, isLeaving: FLAG } });
const NODES: Span = { start: "n", end: "o" };
const RANGES: Span = { start: "r", end: "s" };
const DONE: MetadataResponse = { kind: "done" };
const LOOK_UP_COUNT_MAX = 100;
/** A node that has missed this many status reports is not considered live. */
const MISSED_REPORTS = 3;

/** Returns the service of the metadata range. Its modifying requests also serve as its replicated commands. */
export function metadataService(limits: RangeLimits): Service<Row, MetadataRequest, MetadataResponse, MetadataRequest> {
  return { ...METADATA, row: ROW, command: METADATA.request, open: (period) => open(period, limits), apply };
}

/**
 * Visits, in key order, the last descriptor that starts at or before `key` and all that follow, until `visit` returns
 * false.
 */
function scanFrom(rows: ReadRows<Row>, key: Bytes, visit: (descriptor: Descriptor) => boolean): void {
  let start = `r${key}`;
  const takeLast = (found: Bytes): boolean => {
    start = found;
    return false;
  };
  rows.scan({ start: RANGES.start, end: `r${key}\0` }, takeLast, true);
  rows.scan({ start, end: RANGES.end }, (_, row) => row.kind === "range" && visit(row.descriptor));
}

/**
 * Returns the stored descriptors that overlap `descriptor` and would be replaced by it. Returns null if any of them has
 * the same or a later revision.
 */
function replacedBy(rows: ReadRows<Row>, descriptor: Descriptor): Descriptor[] | null {
  const old: Descriptor[] = [];
  scanFrom(rows, descriptor.start, (other) => {
    if (overlaps(other, descriptor)) old.push(other);
    return descriptor.end === null || other.start < descriptor.end;
  });
  return old.some(({ revision }) => revision >= descriptor.revision) ? null : old;
}

function publish(rows: Rows<Row>, descriptors: readonly Descriptor[]): void {
  for (const descriptor of descriptors) {
    const old = replacedBy(rows, descriptor);
    if (old === null) continue;
    for (const { start } of old) rows.delete(`r${start}`);
    rows.put(`r${descriptor.start}`, { kind: "range", descriptor });
    rows.raiseThreshold(descriptor.id);
  }
}

function nodeOf(rows: ReadRows<Row>, name: string): (Row & { kind: "node" }) | undefined {
  const row = rows.get(`n${name}`);
  return row?.kind === "node" ? row : undefined;
}

function apply(rows: Rows<Row>, command: MetadataRequest): MetadataResponse {
  if (command.kind === "allocate") {
    rows.raiseThreshold(rows.threshold + 1);
    return { kind: "id", id: rows.threshold };
  }
  if (command.kind === "publish") publish(rows, command.descriptors);
  if (command.kind === "report") {
    const isLeaving = nodeOf(rows, command.name)?.isLeaving ?? false;
    rows.put(`n${command.name}`, { kind: "node", store: command.store, isLeaving });
  }
  if (command.kind === "set-leaving") {
    const node = nodeOf(rows, command.name);
    if (node !== undefined) rows.put(`n${command.name}`, { ...node, isLeaving: command.isLeaving });
  }
  return DONE;
}

type Report = { readonly atUs: number; readonly leases: number };

function statusesOf(rows: ReadRows<Row>, reports: ReadonlyMap<string, Report>, liveFromUs: number): NodeStatus[] {
  const replicas = new Map<string, number>();
  scanFrom(rows, "", ({ members }) => {
    for (const { node } of members) replicas.set(node, (replicas.get(node) ?? 0) + 1);
    return true;
  });
  const nodes: NodeStatus[] = [];
  rows.scan(NODES, (key, row) => {
    if (row.kind !== "node") return;
    const name = key.slice(1);
    const report = reports.get(name);
    const isLive = report !== undefined && report.atUs >= liveFromUs;
    const counts = { replicas: replicas.get(name) ?? 0, leases: isLive ? report.leases : 0 };
    nodes.push({ name, store: row.store, isLive, isLeaving: row.isLeaving, ...counts });
  });
  return nodes;
}

function checkNodeLimit(rows: ReadRows<Row>, name: string): void {
  if (nodeOf(rows, name) !== undefined) return;
  let count = 0;
  rows.scan(NODES, () => ++count < NODES_MAX);
  if (count >= NODES_MAX) throw new RangesError("invalid", `The cluster already knows ${NODES_MAX} nodes.`);
}

function open(
  period: LeasePeriod<Row, MetadataResponse, MetadataRequest>,
  { reportUs }: RangeLimits,
): Handler<MetadataRequest, MetadataResponse> {
  const { clock } = period.host;
  const openedUs = clock.monotonicUs();
  const reports = new Map<string, Report>();
  const nodes = (rows: ReadRows<Row>): MetadataResponse => {
    const liveFromUs = clock.monotonicUs() - MISSED_REPORTS * reportUs;
    return { kind: "nodes", nodes: statusesOf(rows, reports, liveFromUs), isComplete: openedUs <= liveFromUs };
  };
  const lookUp = (rows: ReadRows<Row>, key: Bytes, limit: number): MetadataResponse => {
    const descriptors: Descriptor[] = [];
    scanFrom(rows, key, (descriptor) => descriptors.push(descriptor) < Math.min(limit, LOOK_UP_COUNT_MAX));
    return { kind: "ranges", descriptors };
  };
  const report = async (command: MetadataRequest & { kind: "report" }): Promise<MetadataResponse> => {
    const { name, store, leases } = command;
    checkNodeLimit(period.rows, name);
    if (nodeOf(period.rows, name)?.store !== store) await period.write([], () => ({ command }));
    reports.set(name, { atUs: clock.monotonicUs(), leases });
    return period.read([], null, nodes);
  };
  return {
    handle: (command, call) => {
      switch (command.kind) {
        case "look-up":
          return period.read([], null, (rows) => lookUp(rows, command.key, command.limit));
        case "nodes":
          return period.read([], null, nodes);
        case "report":
          return report(command);
        case "allocate":
          // Retries are not deduplicated: a retry allocates another range id, which only leaves an unused id.
          return period.write([], () => ({ command }));
        case "publish":
          return period.write([], (rows) =>
            command.descriptors.some((one) => replacedBy(rows, one) !== null) ? { command } : { response: DONE },
          );
        case "set-leaving": {
          const build = (rows: ReadRows<Row>): { command: MetadataRequest } => {
            if (nodeOf(rows, command.name) !== undefined) return { command };
            throw new RangesError("invalid", `The cluster has no node ${JSON.stringify(command.name)}.`);
          };
          return period.write([], build, call);
        }
      }
    },
  };
}
