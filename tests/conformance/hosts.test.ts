/** Edge cases on both hosts. Each lists all results of the simulation, and production must give one of them. */
import { Socket } from "node:dgram";
import { expect, onTestFinished, test, vi } from "vitest";
import { openClientHost } from "../../runtime/real/host.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { connecting, expectAgreement, handlersOf, type Side, type Step } from "./both-hosts.ts";

const X = Buffer.from("x");
const write: Step = ["a", (a) => a.connection.write(X)];
const end: Step = ["a", (a) => a.connection.end()];
const pause: Step = ["b", (b) => b.connection.pause()];
const close: Step = ["b", (b) => b.connection.close()];
const open = ({ host }: Pick<Side, "host">, port = 0) =>
  host.net.open({ port, codec: jsonCodec(), onMessage: () => {} });

const reuse: Step = [
  "a",
  ({ connection }) => {
    const bytes = Buffer.from("1");
    connection.write(bytes);
    connection.write(bytes.fill("2"));
  },
];

test.each<[string, Step[], ...string[]]>([
  ["a reused Buffer", [reuse], "|12"],
  ["a write before exit", [["a", (a) => [a.connection.write(X), a.host.exit("done")]]], "|x<end>"],
  ["one write to a closed peer", [close, write], "<end>|"],
  ["a write and an end to a closed peer", [close, write, end], "<end><closed>|"],
  ["two writes to a closed peer", [close, write, write], "<end><EPIPE>|"],
  ["a close with unread data", [pause, write, close], "<ECONNRESET>|"],
  ["an exit with unread data", [pause, write, ["b", (b) => b.host.exit("done")]], "<ECONNRESET>|"],
  [
    "a reset right behind data",
    [pause, write, ["b", (b) => [b.connection.write(X), b.connection.close()]]],
    "<ECONNRESET>|",
    "x<ECONNRESET>|",
  ],
  [
    "a reset during a pause",
    [pause, write, write, write, ["a", (a) => a.connection.reset()], ["b", (b) => b.connection.resume()]],
    "<ECONNABORTED>|xxx<ECONNRESET>",
  ],
])("both hosts agree on %s", async (_, steps, ...results) => {
  expect((await expectAgreement([...connecting(), ...steps])).map((it) => it.replaceAll("<open>", ""))).toEqual(
    results,
  );
});

test.each([{}, { clusterKey: "k".repeat(32) }])(
  "bytes arrive as a Uint8Array, and methods are callbacks: %j",
  async (key) => {
    const steps = connecting((b) => ({ onData: (bytes) => void b.seen.push(`${bytes}`), onEnd: b.connection.end }));
    expect(await expectAgreement([...steps, write, end], key)).toEqual(["<open><end><closed>|<open>120<closed>"]);
  },
);

test("an exit loses what exceeds the send buffer", async () => {
  const bytes = new Uint8Array(64 << 20);
  const steps = connecting((b) => {
    let count = 0;
    return {
      onData: ({ length }) => void (count += length),
      onEnd: () => void b.seen.push(count > 0 && count < bytes.length ? "a part" : `${count}`),
    };
  });
  steps.push(["a", (a) => [a.connection.write(bytes), a.connection.end(), a.host.exit("done")]]);
  expect(await expectAgreement(steps, { seeds: 2 })).toEqual(["<open>|<open>a part"]);
});

test.each<[string, (a: Side, b: Side) => unknown, string]>([
  ["an object as details", (a) => a.host.log("started", { port: 1 } as never), "ok"],
  ["details that throw", (a) => a.host.log("started", () => JSON.parse("{")), "ok"],
  ["details that are not JSON", (a) => a.host.log("started", () => 1n as never), "ok"],
  ["a task that is not async", (a) => a.host.spawn("task", (() => {}) as never), "ok"],
  [
    "timers that mean never",
    (a) =>
      [Number.MAX_SAFE_INTEGER, Number.MAX_VALUE].map((us) => a.host.timers.after(us, () => void a.seen.push("fired"))),
    "ok",
  ],
  [
    "a fraction for keep-alive",
    (a) => a.connection.setKeepAlive({ idleUs: 1e6 / 3, intervalUs: 1e6, probesMax: 3 }),
    "ok",
  ],
  ["a string for a connection", (a) => a.connection.write("x" as never), "TypeError"],
  ["a port that is a string", (a) => open(a, "7" as never), "RangeError"],
  ["an empty backlog", (a) => a.host.net.listen(0, (it) => handlersOf(a, it), { backlogMax: 0 }), "RangeError"],
  [
    "a negative timeout",
    (a, b) => a.host.net.connect(b.address, (it) => handlersOf(a, it), { timeoutUs: -1 }),
    "RangeError",
  ],
  [
    "a port out of range",
    (a) => a.host.net.connect({ host: "b", port: 70_000 }, (it) => handlersOf(a, it)),
    "EHOSTUNREACH",
  ],
])("both hosts treat %s alike", async (_, call, result) => {
  const attempt = async (a: Side, b: Side): Promise<unknown> => call(a, b);
  const step: Step = [
    "a",
    async (a, b) =>
      a.seen.push(
        await attempt(a, b).then(
          () => "ok",
          (error) => error.code ?? error.name,
        ),
      ),
  ];
  expect(await expectAgreement([...connecting(), step])).toEqual([`<open>${result}|<open>`]);
});

test("a file takes its bytes as they were at the call, also behind a sync, and refuses a string", async () => {
  const act = async ({ host, seen }: Side): Promise<void> => {
    const [file, bytes] = [await host.disk.open("/f", { create: true }), Buffer.from("1")];
    await Promise.all([
      file.append(bytes),
      file.writeAndSync(1, bytes.fill("2")),
      file.write(2, bytes.fill("3")),
      bytes.fill("?"),
    ]);
    const refusal = await file.append("de" as never).catch((error) => error.name);
    seen.push(`${refusal} ${await file.read({ offset: 0, length: 9 })}`);
  };
  expect(await expectAgreement([["a", act]], { hasDisk: true })).toEqual(["TypeError 49,50,51|"]);
});

test("the wall clock has whole milliseconds for some seeds", async () => {
  expect(await expectAgreement([["a", (a) => a.seen.push(`${a.host.clock.wallUs() % 1_000 === 0}`)]])).toEqual([
    "false|",
    "true|",
  ]);
});

test.each([
  ["datagram socket", (a: Side) => open(a)],
  ["listener", (a: Side) => a.host.net.listen(0, (it) => handlersOf(a, it))],
])("the next %s may or may not get the same port", async (_, bind) => {
  const act = (a: Side): void => {
    const first = bind(a);
    first.close();
    a.seen.push(`${bind(a).address.port === first.address.port}`);
  };
  expect(await expectAgreement([["a", act]], { seeds: 16 })).toEqual(["false|", "true|"]);
});

test("production makes room for the largest datagram, as macOS needs, and logs the first failed send", async () => {
  const sizing = vi.spyOn(Socket.prototype, "setSendBufferSize");
  vi.spyOn(Socket.prototype, "send").mockImplementation((...args) => Object(args.at(-1))(new Error("send EMSGSIZE")));
  onTestFinished(() => void vi.restoreAllMocks());
  const logged: string[] = [];
  const opened = await openClientHost({ onLog: ({ message }) => void logged.push(message) });
  const socket = open(opened);
  for (const type of ["first", "second"]) socket.send(socket.address, { type });
  await opened.close();
  expect(sizing.mock.calls[0]![0]).toBeGreaterThan(65_535);
  expect(logged).toEqual([expect.stringContaining("could not be sent: send EMSGSIZE")]);
});
