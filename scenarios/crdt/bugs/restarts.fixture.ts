/** Scripted cases for the catalogued bugs in how a replica without peers restarts, and handles nested updates. */
import type { Host } from "../../../sim/host.ts";
import { load, type Verdict } from "../../witness.fixture.ts";

type Crdt = typeof import("../../../systems/crdt/index.ts");

/**
 * Runs `script` as a program. The script returns a counter's value, which must equal `expected`, or null if the replica
 * has refused to start.
 */
async function witness(
  root: string,
  expected: number,
  script: (host: Host, start: (host: Host) => ReturnType<typeof startCounter>) => Promise<number | null>,
): Promise<Verdict> {
  const { inProgram } = await load<typeof import("../../../systems/kit/program.fixture.ts")>(
    root,
    "systems/kit/program.fixture.ts",
  );
  const crdt = await load<Crdt>(root, "systems/crdt/index.ts");
  let value: number | null = null;
  let port = 0;
  await inProgram(async (host) => {
    value = await script(host, (boot) => startCounter(crdt, { ...boot, disk: { ...boot.disk } }, ++port));
  });
  const violated = value === null || value === expected ? [] : ["lost-update"];
  return { violated, told: value === null ? "the start is refused" : `${expected} were added, and it reads ${value}` };
}

async function startCounter(crdt: Crdt, host: Host, port: number) {
  const replica = await crdt.Replica.start(host, { type: crdt.pnCounter, peers: [], port, folder: `/${host.name}` });
  const add = (amount: number, inside = (): unknown => null): Promise<unknown> =>
    replica.update((state, actor) => {
      const operation = crdt.pnCounterAdd(state, actor, amount);
      inside();
      return operation;
    });
  return { add, state: replica.state, value: () => crdt.pnCounterValue(replica.state), type: crdt.pnCounter };
}

/** Flips a bit on the disk in the first of two stored updates. */
export const witnessOnlyCopy = (root: string): Promise<Verdict> =>
  witness(root, 11, async (host, start) => {
    const { add } = await start(host);
    for (const amount of [10, 1]) await add(amount);
    const file = await host.disk.open("/n1/journal-1");
    await file.write(20, Uint8Array.of(0xff));
    return await start(host).then(
      ({ value }) => value(),
      () => null,
    );
  });

/** Two boots have the same incarnation number, because the second starts from a backup taken before the first. */
export const witnessRestored = (root: string): Promise<Verdict> =>
  witness(root, 23, async (host, start) => {
    const boot = async (id: number, amount: number) => {
      const disk = { ...host.disk, markers: new Set<string>() };
      const counter = await start({ ...host, disk, boot: { incarnation: 1, id, isClusterFirst: false } });
      await counter.add(amount);
      for (const name of await disk.list("/n1")) await disk.unlink(`/n1/${name}`);
      return counter;
    };
    const first = await boot(1, 20);
    first.type.merge(first.state, (await boot(2, 3)).state);
    return first.value();
  });

/** A `prepare` callback computes its operation, and then makes another update before it returns. */
export const witnessNested = (root: string): Promise<Verdict> =>
  witness(root, 11, async (host, start) => {
    const { add, value } = await start(host);
    let inner: unknown;
    await add(10, () => (inner = add(1)));
    await inner;
    return value();
  });
