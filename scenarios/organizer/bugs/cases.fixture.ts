/** The witness of each bug of the organizer, and what it breaks. */
import type { Connection } from "../../../sim/host.ts";
import { MemoryDisk, settle } from "../../../systems/lsm/memory-disk.fixture.ts";
import { type Case, load } from "../../witness.fixture.ts";

type Devices = typeof import("../../../systems/organizer/devices.fixture.ts");
type Notebook = import("../../../systems/organizer/notebook.ts").Notebook;
type Stage = Devices & { readonly root: string; readonly a: Notebook; readonly b: Notebook; readonly ids: string[] };

/** A script begins with two devices that both have the notes x, y and z, and returns what it found. */
function witness(breaks: string, expected: string, script: (stage: Stage) => unknown): Case {
  return {
    breaks: [breaks],
    witness: async (root) => {
      const { Notebook } = await load<typeof import("../../../systems/organizer/notebook.ts")>(
        root,
        "systems/organizer/notebook.ts",
      );
      const { openLsm } = await load<typeof import("../../../systems/lsm/lsm.ts")>(root, "systems/lsm/lsm.ts");
      const devices = await import("../../../systems/organizer/devices.fixture.ts");
      const device: Devices["device"] = async (seed, disk = new MemoryDisk()) => {
        const store = await openLsm(disk.host, "/");
        return { store, notebook: await Notebook.load(devices.hostOf(seed), store) };
      };
      const [a, b] = [(await device("a")).notebook, (await device("b")).notebook];
      const ids = a.add([{ text: "x" }, { text: "y" }, { text: "z" }]);
      devices.exchange(a, b);
      const found = String(await script({ ...devices, device, root, a, b, ids }));
      return { violated: found === expected ? [] : [breaks], told: `Expected "${expected}", and found "${found}".` };
    },
  };
}

export const CASES: { readonly [id: string]: Case } = {
  "ORG-1": witness("edits-take-effect", "1234", async ({ device }) => {
    const disk = new MemoryDisk();
    const { notebook, store } = await device("c", disk);
    const [id] = notebook.add([{ text: "task", status: 1234 }]);
    await store.close();
    return (await device("d", disk)).notebook.outline.get(id!)!.status;
  }),
  "ORG-2": witness("local-effect", "x,y,z", ({ a, ids, linesOf }) => {
    a.remove(ids[1]!);
    a.undo();
    return linesOf(a);
  }),
  "ORG-3": witness("saved-edits-survive", "first,second", async ({ device, linesOf }) => {
    const disk = new MemoryDisk();
    const { notebook } = await device("c", disk);
    for (const text of ["first", "second"]) {
      notebook.add([{ text }]);
      await notebook.log.saved();
    }
    return linesOf((await device("d", disk.afterPowerLoss())).notebook);
  }),
  "ORG-4": witness("synced-means-synced", "false", async ({ root, a, device }) => {
    const { Link } = await load<typeof import("../../../systems/organizer/link.ts")>(root, "systems/organizer/link.ts");
    const disk = new MemoryDisk();
    const { notebook } = await device("c", disk);
    disk.before = () => new Promise(() => {});
    const options = { pingUs: 1, batchBytes: 1_000, onProgress: () => {}, onEnd: () => {} };
    const links = [a, notebook].map(({ log }, i) => {
      const write = (bytes: Uint8Array): unknown => Promise.resolve().then(() => links[1 - i]!.handlers.onData(bytes));
      return new Link(disk.host, log, { write } as unknown as Connection, options);
    });
    await settle();
    return links[0]!.isSynced;
  }),
  "ORG-5": witness("unique-changes", "5", async ({ a, device, exchange, linesOf }) => {
    const disk = new MemoryDisk();
    const { notebook, store } = await device("c", disk);
    exchange(a, notebook);
    await store.close();
    const restarted = (await device("d", disk)).notebook;
    for (const each of [a, restarted]) each.add([{ text: "new" }]);
    exchange(a, restarted);
    return linesOf(a).length;
  }),
  "ORG-6": witness("edits-take-effect", "x theirs mine", ({ a, b, ids: [id], exchange }) => {
    a.edit(id!, "x typo");
    exchange(a, b);
    const version = a.outline.get(id!)!.ops.length;
    b.edit(id!, "x theirs typo");
    exchange(a, b);
    a.edit(id!, "x typo mine", version);
    return a.outline.get(id!)!.text.replace(" typo", "");
  }),
  "ORG-7": witness("local-effect", "open", ({ a, b, ids: [x, y], exchange }) => {
    for (const status of [1, 2, 3]) a.setStatus(x!, status);
    b.setStatus(y!, "open");
    exchange(a, b);
    a.setStatus(x!, "open");
    return a.outline.get(x!)!.status;
  }),
  "ORG-8": witness("recoverable", "true", ({ a, b, ids: [id], exchange }) => {
    a.remove(id!);
    b.add([{ text: "child" }], { parent: id! });
    exchange(a, b);
    return a.outline.isChangedInTrash(id!);
  }),
};
