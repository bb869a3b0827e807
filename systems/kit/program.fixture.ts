import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";

/** Runs a test as the program of the host n1. Rejects if it throws, or has not ended after ten simulated seconds. */
export function inProgram(test: (host: Host, control: Control) => Promise<void>): Promise<void> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "program", engine });
    let isDone = false;
    control.addHost({ name: "n1", program: (host) => test(host, control).then(() => void (isDone = true)) });
    control.boot("n1", true);
    await control.run(10_000_000);
    const [crash] = control.world.properties.uncaught;
    if (crash !== undefined || !isDone) throw new Error(crash?.error ?? "The program has not ended.");
  });
}
