// The patterns of RabbitMQ's tutorials. Each returns what its receivers got.
const { open } = require(`./${process.env.CLIENT}.cjs`);

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

async function routed(type, bindings, keys) {
  const received = bindings.map(() => []);
  for (const [i, patterns] of bindings.entries()) {
    const receiver = await open();
    await receiver.subscribe(type, patterns, (text) => received[i].push(text));
  }
  const sender = await open();
  for (const key of keys) await sender.publish(type, key, key);
  await sleep(1_000);
  return received;
}

const PATTERNS = {
  async workQueue() {
    const [slow, fast] = [[], []];
    for (const [done, ms] of new Map([
      [slow, 500],
      [fast, 10],
    ]))
      await (await open()).work("tasks", (text) => sleep(ms).then(() => void done.push(text)));
    const sender = await open();
    for (const task of ["a", "b", "c", "d"]) await sender.publish("", "tasks", task);
    await sleep(1_000);
    return { slow, fast };
  },
  publishAndSubscribe: () => routed("fanout", [[""], [""]], ["a", "b"]),
  routing: () => routed("direct", [["error"], ["info", "error"]], ["info", "error", "debug"]),
  topics: () =>
    routed("topic", [["*.orange.*"], ["*.*.rabbit", "lazy.#"]], ["a.orange.b", "lazy.pink.rabbit", "orange"]),
  async rpc() {
    await (await open()).serve("square", (text) => String(text * text));
    const client = await open();
    return Promise.all(["3", "4"].map((text) => client.call("square", text)));
  },
  async confirms() {
    const sender = await open();
    const confirmed = await Promise.all(Array.from({ length: 50 }, () => sender.publish("", "nowhere", "m")));
    return [confirmed.length, await sender.publish("missing", "", "m").catch(() => "failed")];
  },
};

exports.invoke = async ({ f }) => {
  const result = await PATTERNS[f]();
  return { type: "ok", result };
};
