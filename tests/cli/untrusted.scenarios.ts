/** Wrong on purpose: programs whose text would control a terminal or a CI runner, and one that exhausts the heap. */
import { type Program, scenario, validVerdict } from "../../index.ts";

const TEXT =
  "x\n  ::error::foreign\r::warning::foreign \u001b[45m\u001b]0;t\u0007\u009b\0 ##[error] db://me:s3cret@h 😀";

const named = (name: string, node: Program) =>
  scenario({
    name,
    title: name,
    settings: { nodes: { kind: "choice", of: [1], about: "one node" } },
    faults: { kinds: ["pause"] },
    node: () => node,
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 5_000, f: "put", key: TEXT, value: TEXT }],
    checks: [{ name: "ran", check: () => validVerdict("ran", 1) }],
  });

export const noisy: ReturnType<typeof scenario> = named("noisy", (host) => {
  host.log(TEXT);
  console.log(TEXT);
  host.sometimes(false, TEXT);
  host.timers.after(10_000, () => {
    throw new Error(TEXT);
  });
});

export const leaking: ReturnType<typeof scenario> = named("leaking", async (host) => {
  for (const kept = []; ; await host.timers.sleep(1)) kept.push(new Array(1_000).fill(kept.length));
});
