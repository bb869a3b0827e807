/** Boots guests in a world of their own, and gives what they printed. */
import { expect } from "vitest";
import { type NodeEngineOptions, withNodeEngine } from "../engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Program } from "../../sim/host.ts";

export type Simulated = {
  readonly lines: readonly string[];
  readonly digest: string;
  readonly marks: readonly string[];
};

type Options = { readonly seed?: string; readonly engine?: NodeEngineOptions };

export async function simulate(
  programs: { readonly [host: string]: Program },
  script: (control: Control) => Promise<unknown>,
  { seed = "guests", engine: options = {} }: Options = {},
): Promise<Simulated> {
  return withNodeEngine(options, async (engine) => {
    const control = new Control({ seed, engine });
    for (const [name, program] of Object.entries(programs)) control.addHost({ name, program });
    for (const name of Object.keys(programs)) control.boot(name, true);
    await script(control);
    const { properties, prints, digest } = control.world;
    expect(properties.uncaught).toEqual([]);
    return { lines: prints.map(({ text }) => text), digest: digest.hex(), marks: [...properties.marks.keys()] };
  });
}
