import { expect, test } from "vitest";
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { Control } from "./control.ts";
import type { Codec, Program } from "./host.ts";
import type { TraceRecord } from "./trace.ts";

const text: Codec<string> = {
  typeOf: (message) => message,
  encode: (message) => new TextEncoder().encode(message),
  decode: (bytes) => new TextDecoder().decode(bytes),
};

/** n1 starts a timer at its boot, then writes a file, then asks n2, which answers. */
const program: Program = (host) => {
  const socket = host.net.open<string>({
    port: 1,
    codec: text,
    onMessage: (message, from) => {
      if (message === "ask") socket.send(from, "answer");
    },
  });
  if (host.name !== "n1") return;
  host.timers.after(1_000, async () => {
    const file = await host.disk.open("/f", { create: true });
    await file.write(0, new Uint8Array(8));
    socket.send({ host: "n2", port: 1 }, "ask");
  });
};

/** The chain of causes behind the answer, the first cause first. */
async function chainOfAnswer(script: (control: Control) => Promise<void>): Promise<string[]> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "causes", engine, isTracing: true });
    for (const name of ["n1", "n2"]) control.addHost({ name, program, groups: ["rack"] });
    for (const name of ["n1", "n2"]) control.boot(name, true);
    await script(control);
    const records = control.world.traceRecords;
    const named = ({ action, data }: TraceRecord): string =>
      `${action} ${data?.["type"] ?? data?.["path"] ?? ""}`.trim();
    const chain: string[] = [];
    let at = records.find((record) => record.action === "net.deliver" && record.data?.["type"] === "answer")!.event;
    while (at > 0) {
      const inEvent = records.filter(({ event }) => event === at);
      chain.unshift(inEvent.map(named).join(", "));
      expect(inEvent[0]!.cause).toBeLessThan(at);
      at = inEvent[0]!.cause;
    }
    return chain;
  });
}

const CHAIN = ["disk.open /f", "disk.write /f, net.send ask", "net.deliver ask, net.send answer", "net.deliver answer"];

test("each event names the one that scheduled it, over disk operations and messages", async () => {
  expect(await chainOfAnswer(async (control) => void (await control.run(1_000_000)))).toEqual(CHAIN);
});

test("what waited for a paused host runs because of its resume", async () => {
  const chain = await chainOfAnswer(async (control) => {
    await control.run(900);
    control.pause("n2");
    control.world.schedule(500_000, () => void control.resume("n2"));
    await control.run(1_000_000);
  });
  expect(chain).toEqual(["host.resume", ...CHAIN.slice(2)]);
});
