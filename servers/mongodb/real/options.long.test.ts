/** The options that Seedbed rewrites, against the installed MongoDB without Seedbed, and the orders from the seed. */
import { describe, expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { has } from "../../../tests/setup/programs.ts";
import { sweep } from "../../../tests/sweep.ts";
import { long } from "../bson.ts";
import { bsonOf, jsonOf } from "../json.ts";
import { ending, play, starting } from "./commands.fixture.ts";
import { Mongod } from "./mongod.ts";
import { installedMongodb } from "./program.ts";

const COMMANDS = [
  { insert: "c", documents: [{ n: 1 }] },
  { update: "c", updates: [{ q: {}, u: { $inc: { n: 1 } } }] },
  { findAndModify: "c", query: {}, update: { $inc: { n: 1 } } },
  { find: "c" },
  { distinct: "c", key: "n" },
  { aggregate: "c", pipeline: [], cursor: {} },
  { listIndexes: "c" },
];
const OPTIONS = {
  writeConcern: [
    ...[0, 1, 2, 51, -1, "majority", "east"].map((w) => ({ w })),
    ...[{ w: "majority", j: true, wtimeout: 5000 }, { j: "yes" }, { nonsense: 1 }, 1],
  ],
  readConcern: ["local", "available", "majority", "linearizable", "nonsense"].map((level) => ({ level })),
  maxTimeMS: [0, 60_000, -1, 0.5, "1", 3e9],
};

/** Draws commands with options. A third are the first of a transaction, which is then aborted. */
function drawSteps(random: Random) {
  return Array.from({ length: sweep(150, 1500) }, (_, i) => {
    const chosen = Object.entries(OPTIONS).filter(() => random.chance(400_000));
    const options = Object.fromEntries(chosen.map(([name, values]) => [name, random.pick(values)]));
    const command = { ...random.pick(COMMANDS), ...options };
    if (!random.chance(330_000)) return [[command, {}]];
    return [
      [command, { ...starting(1), txnNumber: long(i + 1) }],
      [{ abortTransaction: 1 }, { ...ending(1), txnNumber: long(i + 1) }],
    ];
  }).flat();
}

describe.runIf(has("mongodb"))("the installed MongoDB", () => {
  test("concerns and time limits get the errors that they get without Seedbed", async () => {
    const steps = [[COMMANDS[0], {}], ...drawSteps(new Random("1", "options"))];
    const outcomeOf = (command, { code, writeConcernError }) =>
      `${JSON.stringify(command)}: ${code} ${writeConcernError?.code}`;
    const mongod = new Mongod(installedMongodb());
    mongod.start();
    const expected = steps.map(([command, more]) => {
      const reply = mongod.send(new Map([...bsonOf(command), ["$db", "app"], ...Object.entries(more)]));
      return outcomeOf(command, jsonOf(reply));
    });
    const { result } = await play(async ({ json }) => {
      const found = [];
      for (const [command, more] of steps) found.push(outcomeOf(command, await json(command, more)));
      return found;
    });
    expect(result).toEqual(expected);
    for (const codes of ["undefined 100", "72 undefined"]) expect(expected.join()).toContain(codes);
  });

  test("a write with a concern still waits for a transaction, and a weak concern is listed as untested", async () => {
    const { result, leftOut } = await play(async ({ text, sleep }) => {
      await text(COMMANDS[0]);
      await text(COMMANDS[1], starting(1));
      const waiting = text({ ...COMMANDS[1], writeConcern: { w: 1 }, maxTimeMS: 5_000 });
      await sleep(1_000);
      await text({ commitTransaction: 1, writeConcern: { w: "majority" } }, ending(1));
      await waiting;
      return text({ distinct: "c", key: "n" });
    });
    expect([result, leftOut]).toEqual([expect.stringContaining("3"), [expect.stringContaining("write concern")]]);
  });

  test("undefined orders come from the seed", async () => {
    const numbers = [1, 2, 3, 4, 5, 6, 7, 8];
    const script = async ({ json }) => {
      await json({ insert: "c", documents: numbers.map((n) => ({ n })) });
      const rowsOf = async (...pipeline) => (await json({ aggregate: "c", pipeline, cursor: {} })).cursor.firstBatch;
      const idsOf = async (...pipeline) => (await rowsOf(...pipeline)).map((row) => Object.values(row).join());
      const byNumber = { $group: { _id: "$n" } };
      const setOf = async (all) => (await rowsOf({ $limit: 1 }, { $project: { all } }))[0].all;
      const orders = [
        await idsOf(byNumber),
        (await rowsOf({ $group: { _id: null, all: { $addToSet: "$n" } } }))[0].all,
        await setOf({ $setUnion: [numbers, [1]] }),
        await setOf({ $setDifference: [numbers, []] }),
        (await json({ distinct: "c", key: "n" })).values,
      ];
      const sorted = await idsOf(byNumber, { $sort: { _id: 1 } });
      return {
        orders: orders.map((it) => it.join("")),
        sorted: sorted.join(""),
        missing: await setOf({ $setUnion: "$x" }),
      };
    };
    const [one, two] = [await play(script, { seed: "1" }), await play(script, { seed: "2" })];
    expect([one.result.sorted, one.result.missing, one.leftOut]).toEqual(["12345678", null, []]);
    for (const [i, order] of one.result.orders.entries()) {
      expect([...order].sort().join("")).toBe("12345678");
      expect(order).not.toBe(two.result.orders[i]);
    }
  });
});
