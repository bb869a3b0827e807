/** The installed MongoDB behind the simulated network. SEEDBED_MONGODB_BIN chooses the version. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { at } from "../bson.ts";
import { bsonOf } from "../json.ts";
import { FAIL_NEXT, message, parse } from "../wire.ts";
import { ending, play, replayed, session, starting, within } from "./commands.fixture.ts";
import { has } from "../../../tests/setup/programs.ts";

const insert = (...documents) => ({ insert: "c", documents });
const update = (q, u, more = {}) => ({ update: "c", updates: [{ q, u, ...more }] });
const aggregate = (...pipeline) => ({ aggregate: "c", pipeline, cursor: {} });
const index = (key, more = {}) => ({ createIndexes: "c", indexes: [{ key, name: Object.keys(key).join(), ...more }] });
const FIND = { find: "c" };
const INCREMENT = update({ _id: 1 }, { $inc: { n: 1 } });
const COMMIT = { commitTransaction: 1 };
const MANY = Array.from({ length: 60 }, (_, i) => ({
  _id: i,
  k: `k${i % 20}`,
  t: `red blue w${i}`,
  up: [i + 1, i + 2],
}));

test("a mongod that does not start makes the run unknown, with its output", async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-"));
  fs.chmodSync(folder, 0o755);
  const script = '#!/bin/sh\n[ "$1" = --version ] && echo "db version v8.0.0" || echo "no such library"';
  fs.writeFileSync(path.join(folder, "mongod"), script, { mode: 0o755 });
  vi.stubEnv("SEEDBED_MONGODB_BIN", folder);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    fs.rmSync(folder, { recursive: true });
  });
  expect((await play(({ sleep }) => sleep(1))).refusal).toMatch(/^MongoDB did not start: .*(?:no such library|denied)/);
});

describe.runIf(has("mongodb"))("the installed MongoDB", () => {
  test("ids and times come from the simulation, and text that looks like them stays", async () => {
    const { rows, nowMs } = await replayed(async ({ json, text, sleep, host }) => {
      await sleep(5_000);
      await text(insert({ k: 0, s: "$$NOW" }));
      await text(update({ k: 1 }, { $currentDate: { at: true } }, { upsert: true }));
      await text(update({ k: 2 }, [{ $set: { at: "$$NOW" } }], { upsert: true }));
      for (const s of ["$a", "$b"]) await text(update({ k: 3 }, { k: 3, s }, { upsert: true }));
      await text({ findAndModify: "c", query: { k: 4 }, update: { $inc: { n: 1 } }, upsert: true });
      for (const q of [{ _id: 5 }, { _id: { $in: [6] } }, { $and: [{ _id: { $eq: 7 } }] }, { _id: { $gt: 8 } }])
        await text(update(q, { $set: { k: 5 } }, { upsert: true }));
      expect(await text({ count: "c", query: { s: "$$NOW" } })).toBe("1");
      expect(await text({ count: "c", query: { $expr: { $gt: ["$at", { $subtract: ["$$NOW", 1000] }] } } })).toBe("2");
      return { rows: (await json(FIND)).cursor.firstBatch, nowMs: host.clock.wallUs() / 1000 };
    });
    const _id = expect.stringMatching(
      new RegExp(
        `^${Math.floor(nowMs / 1000)
          .toString(16)
          .slice(0, 6)}`,
      ),
    );
    const time = expect.toSatisfy((text) => Math.abs(Date.parse(text) - nowMs) < 1000);
    expect(rows).toEqual([
      ...[
        { _id, k: 0, s: "$$NOW" },
        { _id, k: 1, at: time },
        { _id, k: 2, at: time },
      ],
      ...[
        { _id, k: 3, s: "$b" },
        { _id, k: 4, n: 1 },
      ],
      ...[5, 6, 7, _id].map((id) => ({ _id: id, k: 5 })),
    ]);
  });

  test("results without a defined order repeat", async () => {
    const texts = await replayed(async ({ text }) => {
      await text(index({ t: "text" }));
      await text(insert(...MANY));
      for (const name of "zyxw") await text({ create: name });
      const group = { $group: { _id: "$k", all: { $addToSet: "$t" }, n: { $sum: 1 } } };
      const graph = { from: "c", startWith: "$up", connectFromField: "up", connectToField: "_id", as: "all" };
      const sets = ["$setUnion", "$setIntersection", "$setDifference"].map((name) => ({ [name]: ["$a", "$b"] }));
      const commands = [
        aggregate(group),
        aggregate(group, { $sort: { n: 1 } }, { $limit: 3 }),
        aggregate({ $facet: { a: [{ $sortByCount: "$k" }] } }),
        aggregate({ $bucketAuto: { groupBy: "$_id", buckets: 2, output: { all: { $addToSet: "$k" } } } }),
        aggregate({ $setWindowFields: { output: { all: { $addToSet: "$k" } } } }),
        aggregate({ $limit: 1 }, { $graphLookup: graph }),
        aggregate({ $group: { _id: 0, a: { $push: "$k" }, b: { $push: "$t" } } }, { $project: { sets } }),
        aggregate({ $lookup: { from: "c", localField: "k", foreignField: "k", as: "same" } }),
        { distinct: "c", key: "k" },
        { find: "c", filter: { $text: { $search: "red blue" } } },
        { find: "c", filter: { $text: { $search: "red blue" } }, sort: { s: { $meta: "textScore" } } },
        { find: "c", filter: { $text: { $search: "red" } }, projection: { s: { $meta: "textScore" } } },
        aggregate({ $match: { $text: { $search: "red" } } }, { $sort: { s: { $meta: "textScore" } } }),
        { listCollections: 1 },
        { listIndexes: "c" },
      ];
      const all = [];
      for (const command of commands) all.push(await text(command));
      return [...all, await text({ listDatabases: 1 }, { $db: "admin" })];
    });
    expect(texts.filter((text) => /^ERROR|^no documents/.test(text))).toEqual([]);
  });

  test("cursors go on, are killed, and do not survive a crash", async () => {
    const texts = await replayed(async ({ send, json, text, crash }) => {
      await text(insert(...MANY));
      const open = async () => at(await send({ ...FIND, batchSize: 1, projection: { _id: 1 } }), "cursor", "id");
      const [first, second] = [await open(), await open()];
      const more = (getMore) => text({ getMore: 0, collection: "c", batchSize: 1 }, { getMore });
      const texts = [await more(first), (await json({ killCursors: "c" }, { cursors: [first] })).cursorsKilled];
      texts.push(await more(first));
      await crash();
      return [...texts, await more(second)];
    });
    const lost = (id) => expect.stringMatching(new RegExp(`^ERROR \\d+: .*${id}`));
    expect(texts).toEqual(["{_id: 1}", [1000000001], lost(1000000001), lost(1000000002)]);
  });

  test("unique indexes and validators reject documents", async () => {
    const texts = await replayed(async ({ text }) => [
      await text(index({ a: 1 }, { unique: true })),
      await text(insert({ a: 1, b: 1 }, { a: 2, b: 1 }, { a: 1 })),
      await text(index({ b: 1 }, { unique: true })),
      await text({ collMod: "c", validator: { a: { $type: "int" } } }),
      await text(insert({ a: "x" })),
      await text({ create: "c", capped: true, size: 100 }),
    ]);
    expect(texts.map((text) => text.split(":")[0])).toEqual([
      ...["ok", "ERROR 11000 (2 written)", "ERROR 11000", "ok", "ERROR 121", "ERROR 48"],
    ]);
  });

  test("transactions are isolated, and the second writer fails", async () => {
    const texts = await replayed(async ({ text }) => [
      await text(insert({ _id: 1, n: 0 })),
      await text({ ...INCREMENT, readConcern: { level: "snapshot" } }, starting(1)),
      await text(FIND, starting(2)),
      await text({ ...COMMIT, writeConcern: { w: "majority" } }, ending(1)),
      await text({ ...FIND, readConcern: { level: "majority" } }),
      await text(FIND, within(2)),
      await text(INCREMENT, within(2)),
      await text(COMMIT, ending(2)),
    ]);
    expect(texts.slice(2).map((text) => text.replace(/^(ERROR \d+).*/s, "$1"))).toEqual([
      ...["{_id: 1, n: 0}", "ok", "{_id: 1, n: 1}", "{_id: 1, n: 0}", "ERROR 112", "ERROR 251"],
    ]);
  });

  test("a transaction that retries a conflict without a pause is slowed down", async () => {
    const tries = await replayed(async ({ text, host }) => {
      await text(insert({ _id: 1, n: 0 }));
      await text(INCREMENT, starting(1));
      for (let tries = 1; ; tries++)
        if ((await text(INCREMENT, { ...starting(2), ...session(2, tries) })) === "matched 1, modified 1")
          return [tries, Math.floor(host.clock.monotonicUs() / 2e6)];
    });
    expect(tries).toEqual([expect.toSatisfy((count) => count > 60 && count < 80), 30]);
  });

  test.each([
    ["an update of the same document", INCREMENT, true],
    ["an update of another", update({ _id: 2 }, { $inc: { n: 1 } }), false],
    ["a findAndModify", { findAndModify: "c", query: { _id: 1 }, remove: true }, true],
    ["an insert of the same unique key", insert({ u: 7 }), true],
    ["an unordered insert whose first document fails", { ...insert({ _id: 2 }, { u: 7 }), ordered: false }, true],
    ["a read", FIND, false],
    ["a new index", index({ v: 1 }), true],
    ["an index that exists", index({ u: 1 }, { unique: true }), false],
    ["a collection that exists", { create: "c" }, false],
    ["a drop", { drop: "c" }, true],
    ["a drop of another collection", { drop: "d" }, false],
    ["a drop of the database", { dropDatabase: 1 }, true],
  ])("%s waits for an open transaction: %#", async (_, command, waits) => {
    const tookMs = await replayed(async ({ text, sleep, host }) => {
      await text(index({ u: 1 }, { unique: true }));
      await text({ create: "d" });
      await text(insert({ _id: 1, u: 1 }, { _id: 2, u: 2 }));
      await text(update({ _id: 1 }, { $set: { u: 7 } }), starting(1));
      const startUs = host.clock.monotonicUs();
      const done = text(command).then(() => (host.clock.monotonicUs() - startUs) / 1000);
      await sleep(5_000);
      expect(await text(COMMIT, ending(1))).toBe("ok");
      return done;
    });
    expect(Math.round(tookMs / 1000)).toBe(waits ? 5 : 0);
  });

  test("maxTimeMS and the lifetime of a transaction are virtual", async () => {
    const texts = await replayed(async ({ text, host }) => {
      const timed = async (command) => `${await text(command)} at ${Math.round(host.clock.monotonicUs() / 1e6)} s`;
      await text(insert({ _id: 1, n: 0 }));
      await text(update({ _id: 1 }, { n: 10 }), starting(1));
      const waits = await Promise.all([timed({ ...INCREMENT, maxTimeMS: 2_000 }), timed(INCREMENT), timed(INCREMENT)]);
      return [...waits, (await text(COMMIT, ending(1))).slice(0, 9), await text(FIND)];
    });
    expect(texts).toEqual([
      "ERROR 50: operation exceeded time limit at 2 s",
      ...Array(2).fill("matched 1, modified 1 at 60 s"),
      ...["ERROR 251", "{_id: 1, n: 2}"],
    ]);
  });

  test("a crash keeps what was committed, and a retried write happens once", async () => {
    const texts = await replayed(async ({ text, crash }) => {
      await text(insert({ _id: 1, n: 0 }));
      await text(INCREMENT, session(1));
      await text(insert({ _id: 2 }), starting(2));
      await text(insert({ _id: 3 }), starting(3));
      await text(COMMIT, ending(3));
      await crash();
      const commits = [(await text(COMMIT, ending(2))).slice(0, 9), await text(COMMIT, ending(3))];
      return [await text(INCREMENT, session(1)), ...commits, await text(FIND)];
    });
    expect(texts).toEqual(["matched 1, modified 1", "ERROR 251", "ok", "{_id: 1, n: 1}, {_id: 3}"]);
  });

  test("a command that is made to fail has no effect, and aborts its transaction", async () => {
    const texts = await replayed(async ({ text, host }) => {
      await text(insert({ _id: 1, n: 0 }), starting(1));
      const command = new Map([...bsonOf({ ...INCREMENT, $db: "app" }), ...Object.entries(within(1))]);
      const failed = await new Promise((resolve) =>
        host.net
          .connect({ host: "db", port: 27_017 }, () => ({ onData: (bytes) => resolve(parse(Buffer.from(bytes)).body) }))
          .then((connection) =>
            connection.write(Buffer.concat([bsonOf({ [FAIL_NEXT]: 1 }), command].map((each) => message(each)))),
          ),
      );
      return [failed.get("code"), (await text(COMMIT, ending(1))).slice(0, 9), await text(FIND)];
    });
    expect(texts).toEqual([50, "ERROR 251", "no documents"]);
  });

  test("TTL indexes expire documents once a virtual minute", async () => {
    const texts = await replayed(async ({ text, sleep }) => {
      await text(index({ at: 1 }, { expireAfterSeconds: 70, partialFilterExpression: { k: 1 } }));
      for (const k of [1, 2]) await text(update({ k }, { $currentDate: { at: true } }, { upsert: true }));
      await sleep(100_000);
      const before = await text({ count: "c" });
      await sleep(30_000);
      return [before, await text({ ...FIND, projection: { _id: 0, k: 1 } })];
    });
    expect(texts).toEqual(["2", "{k: 2}"]);
  });

  test.each([
    [{ serverStatus: 1 }, "the command serverStatus"],
    [aggregate({ $changeStream: {} }), "the stage $changeStream"],
    [aggregate({ $facet: { a: [{ $sample: { size: 1 } }] } }), "the stage $sample"],
    [{ ...FIND, filter: { $or: [{ $expr: { $rand: {} } }] } }, "the operator $rand"],
    [{ ...FIND, filter: { $where: "true" } }, "the operator $where"],
    [{ ...FIND, tailable: true }, "a tailable cursor"],
    [{ ...FIND, readConcern: { level: "snapshot" } }, "a snapshot read"],
    [{ create: "v", viewOn: "c", pipeline: [{ $set: { a: "$$NOW" } }] }, "the current time in a view"],
    [{ renameCollection: "app.c", to: "local.c" }, "in the database local"],
  ])("%j is refused by name", async (command, what) => {
    expect((await play(({ text }) => text(command))).refusal).toContain(what);
  });

  test("bytes that are no message close their connection, and no other", async () => {
    const text = await replayed(async ({ text, host }) => {
      await new Promise((onEnd) =>
        host.net
          .connect({ host: "db", port: 27_017 }, () => ({ onData: () => {}, onEnd, onClose: onEnd }))
          .then((connection) => connection.write(Buffer.from("GET / HTTP/1.1\r\n\r\n"))),
      );
      return text({ ping: 1 });
    });
    expect(text).toBe("ok");
  });
});
