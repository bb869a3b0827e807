/**
 * A blob store. A catalog maps names to immutable chunks, each of which is kept on two depots. A client allocates a
 * chunk, stores it and commits it under a name. In the background, the catalog expires abandoned uploads, collects
 * garbage by mark and sweep, and relocates blobs from the fullest depot. The environment variable BUG selects a bug:
 *
 * rename-escapes-marking  A rename does not mark its chunk, so a collection that is under way can miss it.
 * relocation-overwrites   A relocation is committed although the name has changed since the blob was read.
 * commit-after-expiry     The catalog commits an upload that has expired, and whose chunk may have been swept.
 * snapshot-drops-counter  The catalog's snapshot lacks the counter of chunk ids, so a restart can reuse an id.
 */
import { openJournal, RpcError, rpc } from "seedbed";

const BUG = process.env.BUG;
const DEPOTS = ["d1", "d2", "d3"];
const [UPLOAD_US, COLLECT_US, MARK_US, RELOCATE_US] = [400_000, 300_000, 10_000, 700_000];
const [ATTEMPTS_MAX, JOURNAL_BYTES_MAX] = [3, 4096];

const catalogApi = rpc(7000, ["allocate", "commit", "lookup", "rename", "remove"]);
const depotApi = rpc(7001, ["store", "fetch", "sweep"], { timeoutUs: 500_000 });

const depotsFor = (host) => Object.fromEntries(DEPOTS.map((name) => [name, depotApi.client(host, name)]));

/** Resolves to the result of a remote call, or to undefined if the call failed. */
async function attempt(call) {
  try {
    return await call;
  } catch (error) {
    if (error instanceof RpcError) return undefined;
    throw error;
  }
}

/** Resolves to whether all holders of the chunk have made it durable. */
async function storeChunk(depots, { id, holders }, content) {
  const replies = await Promise.all(holders.map((name) => attempt(depots[name].store(id, content))));
  return replies.every(Boolean);
}

/** Resolves to the chunk's content, to null if no holder has it, or to undefined if some holder did not answer. */
async function fetchChunk(depots, { id, holders }) {
  let haveAllAnswered = true;
  for (const name of holders) {
    const content = await attempt(depots[name].fetch(id));
    if (typeof content === "string") return content;
    if (content === undefined) haveAllAnswered = false;
  }
  return haveAllAnswered ? null : undefined;
}

export async function depot(host) {
  const chunks = new Map();
  const journal = await openJournal(host, {
    apply({ type, id, content, ids }) {
      if (type === "delete") for (const dead of ids) chunks.delete(dead);
      else if (!chunks.has(id)) chunks.set(id, content);
      return true;
    },
    snapshot: () => [...chunks].map(([id, content]) => ({ type: "store", id, content })),
  });
  depotApi.serve(host, {
    store: (id, content) => journal.append({ type: "store", id, content }),
    fetch: (id) => chunks.get(id) ?? null,
    /** Chunks from the horizon on were allocated after the marking began, so the list says nothing about them. */
    async sweep(horizon, live) {
      const ids = [...chunks.keys()].filter((id) => id < horizon && !live.includes(id));
      if (ids.length > 0) await journal.append({ type: "delete", ids });
    },
  });
}

/** Applies a record to the catalog's state. The commit of a relocation has the id of the chunk that it `replaces`. */
function applyTo(state, { type, name, to, chunk, id, replaces }, nowUs) {
  const { blobs, uploads } = state;
  if (chunk) state.nextId = Math.max(state.nextId, chunk.id + 1);
  switch (type) {
    case "counter":
      return void (state.nextId = id);
    case "blob":
      return void blobs.set(name, chunk);
    case "allocate":
      return void uploads.set(chunk.id, { chunk, openedUs: nowUs });
    case "expire":
      return uploads.delete(id);
    case "commit": {
      const isOpen = uploads.delete(chunk.id);
      const isOutdated = replaces !== undefined && blobs.get(name)?.id !== replaces;
      if (!isOpen && BUG !== "commit-after-expiry") return false;
      if (isOutdated && BUG !== "relocation-overwrites") return false;
      blobs.set(name, chunk);
      return true;
    }
    case "rename": {
      const moved = blobs.get(name);
      if (moved === undefined) return false;
      blobs.delete(name);
      blobs.set(to, moved);
      if (BUG !== "rename-escapes-marking") state.marks?.add(moved.id);
      return true;
    }
    case "remove":
      return blobs.delete(name);
    default:
      throw new Error(`unknown record ${type}`);
  }
}

function* snapshotOf({ nextId, blobs, uploads }) {
  if (BUG !== "snapshot-drops-counter") yield { type: "counter", id: nextId };
  for (const [name, chunk] of blobs) yield { type: "blob", name, chunk };
  for (const { chunk } of uploads.values()) yield { type: "allocate", chunk };
}

export async function catalog(host) {
  const now = () => host.clock.monotonicUs();
  const state = { nextId: 1, blobs: new Map(), uploads: new Map(), marks: null };
  const journal = await openJournal(host, {
    apply: (record) => applyTo(state, record, now()),
    snapshot: () => snapshotOf(state),
    bytesMax: JOURNAL_BYTES_MAX,
  });
  const depots = depotsFor(host);
  let unusedId = state.nextId;

  async function allocate(avoided = host.random.pick(DEPOTS)) {
    const chunk = { id: unusedId++, holders: DEPOTS.filter((name) => name !== avoided) };
    await journal.append({ type: "allocate", chunk });
    return chunk;
  }
  catalogApi.serve(host, {
    allocate,
    commit: (name, chunk) => journal.append({ type: "commit", name, chunk }),
    lookup: (name) => state.blobs.get(name) ?? null,
    rename: (name, to) => journal.append({ type: "rename", name, to }),
    remove: (name) => journal.append({ type: "remove", name }),
  });

  /** The marking pauses after each name, so that it does not hold up the clients. */
  async function collect() {
    const abandoned = [...state.uploads.values()].filter(({ openedUs }) => now() - openedUs > UPLOAD_US);
    await Promise.all(abandoned.map(({ chunk }) => journal.append({ type: "expire", id: chunk.id })));
    const horizon = state.nextId;
    state.marks = new Set(state.uploads.keys());
    for (const name of [...state.blobs.keys()]) {
      if (state.blobs.has(name)) state.marks.add(state.blobs.get(name).id);
      await host.timers.sleep(MARK_US);
    }
    const live = [...state.marks];
    state.marks = null;
    await Promise.all(DEPOTS.map((name) => attempt(depots[name].sweep(horizon, live))));
  }

  /** A relocated blob gets a new chunk, and its old one becomes garbage. */
  async function relocate() {
    const loads = DEPOTS.map((holder) => [...state.blobs].filter(([, { holders }]) => holders.includes(holder)));
    const fullest = loads.reduce((best, load, index) => (load.length > loads[best].length ? index : best), 0);
    if (loads.every((load) => load.length + 1 >= loads[fullest].length)) return;
    const [name, old] = host.random.pick(loads[fullest]);
    const content = await fetchChunk(depots, old);
    if (typeof content !== "string") return;
    const chunk = await allocate(DEPOTS[fullest]);
    if (!(await storeChunk(depots, chunk, content))) return;
    await journal.append({ type: "commit", name, chunk, replaces: old.id });
  }

  repeat(host, COLLECT_US, collect);
  repeat(host, RELOCATE_US, relocate);
}

function repeat(host, pauseUs, task) {
  host.spawn(task.name, async () => {
    for (;;) {
      await host.timers.sleep(pauseUs);
      await task();
    }
  });
}

export function client(host) {
  const names = catalogApi.client(host, "catalog");
  const depots = depotsFor(host);
  return {
    async put(name, content) {
      const chunk = await attempt(names.allocate());
      if (chunk === undefined || !(await storeChunk(depots, chunk, content))) return "refused";
      return (await names.commit(name, chunk)) || "refused";
    },
    /** A chunk may be swept after its lookup, so it counts as missing only if the name still refers to it. */
    async get(name) {
      let missingId;
      for (let count = 0; count < ATTEMPTS_MAX; count++) {
        const chunk = await names.lookup(name);
        if (chunk === null || chunk.id === missingId) return null;
        const content = await fetchChunk(depots, chunk);
        if (content === undefined) break;
        if (content !== null) return content;
        missingId = chunk.id;
      }
      return "refused";
    },
    rename: (name, to) => names.rename(name, to),
    remove: (name) => names.remove(name),
  };
}
