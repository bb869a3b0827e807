/** After a kill, each file of a store is deleted or replaced by an older one: the store is then whole, or an error. */
import { describe, expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { type Files, keyOf, play, type Stage } from "../../scenarios/blink/stage.fixture.ts";
import { Control } from "../../sim/control.ts";
import { openBlink } from "../../systems/blink/database.ts";
import { openLsm } from "../../systems/lsm/lsm.ts";
import { entriesOf } from "../../systems/lsm/memory-disk.fixture.ts";

const ENGINES = {
  lsm: {
    root: "MANIFEST",
    // Its logs are noticed even without a synced write.
    sync: false,
    open: ({ host, directory }: Stage) => openLsm(host, directory, { memtableBytes: 64, level0Tables: 4 }),
  },
  blink: { root: "snapshot", sync: true, open: (stage: Stage) => stage.reopen({ segmentBytes: 512 }) },
};

async function enter(stage: Stage, name: string, files: Files): Promise<void> {
  const { disk } = stage.host;
  stage.directory = name;
  await disk.mkdir(name);
  for (const [file, bytes] of files) await (await disk.open(`${name}/${file}`, { create: true })).write(0, bytes);
}

function without(files: Files, isGone: (name: string) => boolean): Files {
  return new Map([...files].filter(([name]) => !isGone(name)));
}

describe.each(Object.keys(ENGINES))("%s", (engine) => {
  const { root, sync, open } = ENGINES[engine];

  test("never opens with an acknowledged write missing", async () => {
    const outcomes = await play({ withNodeEngine, Control, openBlink }, async (stage) => {
      await enter(stage, "/store", new Map());
      let store = await open(stage);
      const states: Files[] = [];
      for (let i = 0; i < 14; i++) {
        await store.write([{ key: keyOf(i), value: "v".repeat(20) }], { sync });
        if (i % 6 === 5) store = await store.close().then(() => open(stage));
        await stage.host.timers.sleep(1_000_000);
        states.push(await stage.written());
      }
      const found: string[] = [];
      for (const [i, files] of states.entries()) {
        const damaged: [string, Files][] = [
          ["nothing", files],
          ["all data", without(files, (name) => name !== "watermark" && !name.endsWith(".receipt"))],
          ...[...files.keys()].map((gone): [string, Files] => [gone, without(files, (name) => name === gone)]),
        ];
        for (const older of states.slice(0, i))
          damaged.push([`older ${root}`, new Map(files).set(root, older.get(root)!)]);
        for (const [what, copy] of damaged) {
          await enter(stage, `/copy-${found.length}`, copy);
          const read = open(stage).then((opened) => entriesOf(opened.iterator()));
          const outcome = await read.then(
            ({ length }) => (length === i + 1 ? "whole" : "incomplete"),
            ({ code }) => code,
          );
          found.push(`${what.replace(/^\w+\./, "")}: ${outcome}`);
        }
      }
      return [...new Set(found)];
    });
    expect(outcomes.filter((each) => !/: whole$|(?<!nothing): CORRUPTION$/.test(each))).toEqual([]);
    expect(outcomes).toEqual(expect.arrayContaining([`older ${root}: CORRUPTION`, "all data: CORRUPTION"]));
  });
});

test("an LSM tree notices a manifest from before a family was added", async () => {
  const code = await play({ withNodeEngine, Control, openBlink }, async (stage) => {
    await enter(stage, "/store", new Map());
    await (await openLsm(stage.host, "/store")).close();
    const older = (await stage.written()).get("MANIFEST")!;
    await (await openLsm(stage.host, "/store", { families: { a: {} } })).family("a").put("k", "v", { sync: true });
    await enter(stage, "/copy", (await stage.written()).set("MANIFEST", older));
    return await openLsm(stage.host, "/copy").catch((error) => error.code);
  });
  expect(code).toBe("CORRUPTION");
});
