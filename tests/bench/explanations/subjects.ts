/** The bugs of `bench -- explanations`, each with probes that tell when its faulty code has an effect (model-labelled). */

/**
 * `code` is put in front of `anchor`, and runs only while an explanation is scored. It calls `effect(condition, …words)`,
 * whose words are the event's content and whose result withdraws the effect. `memo` is an object that all hosts share.
 */
export type Probe = readonly [file: string, anchor: string, code: string];

export type System = {
  readonly half: "tuning" | "other" | "applications";
  /** Its file, absolute or relative to the sources. The variable BUG selects a bug. Absent for catalogued bugs. */
  readonly scenario?: string;
  /** They are set in every run of the search. */
  readonly settings?: { readonly [name: string]: boolean };
  readonly bugs: { readonly [id: string]: readonly Probe[] };
};

const [RAFT, LEASE, BACKUP] = ["raft.mjs", "lease.mjs", "primary-backup.mjs"];
const [SHARDS, BLOBS] = ["shards.mjs", "blobs.mjs"];
const QUORUM = "quorum.ts";
const [CHAIN, SAGA, SEATS] = ["chain.ts", "service.ts", "seats.ts"];
// biome-ignore format: a table
const staleRead = (file: string): Probe[] => [
  ["store.mjs", 'return { type: "result"', "if (value !== undefined && !memo[[session, seq]]) [memo[[session, seq]], memo[key]] = [true, value]"],
  [file, 'if (BUG === "read-', `effect(command.value === undefined && ${file === RAFT ? "termAt(applied) === term" : "round === null"} && state.data[command.key] !== memo[command.key], "result", command.session, command.seq)`],
];
// biome-ignore format: a table
const TOMBSTONE: Probe = ["systems/etcd/key-index.ts", "if (oldest.version === 0) keep", "effect(oldest.version === 0 && oldest.main >= main)"];

// biome-ignore format: a table
export const SYSTEMS: readonly System[] = [
  { half: "tuning", scenario: "tests/bench/protocols/raft.scenario.mjs", bugs: {
    "vote-not-persisted": [
      [RAFT, 'for (const peer of peers) send(peer, { type: "vote"', "memo[[host.name, term]] = vote"],
      [RAFT, "vote = from;", 'effect((memo[[host.name, term]] ??= from) !== from, "voted", from, term)'],
    ],
    "stale-reply-counted": [[RAFT, "if (!isStale ||", 'effect(isStale && m.ok && role === (m.type === "voted" ? "candidate" : "leader"), m.type, from.host, m.term)']],
    "truncate-on-duplicate": [[RAFT, "if (first >= 0)", 'effect(first < 0 && end < last(), "append", from, m.after)']],
    "read-without-quorum": staleRead(RAFT),
    "snapshot-drops-sessions": [
      [RAFT, "let votes,", "effect(snapshot.index > 0)"],
      [RAFT, "install(m.snapshot);", 'effect(true, "snapshot", from)'],
    ],
  } },
  { half: "tuning", scenario: "tests/bench/protocols/lease.scenario.mjs", bugs: {
    "lease-from-reply": [[LEASE, "resolve(ok ?", 'effect(ok && now() - askedUs > 120_000, "granted", id)']],
    "no-wait-after-boot": [
      [LEASE, "function onMessage({ type", "memo[host.name] = now() + LEASE_US"],
      [LEASE, "disk.append(token);", "effect(host.boot.incarnation > 1 && now() < memo[host.name], id)"],
    ],
    "grant-before-sync": [[LEASE, 'if (BUG === "grant-before', 'disk.whenDurable(effect(ok, "granted", id))']],
    "stale-release": [[LEASE, 'if (BUG === "stale-release"', "effect(lease.client === from.host && lease.owner !== owner, type, owner)"]],
    "reply-counted-twice": [[LEASE, "round.heard.add(", 'effect(round.heard.has(from.host) && reply.type === "granted", reply.type, reply.id, from.host)']],
    "late-grant-counted": [[LEASE, "round.heard.add(", 'effect(reply.id !== round.id && reply.type === "granted", reply.type, reply.id, from.host)']],
  } },
  { half: "tuning", bugs: {
    "ETCD-3": [["systems/etcd/lessor.ts", "const lease = this.#leases.get(id);\n    if (lease === undefined) return;\n    const kept", "effect((this.#leaseOf.get(key) ?? id) !== id)"]],
    "PUB-14": [TOMBSTONE],
    "ETCD-23": [["systems/etcd/store.ts", "const isDifferent =", "effect(isComparable && compact_revision !== this.mvcc.compacted)"]],
    "KV-2": [["systems/raft/replica/sessions.ts", "if (record === undefined) return null;", "effect(record === undefined && sequence <= floor)"]],
    "PUB-17": [TOMBSTONE],
  } },
  { half: "other", scenario: "tests/bench/protocols/primary-backup.scenario.mjs", bugs: {
    "read-not-forwarded": staleRead(BACKUP),
    "promoted-before-ack": [[BACKUP, "view = { number: view.number + 1", 'effect(primary !== view.primary && acknowledged !== view.number, "view", view.number + 1)']],
    "transfer-drops-sessions": [[BACKUP, "[number, seq, state] = [m.number", 'effect(Object.keys(m.state.data).length > 0, "transfer", from)']],
    "old-transfer-installed": [[BACKUP, "[number, seq, state] = [m.number", 'effect(m.number === number && m.seq < seq, "transfer", from)']],
    "ack-before-sync": [[BACKUP, 'BUG === "ack-before-sync" ?', 'disk.whenDurable(effect(["result", "stored"].includes(message.type), message.type, to, message.seq))']],
    "compaction-not-durable": [
      ["log.mjs", "const batches =", 'effect(!Buffer.from(bytes).toString().startsWith(memo[arguments[0].name] ?? ""), "/log"); memo.names = (memo.names ?? new Map()).set(disk, arguments[0].name)'],
      ["log.mjs", "file = next;", "memo[memo.names.get(disk)] = text"],
    ],
  } },
  { half: "other", bugs: {
    "CTX-1": [["systems/crdt/types/dvv-set.ts", "delta.set(op.dot.actor,", "effect(state.get(op.dot.actor)?.live.length > 0 && op.dot.counter - 1 > op.context.get(op.dot.actor))"]],
    "CTX-3": [["systems/crdt/types/registers.ts", "return putOver(state.store, state.seen, actor, value);", "clockOf(state.store).forEach((who, count) => effect(count > deriveRemove(context, WHOLE).get(who)))"]],
    "LASHUP-14": [["systems/membership/gm/table.ts", 'return { kind: "older", known: trimmed.version };', "effect(true)"]],
    "HPV-1": [["systems/membership/overlay/core.ts", "this.#disconnect(this.#random.pick(this.views.active), nowUs);\n      return;", "effect(true)"]],
    "L4LB-14": [["systems/balancer/relay.ts", 'this.#parts.host.mark("proxy.back-pressure");', "effect(true)"]],
  } },
  { half: "applications", scenario: "tests/bench/systems/chain/chain.scenario.ts", bugs: {
    "tail-reads-early": [[CHAIN, "return isTail() && isCurrent", 'effect(isTail() && isCurrent && !stored.isComplete, "get", key)']],
    "no-resend": [[CHAIN, "if (entry.from <= stored", 'effect(entry.from > stored.log.length && entry.updates.length > 0, "copy", entry.updates[0]?.value)']],
    "no-lease-wait": [[CHAIN, "if (rest.length > 0 && hasLease", 'effect(rest.length > 0 && hasLease, "appends", "epoch", epoch + 1)']],
    "old-epoch-accepted": [[CHAIN, "if (entry.from <= stored", 'effect(entry.epoch < stored.config.epoch && entry.from <= stored.log.length && entry.from + entry.updates.length > stored.log.length, "copy", entry.updates.at(-1)?.value)']],
    "rejoin-keeps-log": [[CHAIN, "stored = { config: entry.config", 'effect(stored.log.length > 0, "appends", "joiner", entry.config.epoch)']],
  } },
  { half: "applications", scenario: "tests/bench/systems/saga/saga.scenario.ts", bugs: {
    "dual-write": [
      [SAGA, "await commit({ key: order.key", 'if (send.length > 0) memo[[send[0].type, order.key]] = effect(true, "received", id)'],
      [SAGA, "count += added", "for (const { type, order } of added) memo[[type, order.key]]?.()"],
    ],
    "marked-before-sent": [
      [SAGA, 'if (BUG === "marked-before', 'memo[message.id]?.(); memo[message.id] = effect(true, "sent", message.id)'],
      [SAGA, "count += added", "memo[received]?.()"],
    ],
    "inbox-checked-early": [[SAGA, 'if (BUG === "inbox-checked', 'effect(!wasSeen && inbox.has(id), "received", id)']],
    "refund-leaves-no-mark": [["payments.ts", "if (!row && BUG", 'effect(!row, "refunded", order.key)']],
    "ids-restart": [
      [SAGA, 'if (BUG !== "dual-write")', 'for (const { id } of messages) effect(memo[id], "outbox", id, order.key)'],
      [SAGA, "count += added", "for (const { id } of added) memo[id] = true"],
    ],
  } },
  { half: "applications", scenario: "tests/bench/systems/seats/seats.scenario.ts", settings: { runSize: 7 }, bugs: {
    "sweep-unconditional": [
      [SEATS, "store.serve(host", "memo[host.boot.incarnation] = true"],
      [SEATS, "if (due.length > 0)", "for (const key of due) memo[key] = rows[key].version"],
      [SEATS, "for (const [key, value] of", 'for (const key in entry.set) effect(memo[host.boot.incarnation] && Object.keys(entry.expect).length === 0 && row(key).value !== null && row(key).version !== memo[key], "set", key, null)'],
    ],
    "second-seat-unchecked": [
      [SEATS, "const seat = (k", "memo[key] = rows"],
      [SEATS, "for (const [key, value] of", 'const [id] = Object.keys(entry.expect); for (const key in entry.set) effect(memo[id]?.[key] && memo[id][key].version !== row(key).version, "set", id)'],
    ],
    "answer-stored-later": [
      [SEATS, "for (const [key, value] of", "memo[Object.keys(entry.expect)[0]] = true"],
      [SEATS, "const seat = (k", 'effect(memo[key], "get", key)'],
    ],
    "timeout-means-no": [[SEATS, 'if (BUG === "timeout-means', 'effect(true, "change", key, false)']],
    "wall-clock-expiry": [[SEATS, "if (due.length > 0)", 'for (const key of due) effect(nowUs - firstSeenUs.get(id(key)) < HOLD_US - 200_000, "commit", key, null)']],
  } },
  { half: "applications", scenario: "tests/bench/systems/shards/shards.scenario.mjs", bugs: {
    "freeze-not-durable": [
      [SHARDS, 'return BUG === "freeze-', "if (epoch > copies[shard].epoch) memo[[host.name, shard]] = epoch"],
      [SHARDS, "dataApi.serve(host, {", 'effect(copies.some(({ role, epoch }, shard) => role === "serving" && epoch < memo[[host.name, shard]]))'],
    ],
    "write-slips-past-freeze": [[SHARDS, "copy.rows[record.key] =", 'effect(copy.role !== "serving", "write", record.key, record.value)']],
    "sweep-ignores-epoch": [[SHARDS, 'Object.assign(copy, { role: "absent"', "effect(epoch !== copy.epoch)"]],
    "rollback-after-activation": [[SHARDS, "await journal.append({ shard, epoch: epoch + 1, owner: source,", "effect(true)"]],
  } },
  { half: "applications", scenario: "tests/bench/systems/blobs/blobs.scenario.mjs", bugs: {
    "rename-escapes-marking": [[BLOBS, "state.marks = null;", 'effect([...state.blobs.values()].some(({ id }) => id < horizon && !live.includes(id)), "sweep", horizon)']],
    "relocation-overwrites": [[BLOBS, "if (isOutdated && BUG", "effect(isOutdated)"]],
    "commit-after-expiry": [[BLOBS, "blobs.set(name, chunk);\n      return true;", 'effect(!isOpen, "commit", chunk.id)']],
    "snapshot-drops-counter": [
      [BLOBS, "return chunk;", "memo[chunk.id] = true"],
      [BLOBS, 'await journal.append({ type: "allocate"', 'effect(memo[chunk.id] === true, "allocate", chunk.id)'],
    ],
  } },
  { half: "applications", scenario: "tests/bench/systems/quorum/quorum.scenario.ts", bugs: {
    "no-write-back": [[QUORUM, "if (!isAgreed && BUG", 'effect(!isAgreed, "cells", newest.value)']],
    "retry-new-tag": [[QUORUM, "while (!(await store(key, cell))) if", 'effect(memo[value], "put", value, cell.seq); memo[value] = true']],
    "seal-in-memory": [
      [QUORUM, 'host.observe("replica"', "memo[host.name] = sealed"],
      [QUORUM, "serve(host, async (request)", "effect(sealed < memo[host.name])"],
    ],
  } },
];
