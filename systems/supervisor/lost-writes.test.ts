import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { logEndOf } from "./lost-writes.ts";
import { startScheduler } from "./scheduler.ts";
import { makeFolder } from "../kit/files.ts";
import { saveState } from "./state.ts";

/** A log from the term of each entry. A bar follows the last entry that the member knows to be committed. */
function logOf(text: string) {
  const entries = [..."0", ...text.replace("|", "")].map((term, index) => ({ term: Number(term), index }));
  return logEndOf(entries, text.indexOf("|"));
}

/** Reseeds a cluster of voters with these logs, and returns the seed's number or what the scheduler waits for. */
function outcomeOf(disks: readonly string[]) {
  const tasks = disks.map((_, i) => ({
    ...{ number: i + 1, agent: `a${i + 1}`, session: 1, generation: 1 },
    ...{ role: "voter", id: `${i + 1}`, source: null, hasEnded: true },
  }));
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "lost-writes", engine });
    let [scheduler, seed] = [null, null];
    const driver = {
      survey: async () => tasks.map(({ agent }) => ({ agent, session: 1, ended: [] })),
      stop: async ({ number }) => {
        const disk = disks[number - 1];
        return disk === "silent" ? null : { position: disk === "lost" ? null : logOf(disk) };
      },
      launch: async (_, { from }) => void (seed = from.number),
      status: async () => null,
    };
    const program = async (host) => {
      await makeFolder(host, "/supervisor");
      await saveState(host, { generation: 1, lastNumber: tasks.length, isFounded: true, isFencing: true, tasks });
      scheduler = await startScheduler(host, { driver, size: tasks.length });
    };
    control.addHost({ name: "scheduler", program });
    control.boot("scheduler", true);
    await control.run(60_000_000);
    return seed ?? scheduler.view().waitsFor;
  });
}

test.each([
  // Figure 8 of the Raft paper: a lost leader of term 4 may have committed the entry of term 2.
  ["1|2 1|3 lost lost lost", "the data of member-1 on a1, which may hold writes that member-2 lacks"],
  ["1|22 1|23 lost lost lost", "the data of member-1 on a1, which may hold writes that member-2 lacks"],
  ["1|1 lost silent", "the data of member-3 on a3, which may hold writes that member-1 lacks"],
  ["lost 1|3 lost lost lost", 2],
  ["1|2 13|3 lost lost lost", 2],
  ["1|2 1|223 lost lost lost", 2],
  ["1|2 1|22 lost lost lost", 2],
  ["1|2 1|3 1| silent silent", 2],
  ["1|1 1| silent", 1],
])("the disks %s lead to %s", async (disks, expected) => {
  expect(await outcomeOf(disks.split(" "))).toBe(expected);
});
