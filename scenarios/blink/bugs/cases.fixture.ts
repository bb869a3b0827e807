/** The witness of each bug of the B-link tree. */
import type { Blink } from "../../../systems/blink/types.ts";
import { type Case, expectStep, load } from "../../witness.fixture.ts";
import { type Files, fill, keyOf, type Modules, play, segmentsOf, type Stage, textOf, upTo } from "../stage.fixture.ts";

/** Returns what went wrong, or null. */
type Script = (stage: Stage) => Promise<string | null>;

const SMALL_SEGMENTS = { segmentBytes: 512 };

/** A CORRUPTION error counts as the violation too, since no script damages the disk. */
function witness(property: string, script: Script): Case {
  return {
    breaks: [property],
    witness: async (root) => {
      const modules = {
        ...(await load<object>(root, "runtime/engine/engine.ts")),
        ...(await load<object>(root, "sim/control.ts")),
        ...(await load<object>(root, "systems/blink/database.ts")),
      } as Modules;
      const told = await play(modules, script).catch((error) => {
        if (error.code !== "CORRUPTION") throw error;
        return error.message;
      });
      return told === null ? { violated: [], told: "It held." } : { violated: [property], told };
    },
  };
}

async function missing(database: Blink, indexes: readonly number[], value: string = "value"): Promise<string | null> {
  await database.verify();
  for (const i of indexes)
    if (textOf(await database.get(keyOf(i))) !== value) return `${keyOf(i)} does not hold "${value}".`;
  return null;
}

/** Tries `race` with each yield point of its operation in turn, on a tree with these keys. */
function atEveryPoint(
  indexes: readonly number[],
  race: (database: Blink, interrupt: Interrupt) => Promise<string | null>,
): Script {
  return async (stage) => {
    for (let point = 0, isReached = true; isReached; point++) {
      // Without a cache, every page access is a yield point.
      const database = await stage.open({ cacheBytes: 256 });
      await fill(database, indexes);
      const told = await race(database, async (work, between) => {
        isReached = await stage.interrupt(point, work, between);
      });
      if (told !== null) return told;
      expectStep(isReached || point > 0, "a yield");
    }
    return null;
  };
}

type Interrupt = (work: () => Promise<unknown>, between: () => Promise<void>) => Promise<void>;

/** Cuts the log at every tenth byte that `work` has appended, as a power loss before the sync can. */
function atEveryCut(
  work: (database: Blink) => Promise<void>,
  check: (database: Blink) => Promise<string | null>,
): Script {
  return async (stage) => {
    const database = await stage.open();
    await fill(database, upTo(8));
    await database.flush();
    const before = stage.durable();
    await work(database);
    await database.flush();
    const [name] = segmentsOf(before) as [string];
    const log = stage.durable().get(name)!;
    for (let length = before.get(name)!.length; length < log.length; length += 10) {
      const told = await check(await stage.open({}, new Map(before).set(name, log.slice(0, length))));
      if (told !== null) return told;
    }
    return null;
  };
}

/** Writes over several segments, and loses power after `settle`. */
function afterPowerLoss(
  count: number,
  settle: (database: Blink) => Promise<void>,
  keep = (stage: Stage): Files | Promise<Files> => stage.durable(),
): Script {
  return async (stage) => {
    const database = await stage.open(SMALL_SEGMENTS);
    await fill(database, upTo(count));
    await settle(database);
    return await missing(await stage.open({}, await keep(stage)), upTo(count));
  };
}

const flush = (database: Blink): Promise<void> => database.flush();
const compact = (database: Blink): Promise<void> => database.compact();

/** The deletions of segments reach the disk, and nothing else that is unsynced. */
async function withDeletions(stage: Stage): Promise<Files> {
  const durable = stage.durable();
  const written = await stage.written();
  expectStep(!written.has("000000000001.log"), "the deletion of a segment");
  return new Map([...durable].filter(([name]) => written.has(name)));
}

const staleWrite = atEveryPoint([0], async (database, interrupt) => {
  await interrupt(
    () => fill(database, [50]),
    () => fill(database, upTo(20)),
  );
  return await missing(database, [50]);
});

const cutSplit = atEveryCut(
  (database) => fill(database, upTo(14).slice(8)),
  (database) => missing(database, upTo(8)),
);

const repeatedId: Script = async (stage) => {
  const first = await (await stage.open()).generateId();
  const second = await (await stage.open({}, stage.durable())).generateId();
  return second > first ? null : `The id ${second} came after ${first}.`;
};

/** The end of one segment is lost, and the next one survives. */
const segmentBehindGap: Script = async (stage) => {
  const first = await stage.open(SMALL_SEGMENTS);
  const before = stage.durable();
  for (const i of upTo(3)) await fill(first, [i], "x".repeat(300));
  await first.flush();
  const after = await stage.written();
  const last = segmentsOf(after).at(-1)!;
  expectStep(!before.has(last), "a new segment");
  const second = await stage.open({}, before.set(last, after.get(last)!));
  await fill(second, upTo(40));
  await second.flush();
  return await missing(await stage.open({}, stage.durable()), upTo(40));
};

const cutBatch = atEveryCut(
  (database) => database.write([0, 7].map((i) => ({ key: keyOf(i), value: "new" }))),
  async (database) => {
    const values = [textOf(await database.get(keyOf(0))), textOf(await database.get(keyOf(7)))];
    return values[0] === values[1] ? null : `The batch left ${values.join(" and ")}.`;
  },
);

const failedSync: Script = async (stage) => {
  const first = await stage.open();
  await fill(first, upTo(60));
  const heal = stage.fault({ kind: "disk-failed-sync", perMillion: 1_000_000, times: 1 });
  expectStep(
    await first.flush().then(
      () => false,
      () => true,
    ),
    "the failure of a sync",
  );
  heal();
  await stage.reopen();
  return await missing(await stage.open({}, stage.durable()), upTo(60));
};

/** While a reader is on its way to a leaf, that leaf is merged away, and its id is used for higher keys. */
const reusedPage = atEveryPoint(upTo(30), async (database, interrupt) => {
  let found: Uint8Array | undefined;
  const others = upTo(30).filter((i) => i !== 15);
  const reshape = async (): Promise<void> => {
    await fill(database, others, null);
    await database.compact();
    await fill(database, upTo(90).slice(30));
  };
  await interrupt(async () => {
    for await (const [, value] of database.iterator({ gte: keyOf(15), lte: keyOf(15) })) found = value;
  }, reshape);
  return textOf(found) === "value" ? null : "A reader missed a key that was always present.";
});

const writeDuringMerge = atEveryPoint(upTo(8), async (database, interrupt) => {
  await fill(database, upTo(7), null);
  await database.compact().then(() => fill(database, upTo(8)));
  await fill(database, upTo(6).slice(1), null);
  await interrupt(
    () => database.compact(),
    () => fill(database, [7], "new"),
  );
  return await missing(database, [7], "new");
});

const splitOnce: Script = async (stage) => {
  const database = await stage.open();
  await fill(database, upTo(20));
  return await missing(database, upTo(20));
};

const REACHABLE = "keys-stay-reachable";
const SURVIVES = "synced-writes-survive";

export const CASES: { readonly [id: string]: Case } = {
  "PUB-34": witness(REACHABLE, staleWrite),
  "PUB-35": witness(REACHABLE, cutSplit),
  "PUB-36": witness(REACHABLE, cutSplit),
  "BLINK-1": witness(SURVIVES, afterPowerLoss(8, flush)),
  "BLINK-2": witness(SURVIVES, afterPowerLoss(30, compact, withDeletions)),
  "BLINK-3": witness(SURVIVES, afterPowerLoss(30, compact)),
  "BLINK-4": witness(SURVIVES, afterPowerLoss(8, flush)),
  "BLINK-5": witness(SURVIVES, afterPowerLoss(30, compact, withDeletions)),
  "BLINK-6": witness("ids-never-repeat", repeatedId),
  "BLINK-7": witness(SURVIVES, segmentBehindGap),
  "BLINK-8": witness("recovers-a-prefix", cutBatch),
  "BLINK-9": witness(SURVIVES, failedSync),
  "BLINK-10": witness("reads-are-current", reusedPage),
  "BLINK-11": witness("steps-keep-contents", writeDuringMerge),
  "BLINK-12": witness(REACHABLE, splitOnce),
};
