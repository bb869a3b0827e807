/** Which facts excuse an error or a wait. */
import { expect, test } from "vitest";
import { rpc } from "../../index.ts";
import { conflictReader } from "../../servers/traffic.ts";
import { keyValue } from "../index.ts";
import { echo, never, outcomeOf, PAUSE, QUICK, SECOND, seventh, throwing } from "./calls.fixture.ts";

const BURSTS = { hasBursts: true, isOpenLoop: false, runSize: 40, loadFactor: 1 };
const api = rpc(7000, ["call", "other"]);
const served = (server, more) =>
  echo(never, {
    server,
    participant: (host) => api.client(host, "n1"),
    writes: { other: () => [], call: () => [] },
    ...more,
  });
const kindsOf = async (...given) => {
  const { verdict, kinds } = await outcomeOf(...given);
  return verdict === "failed" ? kinds.join("\n") : verdict;
};

test("an error before the first fault fails the run, and a mistake gets no advice to list it", async () => {
  const { kinds, reason } = await outcomeOf(
    echo(() => undefined.name),
    [{ ...PAUSE, atUs: 2 * SECOND }],
  );
  expect(kinds).toEqual([expect.stringMatching(/^calls-succeed: call\(\) threw TypeError/)]);
  expect(reason).not.toContain("expectedErrors");
});

test("an expected error may be named by a class that sets no name", async () => {
  class ValidationError extends Error {}
  const expecting = (text) => kindsOf(echo(throwing(new ValidationError("bad")), { expectedErrors: [text] }));
  expect(await expecting("ValidationError")).toBe("held");
  expect(await expecting("OtherError")).toMatch(/^calls-succeed/);
});

const withDeadline = (host, us, work) =>
  Promise.race([work, host.timers.sleep(us).then(throwing(new Error("timed out")))]);
/** It serves one call at a time, also those whose callers have given up. */
const queueing = (workUs, deadlineUs) => (host) => {
  let last = Promise.resolve();
  return { call: () => withDeadline(host, deadlineUs, (last = last.then(() => host.timers.sleep(workUs)))) };
};
/** It has one slot for its pending request. */
const losingReplies = (host) => {
  let pending = null;
  const send = (resolve) => {
    pending = resolve;
    host.timers.after(2_000, () => pending());
  };
  return { call: () => withDeadline(host, SECOND / 4, new Promise(send)) };
};

test.each([
  ["behind other calls", queueing(60_000, 200_000), /^held$/],
  ["with a deadline of a few milliseconds", queueing(2_000, 5_000), /^held$/],
  ["on an idle system", losingReplies, /^calls-succeed/],
  ["that has not waited", () => ({ call: seventh(throwing(new Error("timed out"))) }), /^calls-succeed/],
])("a timeout %s", async (_, participant, expected) => {
  for (const isOpenLoop of [false, true]) {
    const scenario = echo(never, { participant, stress: true });
    const { kinds, verdict, tested } = await outcomeOf(scenario, [], { ...BURSTS, isOpenLoop });
    expect(kinds[0] ?? verdict).toMatch(expected);
    expect(tested.errors).toEqual([]);
  }
});

test("a conflict needs its standard words, and other work", async () => {
  const database = (words, hasJob) => (host) => {
    let isBusy = false;
    const call = async () => {
      if (isBusy) throw new Error(words);
      isBusy = true;
      await host.timers.sleep(20_000);
      isBusy = false;
    };
    const job = () => host.timers.after(3_000, () => call().then(job, job));
    if (hasJob) job();
    return { call };
  };
  const standard = "could not serialize access";
  const inBursts = (words) => echo(never, { stress: true, participant: database(words, false) });
  const excused = {
    verdict: "held",
    tested: { excused: { excusedErrors: expect.any(Number) }, errorsWithExcuse: [{ f: "call" }] },
  };
  expect(await outcomeOf(inBursts(standard), [], BURSTS)).toMatchObject(excused);
  expect(await outcomeOf(echo(never, { participant: database(standard, true) }))).toMatchObject(excused);
  expect(await kindsOf(inBursts("current transaction is aborted"), [], BURSTS)).toMatch(/^calls-succeed/);
  expect((await outcomeOf(echo(throwing(new Error(standard))))).reason).toContain("No other work overlapped it");
});

test("a function may start late, but it must start", async () => {
  const server = (startUs) => (host) => {
    let isUp = false;
    host.timers.after(startUs, () => void (isUp = true));
    api.serve(host, { other() {}, call: () => isUp || Promise.reject(new Error("no mail server")) });
  };
  for (const startUs of [2 * SECOND, 8 * SECOND]) expect(await kindsOf(served(server(startUs)))).toBe("held");
  expect(await kindsOf(served(server(1_000 * SECOND)))).toMatch(/^calls-succeed: call.*no mail server/);
});

/** Only the call that begins the set-up waits for it. */
const racingSetUp = (fail) => (host) => {
  let state = "new";
  const call = async () => {
    if (state === "opening") return fail(host);
    if (state === "open") return;
    state = "opening";
    await host.timers.sleep(20_000);
    state = "open";
  };
  return { call, other() {} };
};
const callsOf = (...names) =>
  [...names, ...Array(10).fill("other")].map((name) => {
    const isConcurrent = name.startsWith("+");
    return { process: 0, afterUs: isConcurrent ? 0 : 1_000, f: name.replace("+", ""), value: [], isConcurrent };
  });
const twoWrites = (participant, more) =>
  echo(never, { participant, stress: true, writes: { other: () => [], call: () => [] }, ...more });

test("a race on first use is no slow start", async () => {
  const participant = racingSetUp(throwing(new Error("EEXIST")));
  const kindsWith = (...names) => kindsOf(twoWrites(participant), [], BURSTS, callsOf(...names));
  expect(await kindsWith("other", "call", "+call")).toMatch(/EEXIST/);
  expect(await kindsWith("call", "+call")).toMatch(/EEXIST/);
});

test.each([
  ["client is not connected", 0, /^calls-succeed/],
  ["connect ECONNREFUSED", 2_000, /^held$/],
  ["the database system is starting up", 500_000, /^held$/],
])("beside a first call that succeeds, %j after %i us", async (words, afterUs, expected) => {
  const fail = (host) => Promise.resolve(afterUs && host.timers.sleep(afterUs)).then(throwing(new Error(words)));
  expect(await kindsOf(twoWrites(racingSetUp(fail)), [], BURSTS, callsOf("call", "+call"))).toMatch(expected);
});

test("a call in mayWait is load, unless it waits in vain", async () => {
  const kindsWith = (holding) => {
    const participant = (host) => {
      let count = 0;
      return { call: () => holding(host), other: () => ++count !== 2 || withDeadline(host, 50_000, never()) };
    };
    const scenario = twoWrites(participant, { mayWait: ["call"], timeoutUs: SECOND });
    return kindsOf(scenario, [], BURSTS, callsOf("other", "call", "+other"));
  };
  expect(await kindsWith((host) => host.timers.sleep(200_000))).toBe("held");
  expect(await kindsWith(never)).toMatch(/^calls-succeed: other/);
});

test("a write in mayWait that has thrown must wait or succeed again", async () => {
  const kindsWith = (untilUs, afterwards) => {
    const participant = (host) => {
      let call = () => 1;
      host.timers.after(2 * SECOND, () => void (call = throwing(new Error("closed"))));
      host.timers.after(untilUs, () => void (call = afterwards));
      return { call: () => call(), other() {} };
    };
    return kindsOf(twoWrites(participant, { stress: false, mayWait: ["call"] }), [PAUSE], { runSize: 40 });
  };
  for (const afterwards of [never, () => 1]) expect(await kindsWith(6 * SECOND, afterwards)).toBe("held");
  expect(await kindsWith(1_000 * SECOND, never)).toBe("writes-answer: call() keeps throwing");
});

test("a final read that waits leaves lost data untested", async () => {
  const limitsWith = async (get) => {
    const reading = { reads: { get: () => [] }, mayWait: ["get"], assert: () => true, timeoutUs: SECOND / 10 };
    return (await outcomeOf(echo(never, { ...reading, participant: () => ({ call() {}, get }) }))).happened.limits;
  };
  expect(await limitsWith(never)).toEqual([expect.stringContaining("the loss of data that only get() reads")]);
  expect(await limitsWith(() => 1)).toBeUndefined();
});

test("a function in mayWait may also wait after healing, and in the final reads", async () => {
  const filling = () => {
    let count = 0;
    return { call: () => ++count < 15 || never() };
  };
  expect(await kindsOf(echo(never, { participant: filling, mayWait: ["call"] }))).toBe("held");
  const polled = (host) => api.serve(host, { other() {}, call: seventh(never, () => 1) });
  const longPoll = { writes: { other: () => [] }, reads: { call: (random) => [random.below(99)] }, mayWait: ["call"] };
  expect(await kindsOf(served(polled, longPoll))).toBe("held");
  const participant = () => ({ other() {}, call: never });
  expect(await kindsOf(echo(never, { ...longPoll, participant, timeoutUs: SECOND }), [], { runSize: 40 })).toBe("held");
  const givingUp = () => ({ other() {}, call: throwing(new Error("no value yet")) });
  expect(await kindsOf(echo(never, { ...longPoll, participant: givingUp, expectedErrors: ["no value"] }))).toBe("held");
});

test("an error outside of any call makes a run without faults unknown", async () => {
  const unreadable = () => ({ toJSON: () => undefined.name });
  expect(await outcomeOf(echo(unreadable))).toMatchObject({
    verdict: "unknown",
    reason: expect.stringContaining("not in a call"),
  });
});

test("an assertion does not see the effects of the last writes", async () => {
  let effects = 0;
  const server = (host) => {
    effects = 0;
    api.serve(host, { other: () => void effects++, call: () => void effects++ });
  };
  const counting = served(server, { assert: (calls) => calls.length === effects });
  expect(await kindsOf(counting, [PAUSE])).toBe("held");
});

test("a prompt error answers a last write only if it is expected", async () => {
  const server = (host) => {
    let isOver = false;
    host.timers.after(2 * SECOND, () => void (isOver = true));
    api.serve(host, { other() {}, call: () => isOver && Promise.reject(new Error("the session has timed out")) });
  };
  expect(await kindsOf(served(server, { expectedErrors: ["session"] }), [PAUSE])).toBe("held");
  expect(await kindsOf(served(server), [PAUSE])).toBe("writes-answer: call() keeps throwing");
});

test("a client's state(key) is not compared, but its state() is", async () => {
  const store = rpc(7000, ["read", "write", "state"]);
  const having = (state) => {
    const server = (host) => {
      const values = new Map();
      store.serve(host, { read: (key) => values.get(key), write: (key, value) => void values.set(key, value), state });
    };
    return outcomeOf(keyValue({ ...QUICK, server, participant: (host) => store.client(host, "n1") }));
  };
  for (const state of [(key) => key.trim(), (key) => key])
    expect(await having(state)).toMatchObject({
      verdict: "held",
      warnings: [expect.stringContaining("may need arguments")],
    });
  expect((await having(Math.random)).kinds).toEqual(["states-converge: the states differ"]);
});

/** It serves one request at a time. */
const slowServer = (host) => {
  let last = Promise.resolve();
  api.serve(host, { other() {}, call: () => (last = last.then(() => host.timers.sleep(30_000))) });
};
const givingUp = (fail) => (host, request) => () => Promise.race([request(), host.timers.sleep(100_000).then(fail)]);
const failingAfterReply = (host, request) => {
  let open = 0;
  return async () => {
    open++;
    await request();
    await host.timers.sleep(2_000);
    if (open-- > 3) throw new Error("canceled");
  };
};

test.each([
  ["is a timeout, whatever its words", givingUp(throwing(new Error("canceled"))), /^held$/],
  ["is no timeout if it is a programming error", givingUp(() => undefined.name), /^calls-succeed/],
  ["is no timeout after the reply", failingAfterReply, /^calls-succeed/],
])("an error from a call's own timer %s", async (_, callOf, expected) => {
  const participant = (host) => {
    const client = api.client(host, "n1");
    return { call: callOf(host, () => client.call()) };
  };
  const scenario = echo(never, { stress: true, server: slowServer, participant });
  expect(await kindsOf(scenario, [], BURSTS)).toMatch(expected);
});

test("a server's last reply shows a conflict, also after the client has tidied up", () => {
  const command = (name) => `*1\r\n$${name.length}\r\n${name}\r\n`;
  const isConflictAfter = (...exchanges) => {
    const read = conflictReader();
    return exchanges
      .flatMap(([request, reply]) => [read(Buffer.from(request), true), read(Buffer.from(reply), false)])
      .at(-1);
  };
  const aborted = [command("EXEC"), "*-1\r\n"];
  const status = (code) => [
    "PUT /a HTTP/1.1\r\nContent-Length: 0\r\n\r\n",
    `HTTP/1.1 ${code} No\r\nContent-Length: 0\r\n\r\n`,
  ];
  expect(isConflictAfter(aborted, [command("QUIT"), "+OK\r\n"])).toBe(true);
  expect(isConflictAfter(aborted, [command("PING"), "+PONG\r\n"])).toBe(false);
  expect([409, 500].map((code) => isConflictAfter(status(code)))).toEqual([true, false]);
});
