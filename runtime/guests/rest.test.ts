import { expect, test } from "vitest";
import { withNodeEngine } from "../engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Program } from "../../sim/host.ts";
import { guest } from "./guest.ts";
import { comesToRest } from "./rest.ts";

const connects: Program = async (host) => {
  await host.net.connect({ host: "n1", port: 80 }, () => ({ onData: () => {} }));
};

/** What is still pending after some seconds in which c1 connects and then does what `end` says. */
async function pendingAfter(action: string, end: (control: Control) => void): Promise<readonly (string | null)[]> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "1", engine });
    control.addHost({ name: "n1", program: guest("./fixtures/rests.js", { argv: [action] }) });
    control.addHost({ name: "c1", program: connects });
    const { eventually } = comesToRest(control, { nodes: ["n1"] });
    control.boot("n1", true);
    await control.run(100_000);
    control.boot("c1", true);
    await control.run(200_000);
    end(control);
    for (const claim of eventually) claim.pending();
    await control.run(1_300_000);
    return eventually.map((claim) => claim.pending());
  });
}

test("a service whose clients are there and silent is at rest", async () => {
  expect(await pendingAfter("nothing", () => {})).toEqual([null, null, null]);
});

test("a connection of a client that went without a word is dead", async () => {
  const [, dead] = await pendingAfter("nothing", (control) => control.powerLoss("c1"));
  expect(dead).toBe("connections whose other end is gone are still open on n1 (1)");
});

test("a loop of immediates takes time, so that others go on, and is not rest", async () => {
  const [busy] = await pendingAfter("spin", () => {});
  expect(busy).toMatch(/^no client is active, but there are still \d+ events a second$/);
});

test("with mustRun a program may not end by itself later either", async () => {
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "1", engine });
    control.addHost({ name: "n1", program: guest("./fixtures/rests.js", { argv: ["leave"], mustRun: true }) });
    control.boot("n1", true);
    await control.run(1_000_000);
    expect(control.world.properties.violations[0]?.details).toBe(
      "/app/rests.js called process.exit(0) while it was running.",
    );
  });
});
