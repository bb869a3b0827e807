import { expect, test } from "vitest";
import { openJournal } from "../../systems/kit/json-journal.ts";
import { execute, run } from "../execute.ts";
import { scenario } from "../scenario.ts";

const bytes = new TextEncoder().encode("value");

/** Returns the notes of the first failure of a store that saves one file, and leaves out the sync `omitted`. */
async function notesWithout(omitted) {
  const store = scenario({
    name: "store",
    title: "a saved file survives",
    settings: { nodes: { kind: "choice", of: [1], about: "one node" } },
    node: () => async (host) => {
      const { disk } = host;
      if (host.boot.incarnation > 1) {
        const file = await disk.open("/data/x").catch(() => null);
        return host.always(
          `${file && (await file.read({ offset: 0, length: bytes.length }))}` === `${bytes}`,
          "the file is whole",
        );
      }
      const sync = (name, call) => name === omitted || call();
      await disk.mkdir("/data");
      await sync("/", () => disk.syncDir("/"));
      const file = await disk.open("/data/new", { create: true });
      await file.write(0, bytes);
      await sync("file", () => file.sync());
      await disk.rename("/data/new", "/data/x");
      await sync("/data", () => disk.syncDir("/data"));
    },
    watch: () => ({}),
    faults: { kinds: ["power-loss"] },
    checks: [],
  });
  const plan = { format: 1, faults: [{ kind: "power-loss", hosts: ["n1"], atUs: 1_000_000, forUs: 1_000 }] };
  for (let seed = 0; seed < 20; seed++) {
    const { verdict, properties } = await run(store, { seed: `${seed}`, plan });
    const lines = properties.flatMap(({ reason }) => reason.split("\n"));
    if (verdict === "failed") return lines.filter((line) => line.startsWith("note:"));
  }
  return null;
}

test.each([
  ["/", 'the creation of the folder "/data"', 'the folder "/"'],
  ["file", 'a write to "/data/x"', "that file"],
  ["/data", 'the rename of "/data/new" to "/data/x"', 'the folder "/data"'],
])("without the sync of %s, the failure names the lost change and that sync", async (omitted, change, synced) => {
  expect(await notesWithout(omitted)).toEqual([
    `note: the power loss of n1 at 1000 ms undid ${change}. If the program relies on that change, it needs a sync of ${synced}.`,
  ]);
});

test("with every sync, no run fails", async () => {
  expect(await notesWithout("none")).toBeNull();
});

test("a lost change of a journal's files has no note, because the journal had not confirmed it", async () => {
  let lost = 0;
  const store = scenario({
    name: "store",
    title: "a journal is no cause",
    node: () => async (host) => {
      const { append } = await openJournal(host, { apply: () => {}, snapshot: () => [], bytesMax: 100 });
      host.always(host.boot.incarnation === 1, "it never restarts");
      for (;;) await append("record");
    },
    watch: () => ({}),
    faults: { kinds: ["power-loss"] },
  });
  const plan = { format: 1, faults: [{ kind: "power-loss", hosts: ["n1"], atUs: 100_000, forUs: 1_000 }] };
  for (let seed = 0; seed < 10; seed++) {
    const input = { seed: `${seed}`, plan, settings: { nodes: 1 } };
    const { result, trace } = await execute(store, input, { isTracing: true });
    lost += trace.find(({ action }) => action === "disk.power-loss").data.lost.length;
    expect(result.verdict).toBe("failed");
    expect(JSON.stringify(result.properties)).not.toContain("undid");
  }
  expect(lost).toBeGreaterThan(0);
});
