/** Runs Go programs without a scenario, and collects what they print and how they end. */
import { Control } from "../../../sim/control.ts";
import type { Program } from "../../../sim/host.ts";
import { withNodeEngine } from "../../engine/engine.ts";
import { UNDECIDED } from "../../engine/undecided.ts";

type Script = (control: Control) => Promise<unknown>;
type Played = { readonly digest: string; readonly lines: string[] } & Record<
  "errors" | "notes" | "undecided",
  unknown[]
>;

export const HOUR_US = 3_600_000_000;

/** Runs the programs on n1, n2, …, each until it exits. */
export function play(
  programs: Program[],
  seed = "go",
  script: Script = (control) => control.run(2 * HOUR_US),
): Promise<Played> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed, engine });
    const undecided: unknown[] = [];
    control.world.onObservation(UNDECIDED, (_host, _boot, record) => undecided.push(record));
    for (const [i, program] of programs.entries()) {
      control.addHost({
        name: `n${i + 1}`,
        program: (host) => (host.boot.incarnation > 1 ? undefined : program(host)),
      });
      control.boot(`n${i + 1}`, true);
    }
    await script(control);
    const { prints, properties, digest } = control.world;
    const errors = [...properties.uncaught.map(({ error }) => error), ...properties.violations.map((v) => v.details)];
    const notes = [...properties.denials.values()].map(({ what }) => what);
    return { lines: prints.map(({ text }) => text), errors, notes, undecided, digest: digest.hex() };
  });
}
