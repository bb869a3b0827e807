import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const write = projects();

test("the channels behave as Node's, and let a script end when they are closed", async () => {
  const entry = write({
    "main.mjs": `import { once } from "node:events"; import * as threads from "node:worker_threads";
      const { port1, port2 } = new MessageChannel(), inner = new threads.MessageChannel(), sent = { n: 1 };
      port1.postMessage(sent); sent.n = 2; port1.postMessage({ reply: [inner.port2] }, [inner.port2]);
      console.log(threads.receiveMessageOnPort(port2), port1 instanceof MessagePort);
      port2.onmessage = ({ data, ports }) => { data.reply[0].postMessage(ports.length); ports[0].close(); };
      const closed = once(inner.port1, "close");
      console.log(await once(inner.port1, "message")); await closed;
      try { port1.postMessage(() => {}); } catch (error) { console.log(error.name); }
      port1.close(); await once(port2, "close");
      const tabs = ["a", "a", "b"].map((name) => new BroadcastChannel(name));
      tabs.forEach((tab, i) => tab.addEventListener("message", ({ data }) => {
        console.log(i, data);
        if (data === 2) for (const each of tabs) each.close();
      }));
      for (const n of [1, 2, 3]) tabs[0].postMessage(n);
      process.on("exit", () => { try { tabs[0].postMessage(4); } catch (error) { console.log(error.name); } });`,
  });
  const real = execFileSync(process.execPath, [entry], { encoding: "utf8", env: {} }).trimEnd().split("\n");
  expect((await runScript(entry)).lines).toEqual(real);
  expect(real).toHaveLength(6);
});

test("a broadcast stays on its host", async () => {
  const entry = write({
    "main.js": `new BroadcastChannel("tabs").onmessage = ({ data }) => console.log(data === require("os").hostname());
      setTimeout(() => new BroadcastChannel("tabs").postMessage(require("os").hostname()), 10);`,
  });
  const { lines } = await simulate({ n1: guest(entry), n2: guest(entry) }, (control) => control.run(100_000));
  expect(lines).toEqual(["true", "true"]);
});
