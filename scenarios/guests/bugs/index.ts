/** The bug catalogue's entries for the production host. Each bug omits one kind of disk sync. */
import type { Bug } from "../../bug.ts";

const COMMON = {
  source: "invented",
  scenario: "guest-etcd",
  checks: ["members-ready", "linearizable", "liveness", "no-uncaught-error"],
  difficulty: "easy",
} as const;

export const BUGS: readonly Bug[] = [
  {
    id: "HOST-1",
    title: "The production host ignores File.sync",
    mechanism: "A snapshot or identity is renamed into place while its bytes are only cached. A power loss damages it.",
    invariant: "the contents of a file are durable once sync has resolved",
    ...COMMON,
  },
  {
    id: "HOST-2",
    title: "The production host does not sync in writeAndSync",
    mechanism: "A member acknowledges log entries that are only cached. A power loss takes them, or leaves a hole.",
    invariant: "the bytes are durable once writeAndSync has resolved",
    ...COMMON,
  },
  {
    id: "HOST-3",
    title: "The production host ignores syncDir",
    mechanism: "A power loss takes the names of synced log segments, or keeps a removal without the rename before it.",
    invariant: "the names in a directory are durable once syncDir has resolved",
    ...COMMON,
  },
  {
    id: "HOST-4",
    title: "The identity of a data directory is renamed without a sync",
    mechanism: "After a power loss, seedbed.json is empty or torn, and the host refuses its own directory.",
    invariant: "a power loss never makes a data directory look damaged",
    ...COMMON,
  },
  {
    id: "HOST-5",
    title: "The data directory is not synced at a start",
    mechanism: "A power loss takes the folder of the program's files, or the identity, or turns the boot counter back.",
    invariant: "the program's root and the number of its boot are durable before it runs",
    ...COMMON,
  },
  {
    id: "HOST-6",
    title: "The parent of a new data directory is not synced",
    mechanism: "A power loss takes the whole directory, with every synced file in it. The member starts as a new one.",
    invariant: "the path to a data directory is durable before the program runs",
    ...COMMON,
  },
];
