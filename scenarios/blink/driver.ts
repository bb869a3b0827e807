/** Performs the actions of a scenario on a B-link tree. */
import type { CloseRecord, ExtraRecord } from "../../checkers/blink/record.ts";
import type { Host } from "../../sim/host.ts";
import { PATHS } from "../../systems/blink/context.ts";
import { openBlink } from "../../systems/blink/database.ts";
import type { BlinkOptions } from "../../systems/blink/options.ts";
import { SubscriberOverflow } from "../../systems/blink/subscribers.ts";
import type { Blink, Tree } from "../../systems/blink/types.ts";
import { arrayOfBytes, bytesOfArray } from "../../systems/kit/byte-string.ts";
import type { Calls } from "../storage/calls.ts";
import { type ChangeSpec, changeOf, type Draw } from "../storage/draw.ts";
import type { Action, Driver } from "../storage/engine.ts";

export const SPACES: readonly string[] = ["default", "other"];

type Swap = {
  readonly do: "swap";
  readonly change: ChangeSpec;
  readonly expectsAbsence: boolean;
  readonly isSynced: boolean;
};
type Subscribe = {
  readonly do: "subscribe";
  readonly space: string;
  readonly prefix: string;
  readonly queueBytes: number;
  readonly pausesUs: readonly number[];
};
type OwnAction = Swap | Subscribe | { readonly do: "id" | "compact" } | { readonly do: "tree"; readonly name: string };

/** How long a subscriber waits for the next event before the driver closes it. */
const EVENT_TIMEOUT_US = 10_000;

export function drawAction(draw: Draw): OwnAction {
  const { random } = draw;
  const roll = random.below(100);
  if (roll < 1) return { do: "compact" };
  if (roll < 7) return { do: "tree", name: `tree-${random.below(12)}` };
  if (roll < 20) return { do: "id" };
  if (roll >= 35)
    return {
      do: "swap",
      change: draw.change(),
      expectsAbsence: random.chance(200_000),
      isSynced: random.chance(100_000),
    };
  const pausesUs = Array.from({ length: random.between(1, 12) }, () => Math.floor(draw.pauseUs() / 4));
  const prefix = draw.key().slice(0, random.below(3));
  return { do: "subscribe", space: draw.space(), prefix, queueBytes: random.pick([400, 100_000]), pausesUs };
}

/** Returns the array as a byte string, then overwrites the array to expose an engine that still uses it. */
function take(value: Uint8Array | null | undefined): string | null {
  if (value === null || value === undefined) return null;
  const taken = bytesOfArray(value);
  value.fill(0x3f);
  return taken;
}

/**
 * Calls `call`, then overwrites the arrays that it made with `arrayOf`, without waiting for its promise. This exposes
 * an engine that fails to copy its arguments.
 */
function withTemporaryArrays<T>(call: (arrayOf: (bytes: string) => Uint8Array) => T): T {
  const arrays: Uint8Array[] = [];
  const result = call((bytes) => arrays[arrays.push(arrayOfBytes(bytes)) - 1]!);
  for (const array of arrays) array.fill(0x3f);
  return result;
}

async function swap(
  tree: Tree,
  { change: spec, expectsAbsence, isSynced }: Swap,
  driver: Driver,
  calls: Calls,
): Promise<void> {
  const change = changeOf(spec);
  const { space, key } = change;
  const expected = expectsAbsence ? null : await driver.get(space, key);
  const read = calls.begin();
  const id = calls.submit([change]);
  const result = await withTemporaryArrays((arrayOf) => {
    const value = change.type === "put" ? arrayOf(change.value) : null;
    return tree.compareAndSwap(arrayOf(key), expected === null ? null : arrayOf(expected), value, { sync: isSynced });
  });
  calls.host.sometimes(!result.isSwapped && !expectsAbsence, "a compare-and-swap loses a race");
  if (result.isSwapped) return calls.publish({ type: "written", id, isSynced, previous: expected });
  const value = take(result.current);
  calls.host.always(value !== expected, "a compare-and-swap fails only on another value");
  calls.publish({ type: "got", id: read, space, key, value });
}

async function subscribe(tree: Tree, { space, prefix, queueBytes, pausesUs }: Subscribe, calls: Calls): Promise<void> {
  const { host } = calls;
  const publish = (record: ExtraRecord): void => host.observe("blink-call", () => record);
  const subscriber = withTemporaryArrays((arrayOf) => tree.subscribe(arrayOf(prefix), { queueBytes }));
  const id = calls.begin();
  publish({ type: "subscribed", id, space, prefix, queueBytes });
  for (const pauseUs of pausesUs) {
    if (pauseUs > 0) await host.timers.sleep(pauseUs);
    const timer = host.timers.after(EVENT_TIMEOUT_US, () => subscriber.close());
    try {
      const { done, value: event } = await subscriber.next();
      if (done === true) return publish({ type: "drained", id });
      publish({ type: "event", id, key: take(event.key)!, value: take(event.value) });
    } catch (error) {
      if (!(error instanceof SubscriberOverflow)) throw error;
      host.reachable("a subscriber overflows");
      return publish({ type: "overflowed", id });
    } finally {
      timer.cancel();
    }
  }
  subscriber.close();
}

/** Opens the same tree twice concurrently, and checks that the database lists it only once. */
async function createTree(database: Blink, name: string, host: Host): Promise<void> {
  await Promise.all([database.openTree(name), database.openTree(name)]);
  const names = await database.treeNames();
  host.always(names.filter((each) => each === name).length === 1, "a tree that was opened is listed once");
}

export async function openDriver(host: Host, directory: string, options: BlinkOptions): Promise<Driver> {
  for (const path of PATHS) host.sometimes(false, `blink.${path}`);
  const database = await openBlink(host, directory, options);
  if (host.random.chance(300_000)) await database.verify();
  const trees = new Map<string, Tree>();
  for (const space of SPACES) trees.set(space, await database.openTree(space));
  const driver: Driver = {
    get: async (space, key) => take(await withTemporaryArrays((arrayOf) => trees.get(space)!.get(arrayOf(key)))),
    iterator: (space, range) => trees.get(space)!.iterator(range),
    write: (changes, isSynced) =>
      withTemporaryArrays((arrayOf) => {
        const batch = changes.map((change) => ({
          tree: trees.get(change.space)!,
          key: arrayOf(change.key),
          value: change.type === "put" ? arrayOf(change.value) : null,
        }));
        if (batch.length > 1) return database.write(batch, { sync: isSynced });
        const { tree, key, value } = batch[0]!;
        return value === null ? tree.remove(key, { sync: isSynced }) : tree.insert(key, value, { sync: isSynced });
      }),
    flush: () => database.flush(),
    close: async () => {
      await database.close();
      host.observe("blink-close", (): CloseRecord => ({ sizeOnDisk: database.sizeOnDisk(), ...database.statistics() }));
    },
    perform: async (given: Action, calls) => {
      const action = given as OwnAction;
      if (action.do === "swap") return await swap(trees.get(action.change.space)!, action, driver, calls);
      if (action.do === "subscribe") return await subscribe(trees.get(action.space)!, action, calls);
      if (action.do === "tree") return await createTree(database, action.name, host);
      if (action.do === "compact") return await database.compact();
      const value = await database.generateId();
      host.observe("blink-call", (): ExtraRecord => ({ type: "id", value }));
    },
  };
  return driver;
}
