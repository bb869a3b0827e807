import { expect, test } from "vitest";
import { outsideFaults } from "../../nemesis/kinds/outside.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { exchange } from "../../servers/kit/exchange.ts";
import { OutsideStore } from "./store.ts";
import { OutsideService } from "./service.ts";

/** Runs the script on a client. The service responds with the status that a call has as its body. */
function play(strict, script) {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "1", engine });
    control.world.effect = () => {};
    const service = new OutsideService({ strict, handler: ({ body }) => ({ status: Number(body) }) }, () => control);
    let result = null;
    const program = async (host) => {
      const call = (method, key, status = 200) => {
        const head = `${method} /a HTTP/1.1\r\nhost: pay.example\r\nidempotency-key: ${key}\r\ncontent-length: 3`;
        const statusOf = (bytes) => Number(String(bytes).split(" ")[1]);
        return exchange(host, { host: "outside", port: 443 }, Buffer.from(`${head}\r\n\r\n${status}`), statusOf);
      };
      const inject = (kind) => {
        outsideFaults(control).add({ kind, hosts: [], perMillion: 1e6, delayUs: 5e6 });
        return () => outsideFaults(control).clear();
      };
      result = await script({ call, inject, service, sleep: (seconds) => host.timers.sleep(seconds * 1e6) });
    };
    control.addHost({ name: "outside", program: service.program });
    control.addHost({ name: "app", program });
    for (const { name } of control.hosts) control.boot(name, true);
    await control.run(1e11);
    return result;
  });
}

test.each([
  ["a 500 is stored", ["POST", "k", 500], 0, [2, 1]],
  ["a failed validation is not stored", ["POST", "k", 400], 0, [1, 2]],
  ["a declined payment is stored", ["POST", "k", 402], 0, [1, 1]],
  ["a DELETE has no key", ["DELETE", "k"], 0, [1, 2]],
  ["a long key is rejected", ["POST", "k".repeat(256)], 0, [1, 0]],
  ["a key expires", ["POST", "k"], 90_000, [1, 2]],
])("with strict, %s", async (_, request, seconds, counts) => {
  const twice = async ({ call, sleep, service }) => {
    await call(...request);
    await sleep(seconds);
    await call(...request);
    return service.calls.length;
  };
  expect([await play(false, twice), await play(true, twice)]).toEqual(counts);
});

test("with strict, a repetition of a running call is a conflict", async () => {
  const overlap = async ({ call, inject, sleep }) => {
    inject("http-slow");
    const first = call("POST", "k");
    await sleep(1);
    return [await call("POST", "k"), await first, await call("POST", "k")];
  };
  expect(await play(true, overlap)).toEqual([409, 200, 200]);
  expect(await play(false, overlap)).toEqual([200, 200, 200]);
});

test("the 5xx of a call that took effect is replayed until the fault ends", async () => {
  const [first, ...others] = await play(true, async ({ call, inject, service }) => {
    const heal = inject("http-5xx-applied");
    const statuses = [await call("POST", "k"), await call("POST", "k")];
    heal();
    return [...statuses, await call("POST", "k"), service.calls.length];
  });
  expect([first >= 500, ...others]).toEqual([true, first, 200, 1]);
});

test.each([
  ["PUT PUT", "PUT 1"],
  ["DELETE DELETE", "DELETE 1"],
  ["PUT DELETE PUT", "PUT 1"],
  ["POST POST", "POST 2"],
])("the calls %s have the effects %s", async (methods, effects) => {
  const { state } = await play(false, async ({ call, service }) => {
    for (const method of methods.split(" ")) await call(method, "");
    return new OutsideStore(service).read();
  });
  expect(state.map(({ name, rows }) => `${name.split(" ")[0]} ${rows.length}`).join()).toBe(effects);
});
