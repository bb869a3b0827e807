import { expect, test } from "vitest";
import type { Program } from "../../sim/host.ts";
import { guest } from "./guest.ts";
import { comesToRest } from "./rest.ts";
import { simulate } from "./run.fixture.ts";

/** Of five connections, three stay. */
const connects: Program = async (host) => {
  await host.timers.sleep(100_000);
  for (let i = 0; i < 5; i++) {
    const connection = await host.net.connect({ host: "n1", port: 80 }, () => ({ onData: () => {} }));
    if (i < 2) connection.end();
  }
};

test.each([
  ["interval", "n1 has 5 timers, and had 0 before its first client, that call () => socket.bytesRead"],
  ["chain", expect.stringContaining("n1 has 5 timers")],
  ["cleared", null],
  ["lazy", null],
  ["expiry", null],
])("only timers that pile up are a leak: %s", async (action, reason) => {
  await simulate({ n1: guest("./fixtures/beats.cjs", { argv: [action] }), c1: connects }, async (control) => {
    const claim = comesToRest(control, { nodes: ["n1"] }).eventually.find(({ name }) => name === "no-leaked-timers")!;
    claim.pending();
    await control.run(claim.withinUs);
    expect(claim.pending()).toEqual(reason);
  });
});
