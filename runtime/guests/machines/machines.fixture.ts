/** Runs programs as the processes of machines, in a world of their own. */
import { Control } from "../../../sim/control.ts";
import { withNodeEngine } from "../../engine/engine.ts";
import { Machines } from "./machines.ts";

/** Returns what each host has printed. By default, all hosts are on one machine. */
export function onMachines(programs, script, { seed = "1", layout = { m1: Object.keys(programs) }, ...options } = {}) {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine, ...options });
    const machines = new Machines(control, layout, () => {});
    for (const [name, program] of Object.entries(programs))
      control.addHost({ name, program, sharesWith: machines.sharesWith(name) });
    for (const name of Object.keys(programs)) control.boot(name, true);
    await script(control);
    const { properties, prints } = control.world;
    if (properties.uncaught.length > 0) throw new Error(properties.uncaught[0].error);
    const linesOf = (name) => prints.filter(({ host }) => host === name).map(({ text }) => text);
    return Object.fromEntries(Object.keys(programs).map((name) => [name, linesOf(name)]));
  });
}
