/** Three members under load, killed at random. `KILLS=100` runs the full length. */
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { seedbed } from "../cli/seedbed.ts";
import { LONG_TIMEOUT_MS } from "../timeout.ts";
import { clientOf, serversOf } from "./served.ts";
import { until } from "./servers.ts";

const KILLS = Number(process.env["KILLS"] ?? 8);
const WORKERS = 9;
/** Between two kills, at least. */
const WRITES_MIN = 30;
/** Writes with an unknown outcome stay open forever, so the registers change to keep the search small. */
const EVENTS_PER_REGISTER = 300;

test(
  `no acknowledged write is lost in ${KILLS} kills, and the history is linearizable`,
  async () => {
    const servers = serversOf();
    const members = await servers.found(3, { "snapshot-count": 100, "election-timeout": 500 });
    const clients = members.map(({ url }) => clientOf(url));
    const history: object[] = [];
    const acknowledged: string[] = [];
    const random = new Random("kills", "victims");
    let isOver = false;

    const work = async (worker: number): Promise<void> => {
      const random = new Random("kills", `worker ${worker}`);
      const client = clients[worker % clients.length]!;
      for (let turn = 0, process = worker; !isOver; turn++, await sleep(random.below(30))) {
        // A member that is down would fill the history with writes that were never sent.
        if (!(await client.call("maintenance/status").then(Boolean, () => sleep(100)))) continue;
        const value = `${worker}.${turn}`;
        await client
          .call("kv/put", { key: `own/${value}`, value })
          .then(() => acknowledged.push(`own/${value}`), String);
        const key = `register/${Math.floor(history.length / EVENTS_PER_REGISTER)}`;
        const f = random.below(2) === 0 ? "put" : "get";
        const record = (type: string, shown: string | null): number =>
          history.push({
            index: history.length,
            timeUs: Math.floor(performance.now() * 1_000),
            process,
            type,
            f,
            key,
            value: shown,
          });
        record("invoke", f === "put" ? value : null);
        try {
          if (f === "put") await client.call("kv/put", { key, value });
          record("ok", f === "put" ? value : ((await client.call("kv/range", { key })).kvs[0]?.value ?? null));
        } catch {
          record(f === "put" ? "info" : "fail", f === "put" ? value : null);
          process += WORKERS;
        }
      }
    };

    const workers = Array.from({ length: WORKERS }, (_, worker) => work(worker));
    try {
      for (let kills = 0; kills < KILLS; ) {
        const wanted = acknowledged.length + WRITES_MIN;
        await until("the cluster takes writes", () => acknowledged.length >= wanted);
        // Mostly one member, also while it restarts; sometimes a majority or all.
        const first = random.below(3);
        const count = Math.min(KILLS - kills, [1, 1, 1, 1, 1, 2, 3][random.below(7)]!);
        const victims = Array.from({ length: count }, (_, i) => members[(first + i) % 3]!);
        // A code would mean that it had ended by itself.
        for (const code of await Promise.all(victims.map((victim) => victim.kill())))
          expect(code, members.map(({ log }) => log).join("")).toBeNull();
        kills += count;
        await sleep(random.below(300));
        for (const victim of victims) victim.start();
        if (random.below(3) > 0) for (const member of members) await member.healthy();
      }
      for (const member of members) await member.healthy();
    } finally {
      isOver = true;
    }
    await Promise.all(workers);

    for (const client of clients) {
      const { kvs } = await client.call("kv/range", { key: "own/", range_end: "own0" });
      const present = new Set(kvs.flatMap(({ key, value }) => (key === `own/${value}` ? [key] : [])));
      expect(acknowledged.filter((key) => !present.has(key))).toEqual([]);
    }
    const file = path.join(servers.folder, "history.jsonl");
    fs.writeFileSync(file, history.map((event) => `${JSON.stringify(event)}\n`).join(""));
    const { code, stdout, stderr } = await seedbed(["check", file, "--model", "kv"]);
    expect(code, stdout + stderr).toBe(0);
    if (process.env["KILLS"] !== undefined) console.log(`${acknowledged.length} acknowledged writes\n${stdout}`);
  },
  LONG_TIMEOUT_MS + KILLS * 30_000,
);
