/** `checkEveryCrash` on the storage engines: the cost of a state, and the catalogued bugs that it finds. */
import { BUGS_BY_SYSTEM } from "../../scenarios/bugs.ts";
import { checkEngine, ENGINES, type EngineName, findBug } from "../engines/crashes.fixture.ts";
import { row, secondsOf } from "./measure.ts";

const NAMES = Object.keys(ENGINES) as EngineName[];

export async function benchCrashStates(): Promise<void> {
  for (const name of NAMES) {
    let text = "";
    const seconds = await secondsOf(async () => {
      const options = { seed: "1", rounds: 40, sectorBytes: 16, checksMax: 48_000, recoveryChecksMax: 16_000 };
      const report = await checkEngine(name, options);
      if (report.verdict !== "held") process.exitCode = 1;
      text = report.text;
    });
    row(name, `${seconds.toFixed(0)} s`, text.replaceAll("\n", "\n  "));
  }
}

export async function benchCrashBugs(): Promise<void> {
  for (const name of NAMES)
    for (const bug of BUGS_BY_SYSTEM[name] ?? []) {
      const title = `${bug.id} ${bug.title}`.slice(0, 52);
      try {
        const found = await findBug(name, bug, ["1", "2"]);
        const kinds = found?.report.failure?.crashes.map(({ kind }) => kind).join(", then ");
        row(
          title,
          found === null ? "missed" : `${found.states} states`,
          found === null ? "" : `seed ${found.seed}: ${kinds}`,
        );
      } catch (error) {
        if ((error as Error).name !== "UsageError") throw error;
        row(title, "needs no crash");
      }
    }
}
