/** Runs scripts as `Driver` does, but through the simulation, on the installed Postgres. */
import { play } from "../../../servers/postgres/real/sessions.fixture.ts";
import type { Event, Script } from "./driver.fixture.ts";

/** As `Driver` writes it, for rows of one column. */
function outcomeOf(reply: string): string {
  return /^\d[0-9A-Z]{4} [a-z]/.test(reply)
    ? reply.slice(0, 5)
    : reply.replaceAll(" | ", " ").replace("INSERT 0", "INSERT");
}

/** The scripts must share their setup. */
export async function runSimulated(scripts: readonly Script[]): Promise<Event[][]> {
  const { result } = await play(async ({ connect, sleep }) => {
    const clients = [await connect(), await connect(), await connect()];
    await clients[0]!.query(scripts[0]!.setup.tables);
    const all: Event[][] = [];
    const arrived: Event[] = [];
    for (const { setup, steps } of scripts) {
      await clients[0]!.query(setup.rows);
      const [events, left, running]: [Event[], string[], Set<string>] = [[], [...steps], new Set()];
      for (let turn = 0; left.length > 0; turn++) {
        const step = left.splice(
          left.findIndex((each) => !running.has(each[0]!)),
          1,
        )[0]!;
        running.add(step[0]!);
        void clients[Number(step[0]) - 1]!.query(step.slice(2)).then((reply) => {
          running.delete(step[0]!);
          arrived.push({ turn, step, outcome: outcomeOf(reply) });
        });
        await sleep(100);
        const ended = arrived.splice(0);
        const own = ended.find((each) => each.step === step);
        events.push({ turn, step, outcome: own?.outcome ?? "waits" }, ...ended.filter((each) => each !== own));
      }
      for (const client of clients) await client.query("ROLLBACK");
      all.push(events);
    }
    return all;
  });
  return result;
}
