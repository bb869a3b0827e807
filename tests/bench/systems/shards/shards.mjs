/**
 * A sharded key-value store whose controller moves shards between stores. A move freezes the source, stages its rows
 * on the target, records the new owner and activates it. Each store later sweeps the copies that it no longer needs.
 * The environment variable BUG selects a bug:
 *
 * freeze-not-durable         A store freezes a shard only in memory, so a restart can make it serve the shard again.
 * write-slips-past-freeze    A store checks its role when a write arrives, but not when the journal applies it.
 * sweep-ignores-epoch        The sweeper deletes a shard that has come back since the controller was asked.
 * rollback-after-activation  The controller returns a shard to its source when the activation gets no answer.
 */
import { openJournal, RpcError, rpc } from "seedbed";

const BUG = process.env.BUG;
const STORES = ["s1", "s2", "s3"];
const SHARDS = [0, 1, 2, 3];
const [MOVE_US, RETRY_US, SWEEP_US, GRACE_US] = [500_000, 50_000, 400_000, 300_000];
const ATTEMPTS_MAX = 5;

const controllerApi = rpc(7000, ["route"], { timeoutUs: 400_000 });
const moveApi = rpc(7001, ["freeze", "stage", "activate"], { timeoutUs: 400_000 });
const dataApi = rpc(7002, ["read", "write"]);

const firstOwnerOf = (shard) => STORES[shard % STORES.length];
const shardOf = (key) => [...key].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % SHARDS.length;

/** Resolves to the result of a remote call, or to null if the call failed. */
async function orNull(call) {
  try {
    return await call;
  } catch (error) {
    if (error instanceof RpcError) return null;
    throw error;
  }
}

/** A route goes from "settled" through "copying" and "activating" back to "settled". Each decision has a new epoch. */
export async function controller(host) {
  const routes = SHARDS.map((shard) => ({ shard, epoch: 1, owner: firstOwnerOf(shard), phase: "settled" }));
  const journal = await openJournal(host, {
    apply: (route) => void (routes[route.shard] = route),
    snapshot: () => routes,
  });
  const stores = Object.fromEntries(STORES.map((name) => [name, moveApi.client(host, name)]));
  controllerApi.serve(host, { route: (shard) => routes[shard] });

  async function begin({ shard, epoch, owner }) {
    await host.timers.sleep(host.random.between(MOVE_US / 2, MOVE_US * 4));
    const target = host.random.pick(STORES.filter((name) => name !== owner));
    await journal.append({ shard, epoch: epoch + 1, owner, target, phase: "copying" });
  }

  /** If the copy fails, the source stays the owner and is activated again. */
  async function copy({ shard, epoch, owner, target }) {
    const rows = await orNull(stores[owner].freeze(shard, epoch));
    const isStaged = rows !== null && (await orNull(stores[target].stage(shard, epoch, rows)));
    const nextOwner = isStaged ? target : owner;
    await journal.append({ shard, epoch: epoch + 1, owner: nextOwner, source: owner, phase: "activating" });
  }

  /** A store that does not answer may be active already, so the controller can only ask again. */
  async function activate({ shard, epoch, owner, source }) {
    if (await orNull(stores[owner].activate(shard, epoch))) {
      await journal.append({ shard, epoch, owner, phase: "settled" });
    } else if (BUG === "rollback-after-activation" && owner !== source) {
      await journal.append({ shard, epoch: epoch + 1, owner: source, source, phase: "activating" });
    } else {
      await host.timers.sleep(RETRY_US);
    }
  }

  const steps = { settled: begin, copying: copy, activating: activate };
  for (const shard of SHARDS) {
    host.spawn(`move shard ${shard}`, async () => {
      for (;;) await steps[routes[shard].phase](routes[shard]);
    });
  }
}

/** Applies a record to a store's copy of a shard, whose role is "serving", "frozen", "staged" or "absent". */
function applyTo(copy, record) {
  const { type, epoch } = record;
  switch (type) {
    case "restore":
      return void Object.assign(copy, record.copy);
    case "write":
      if (copy.role !== "serving" && BUG !== "write-slips-past-freeze") return false;
      copy.rows[record.key] = record.value;
      return true;
    case "freeze":
      if (epoch > copy.epoch) Object.assign(copy, { epoch, role: "frozen" });
      return epoch === copy.epoch ? { ...copy.rows } : null;
    case "stage":
      if (epoch > copy.epoch) Object.assign(copy, { epoch, role: "staged", rows: record.rows });
      return epoch === copy.epoch;
    case "activate":
      if (epoch > copy.epoch) Object.assign(copy, { epoch, role: "serving" });
      return true;
    case "drop":
      if (epoch !== copy.epoch && BUG !== "sweep-ignores-epoch") return false;
      Object.assign(copy, { role: "absent", rows: {} });
      return true;
    default:
      throw new Error(`unknown record ${type}`);
  }
}

export async function store(host) {
  const firstRoleIn = (shard) => (firstOwnerOf(shard) === host.name ? "serving" : "absent");
  const copies = SHARDS.map((shard) => ({ epoch: 1, role: firstRoleIn(shard), rows: {} }));
  const journal = await openJournal(host, {
    apply: (record) => applyTo(copies[record.shard], record),
    snapshot: () => copies.map((copy, shard) => ({ type: "restore", shard, copy })),
  });

  dataApi.serve(host, {
    read(key) {
      const { role, rows } = copies[shardOf(key)];
      return role === "serving" ? { value: rows[key] ?? null } : "moved";
    },
    async write(key, value) {
      const shard = shardOf(key);
      if (copies[shard].role !== "serving") return "moved";
      return (await journal.append({ type: "write", shard, key, value })) ? { value } : "moved";
    },
  });
  moveApi.serve(host, {
    freeze(shard, epoch) {
      const record = { type: "freeze", shard, epoch };
      return BUG === "freeze-not-durable" ? applyTo(copies[shard], record) : journal.append(record);
    },
    stage: (shard, epoch, rows) => journal.append({ type: "stage", shard, epoch, rows }),
    activate: (shard, epoch) => journal.append({ type: "activate", shard, epoch }),
  });

  /** An idle copy is deleted a grace period after the controller has confirmed that another store serves the shard. */
  const routing = controllerApi.client(host, "controller");
  async function sweep(shard) {
    const { epoch, role } = copies[shard];
    if (role !== "frozen" && role !== "staged") return;
    const route = await orNull(routing.route(shard));
    if (route?.phase !== "settled" || route.owner === host.name) return;
    await host.timers.sleep(GRACE_US);
    await journal.append({ type: "drop", shard, epoch });
  }
  host.spawn("sweep", async () => {
    for (;;) {
      await host.timers.sleep(SWEEP_US);
      await Promise.all(SHARDS.map(sweep));
    }
  });
}

/** A client remembers the owner of each shard until that store turns it away or fails to answer. */
export function client(host) {
  const routing = controllerApi.client(host, "controller");
  const stores = Object.fromEntries(STORES.map((name) => [name, dataApi.client(host, name)]));
  const owners = SHARDS.map(firstOwnerOf);

  async function callOwner(key, call) {
    const shard = shardOf(key);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const owner = owners[shard] ?? (await orNull(routing.route(shard)))?.owner;
      if (owner === undefined) break;
      owners[shard] = owner;
      try {
        const reply = await call(stores[owner]);
        if (reply !== "moved") return reply.value;
      } catch (error) {
        owners[shard] = undefined;
        if (error.code === "unreachable") break;
        throw error;
      }
      owners[shard] = undefined;
      await host.timers.sleep(attempt * RETRY_US);
    }
    return "refused";
  }

  return {
    read: (key) => callOwner(key, (owner) => owner.read(key)),
    write: (key, value) => callOwner(key, (owner) => owner.write(key, value)),
  };
}
