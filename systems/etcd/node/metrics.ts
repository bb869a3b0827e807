/** The text of /metrics, in Prometheus's format, under etcd's names. */
import { Histogram } from "../../../runtime/histogram/histogram.ts";
import type { RunningMember } from "../open/member.ts";

type Calls = { readonly labels: string; readonly latenciesUs: Histogram; readonly byCode: number[] };

const BOUNDS_SECONDS = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
/** The names of the gRPC status codes, indexed by code, as Go's gRPC prints them. */
const CODES = `OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied
  ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable DataLoss`.split(/\s+/);

export class Metrics {
  /** The number of unary calls in progress. */
  running: number = 0;
  clientsCutOff: number = 0;
  readonly #calls: Calls[] = [];

  /** Records the start of a unary call. Returns the start time, to pass to the function that `callsOf` returns. */
  begin(): number {
    this.running += 1;
    return performance.now();
  }

  /** Returns a function that records the latency and status of a finished call to the gRPC method at `path`. */
  callsOf(path: string): (startedMs: number, code: number) => void {
    const [, service, method] = path.split("/");
    const labels = `grpc_method="${method}",grpc_service="${service}",grpc_type="unary"`;
    const calls: Calls = { labels, latenciesUs: new Histogram(), byCode: [] };
    this.#calls.push(calls);
    return (startedMs, code) => {
      this.running -= 1;
      calls.latenciesUs.record((performance.now() - startedMs) * 1_000);
      calls.byCode[code] = (calls.byCode[code] ?? 0) + 1;
    };
  }

  text({ node, server }: RunningMember, sizeBytes: number, quotaBytes: number): string {
    const { user, system } = process.cpuUsage();
    const single: readonly (readonly [string, number | boolean, string])[] = [
      ["etcd_server_has_leader", node.leader !== 0, "1 if this member knows a leader."],
      ["etcd_server_is_leader", node.isLeader, "1 if this member is the leader."],
      [
        "etcd_server_is_learner",
        node.appliedConfiguration.learners.includes(node.id),
        "1 if this member is a learner.",
      ],
      ["etcd_server_leader_changes_seen_total", node.leaderChanges, "Changes of the leader seen by this process."],
      ["etcd_server_proposals_committed_total", node.commit, "The index of the last committed entry."],
      ["etcd_server_proposals_applied_total", node.applied, "The index of the last applied entry."],
      ["etcd_server_quota_backend_bytes", quotaBytes, "The size of the store at which writes are refused."],
      ["etcd_mvcc_db_total_size_in_bytes", sizeBytes, "The size of the store."],
      ["etcd_debugging_mvcc_current_revision", server.store.mvcc.revision, "The newest revision."],
      ["etcd_debugging_mvcc_compact_revision", Math.max(0, server.store.mvcc.compacted), "The compacted revision."],
      ["seedbed_watch_streams", server.streams.size, "Open watch streams."],
      ["seedbed_clients_cut_off_total", this.clientsCutOff, "Connections that were closed because they stalled."],
      ["process_cpu_seconds_total", (user + system) / 1e6, "Processor time."],
      ["process_resident_memory_bytes", process.memoryUsage.rss(), "Resident memory."],
    ];
    const used = this.#calls.filter(({ latenciesUs }) => latenciesUs.count > 0);
    return [
      ...single.flatMap(([name, value, help]) => [
        ...headOf(name, name.endsWith("_total") ? "counter" : "gauge", help),
        `${name} ${Number(value)}`,
      ]),
      ...headOf("grpc_server_handled_total", "counter", "Finished unary calls, by status."),
      ...used.flatMap(({ labels, byCode }) =>
        byCode.flatMap((count, code) => `grpc_server_handled_total{grpc_code="${CODES[code]}",${labels}} ${count}`),
      ),
      ...headOf("grpc_server_handling_seconds", "histogram", "Latency of unary calls."),
      ...used.flatMap(latencyLines),
      "",
    ].join("\n");
  }
}

function headOf(name: string, type: string, help: string): string[] {
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`];
}

/**
 * Returns the Prometheus histogram lines for one method. A latency up to 1% above a bucket's bound may be counted in
 * that bucket.
 */
function latencyLines({ labels, latenciesUs }: Calls): string[] {
  const name = "grpc_server_handling_seconds";
  const buckets = latenciesUs.buckets();
  const upTo = (seconds: number): number =>
    buckets.reduce((sum, { from, count }) => (from <= seconds * 1e6 ? sum + count : sum), 0);
  return [
    ...BOUNDS_SECONDS.map((bound) => `${name}_bucket{${labels},le="${bound}"} ${upTo(bound)}`),
    `${name}_bucket{${labels},le="+Inf"} ${latenciesUs.count}`,
    `${name}_sum{${labels}} ${latenciesUs.sum / 1e6}`,
    `${name}_count{${labels}} ${latenciesUs.count}`,
  ];
}
