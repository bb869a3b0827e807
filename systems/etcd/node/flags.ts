/**
 * The flags of `seedbed serve etcd`. Names, formats and defaults are etcd's, unless systems/etcd/docs/serve-etcd.md
 * says otherwise.
 */
export const ETCD_FLAGS = {
  name: 'the name of this member (default: "default")',
  "data-dir": "the data directory (default: <name>.etcd)",
  "listen-client-urls": "where to listen for clients (default: http://localhost:2379)",
  "advertise-client-urls": "the client URLs in the list of members (default: those it listens on)",
  "listen-peer-urls": "where to listen for other members: one URL (default: http://localhost:2380)",
  "initial-advertise-peer-urls": "where other members reach this one (default: its entry in the initial cluster)",
  "initial-cluster": "all members, for the first start: name=URL,name=URL,…",
  "initial-cluster-state": "new (default), or existing to join after `etcdctl member add`",
  "initial-cluster-token": "tells apart clusters that start with the same members",
  "restore-from": "start a new cluster with the keys of this file, from `etcdctl snapshot save` or `seedbed backup`",
  "bump-revision": "with --restore-from and --mark-compacted: add this to the revision, such as 1000000000",
  "listen-metrics-urls": "further URLs that serve only /health, /metrics and the other pages",
  "host-whitelist": "further names by which HTTP clients call those pages, with commas, or * for any",
  "log-level": "debug, info (default), warn, error, panic or fatal",
  "heartbeat-interval": "milliseconds between heartbeats (default: 100)",
  "election-timeout": "milliseconds without a leader before an election (default: 1000)",
  "snapshot-count": "log entries between snapshots (default: 10000)",
  "quota-backend-bytes": "the size of the store at which writes are refused (default: 2 GiB; at most 3 GiB)",
  "max-request-bytes": "the largest request (default: 1.5 MiB; at most 10 MiB)",
  "max-txn-ops": "the most operations in a transaction (default: 128)",
  "auto-compaction-mode": "periodic (default) or revision",
  "auto-compaction-retention": "the history to keep: a duration such as 10m, or a number of revisions (default: all)",
  "watch-progress-notify-interval": "the time between progress notifications of a watch (default: 10m)",
  "experimental-watch-progress-notify-interval": "the same, under its name before etcd 3.6",
  "grpc-keepalive-timeout": "how long a client may stall before it is disconnected (default: 20s)",
} as const;

export type EtcdFlags = { readonly [name in keyof typeof ETCD_FLAGS]?: string | undefined };
