/** Published packages as guests: whether boots leave memory behind, and what a run costs. */
import * as path from "node:path";
import { loadScenario } from "../../campaign/catalog.ts";
import { guest, guestClient } from "../../servers/index.ts";
import { execute } from "../../run/execute.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { repository } from "../docs/pages.ts";
import { install } from "../guests/install.fixture.ts";
import { headline, keptMb, median, row, secondsOf } from "./measure.ts";

const FOLDER = path.join(repository, "tests/guests");
const BOOTS = 1_000;
const WARM_UP_BOOTS = 100;
const BOOT_US = 1_000_000;
const CHAOS_US = 10_000_000;

export async function benchGuests(): Promise<void> {
  for (const folder of ["tests/guests", "scenarios/guests/programs", "servers/postgres/emulator"]) install(folder);
  await measureBoots("express", "axios-client");
  await measureBoots("aedes", "mqtt-client");
  const file = path.join(FOLDER, "packages.scenario.mjs");
  for (const name of ["express-axios", "ws", "aedes-mqtt", "socket-io", "ioredis"])
    await measureRuns(name, file, { warmUps: 4, runs: 9 });
  for (const name of ["guest-automerge", "guest-postgres"]) await measureRuns(name, null, { warmUps: 1, runs: 3 });
}

/** Each boot serves a client and is killed with its connection open: a server that only listens holds too little. */
function measureBoots(server: string, client: string): Promise<void> {
  const fileOf = (name: string): string => path.join(FOLDER, "programs", `${name}.mjs`);
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "bench", engine });
    let answers = 0;
    control.addHost({ name: "n1", program: guest(fileOf(server)) });
    control.addHost({
      name: "c1",
      program: (host) => {
        const { invoke } = guestClient(fileOf(client))(host);
        const ask = async (): Promise<void> => {
          host.timers.after(BOOT_US, ask);
          const { type } = await invoke({ value: answers }).catch(() => ({ type: "info" }));
          if (type === "ok") answers++;
        };
        host.timers.after(BOOT_US * 0.8, ask);
      },
    });
    control.boot("c1");
    const sizes: string[] = [];
    for (let boots = 1; boots <= BOOTS; boots++) {
      control.boot("n1");
      await control.run(boots * BOOT_US);
      control.kill("n1");
      if ([WARM_UP_BOOTS, BOOTS / 2, BOOTS].includes(boots)) sizes.push((await keptMb()).toFixed(1));
    }
    row(
      `${server}: MB kept after ${WARM_UP_BOOTS} / ${BOOTS / 2} / ${BOOTS} boots`,
      sizes.join(" / "),
      `${answers} requests answered`,
    );
  });
}

/** From the seed to the verdict, with faults, clients and healing. */
async function measureRuns(
  name: string,
  file: string | null,
  { warmUps, runs }: { warmUps: number; runs: number },
): Promise<void> {
  const found = await loadScenario({ name, file });
  const chaosUs = { kind: "choice", of: [CHAOS_US], about: "length of the chaos phase" } as const;
  const scenario = { ...found, settings: { ...found.settings, chaosUs } };
  const seconds: number[] = [];
  const operations: number[] = [];
  const virtualUs: number[] = [];
  for (let i = 0; i < warmUps + runs; i++)
    seconds.push(
      await secondsOf(async () => {
        const { result } = await execute(scenario, { seed: `bench/${i}` });
        if (result.verdict !== "held")
          throw new Error(
            `${name}, seed bench/${i}: the run is ${result.verdict}: ${result.properties.find(({ verdict }) => verdict !== "valid")?.reason}`,
          );
        operations.push(result.operations.ok);
        virtualUs.push(result.virtualUs);
      }),
    );
  const warm = (values: number[]): number => median(values.slice(warmUps));
  headline(
    `${name}: a run`,
    `${warm(seconds).toFixed(2)} s`,
    `${warm(operations)} operations in ${(warm(virtualUs) / 1e6).toFixed(0)} virtual s`,
  );
}
