import { expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { isAdminMessage } from "./admin-protocol.ts";
import { ANSWER_PROPERTY, createKvClient } from "./client.ts";
import type { Outcome } from "./operation.ts";
import { KV_CLIENT_DEFAULTS } from "./options.ts";
import { type KvMessage, type KvReply, kvCodec, subjectOf } from "./protocol.ts";

/**
 * A client puts a value at a server that changes its right answers by `lie`: what it was told, and what was violated.
 */
async function putAt(lie: (reply: KvReply) => KvReply): Promise<{ outcome: Outcome | null; violated: string[] }> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "lie", engine });
    let outcome: Outcome | null = null;
    control.addHost({
      name: "n1",
      program: (host) => {
        const socket = host.net.open<KvMessage>({
          port: 7_001,
          codec: kvCodec,
          onMessage: (message, from) => {
            if (message.kind === "reply" || isAdminMessage(message)) return;
            const { request } = message;
            const subject = subjectOf(message, from);
            const rest = { status: "ok", value: null, isSwapped: true, session: 1, leader: 1 } as const;
            socket.send(from, lie({ kind: "reply", request, subject, ...rest }));
          },
        });
      },
    });
    control.addHost({
      name: "c1",
      program: async (host) => {
        const servers = [{ id: 1, address: { host: "n1", port: 7_001 } }];
        outcome = await createKvClient(host, { servers, settings: KV_CLIENT_DEFAULTS }).invoke({
          f: "put",
          key: "k",
          value: "v",
        });
      },
    });
    for (const name of ["n1", "c1"]) control.boot(name, true);
    await control.run(5_000_000);
    return { outcome, violated: control.world.properties.violations.map(({ property }) => property) };
  });
}

test("takes the answer to its own command", async () => {
  expect(await putAt((reply) => reply)).toEqual({ outcome: { type: "ok", value: null }, violated: [] });
});

test("the result of another client's registration, of another command, and of none violate the rule and are no answer", async () => {
  const another = { kind: "register", client: "c2:49152", registration: 1 } as const;
  const registered = await putAt((reply) => ({ ...reply, subject: another }));
  expect(registered.violated).toContain(ANSWER_PROPERTY);
  expect(registered.outcome?.type).toBe("fail");
  const isOfWrite = ({ subject }: KvReply) => subject?.kind === "write";
  const lies: readonly KvReply["subject"][] = [
    { kind: "write", session: 1, sequence: 2 },
    { kind: "write", session: 2, sequence: 1 },
    { kind: "get", key: "k" },
    null,
  ];
  for (const subject of lies) {
    const { outcome, violated } = await putAt((reply) => (isOfWrite(reply) ? { ...reply, subject } : reply));
    expect(violated).toContain(ANSWER_PROPERTY);
    expect(outcome?.type).toBe("info");
  }
});

test("a refusal need not name anything", async () => {
  const { outcome, violated } = await putAt((reply) => ({ ...reply, status: "retry", subject: null }));
  expect([outcome?.type, violated]).toEqual(["fail", []]);
});

test.each([
  [0, ["a", "b", "a", "b"]],
  [250_000, ["a", "a", "a", "b"]],
])("with a patience of %i us, a client asks silent servers in the order %j", async (patienceUs, expected) => {
  const asked: string[] = [];
  const servers = ["n1", "n2"].map((name, i) => ({ id: i + 1, address: { host: name, port: 7_001 } }));
  const settings = { ...KV_CLIENT_DEFAULTS, attemptTimeoutUs: 100_000, attemptsMax: 4, patienceUs };
  const silent = (host) => host.net.open({ port: 7_001, codec: kvCodec, onMessage: () => void asked.push(host.name) });
  const hosts = cluster({ n1: silent, n2: silent, user: (host) => createKvClient(host, { servers, settings }) });
  await play(hosts, (t) => t.on("user", (client) => client.invoke({ f: "get", key: "k" })));
  expect(asked.map((name) => (name === asked[0] ? "a" : "b"))).toEqual(expected);
});

test("a client repeats no request number of a closed one, whose port it may have", async () => {
  const requests = [];
  const servers = [{ id: 1, address: { host: "n1", port: 7_001 } }];
  const settings = { ...KV_CLIENT_DEFAULTS, attemptsMax: 1 };
  const onMessage = ({ request }) => void requests.push(request);
  const hosts = cluster({ n1: (host) => host.net.open({ port: 7_001, codec: kvCodec, onMessage }), user: () => {} });
  await play(hosts, (t) =>
    t.on("user", async (_, host) => {
      for (let i = 0; i < 3; i++) {
        const client = createKvClient(host, { servers, settings });
        await client.invoke({ f: "get", key: "k" });
        client.close();
      }
    }),
  );
  expect(new Set(requests).size).toBe(3);
});
