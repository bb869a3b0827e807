import { describe, expect, it } from "vitest";
import { type Body, counts, Script, type Send } from "./script.fixture.ts";

/** The first reminder begins the wait, and four more follow its end. */
const FIRST_ROUNDS = 1 + 16 + 4;
const REPETITION_ROUNDS = 1 + 32 + 4;
const MANY_ROUNDS = 100;

const piece: Send = ["b", { type: "part" }, [10]];
const origin = (seen: string, key = ""): object => ({ origin: new Map([[key, counts(seen)]]) });

/** In each round b sends `message`, and in every tenth the replica sends `sent`. */
function remind(script: Script, rounds: number, message: Body, sent: readonly Send[] = []): string | null {
  return script.repeat(rounds, (_, count) => script.round(count % 10 === 0 ? { sent } : {}).receive("b", message))
    .found;
}

describe("deltas", () => {
  const ack = { type: "ack" };
  const delta = (from: number): Send => ["b", { type: "delta", from, through: 2 }, [10]];
  const updated = (rules = {}): Script =>
    new Script({ mode: "deltas", ...rules }).update(1, {}).update(2, { seen: "a2", unacknowledgedCount: 2 });

  it("demands that an update is sent to a peer that is heard", () => {
    expect(remind(updated(), MANY_ROUNDS, ack, [delta(1)])).toBeNull();
    expect(remind(updated(), MANY_ROUNDS, { ...ack, have: 2 })).toBeNull();
    expect(remind(updated(), FIRST_ROUNDS - 1, ack)).toBeNull();
    expect(remind(updated(), FIRST_ROUNDS, ack)).toBe(
      "crdt-stalled: a for 20 rounds has sent b nothing that it can apply, though b has not acknowledged a#1/1.",
    );
    expect(remind(updated(), FIRST_ROUNDS, ack, [delta(2)])).toMatch(/^crdt-stalled/);
  });

  it("gives a repetition more time", () => {
    const offered = (): Script =>
      updated()
        .receive("b", ack, { sent: [delta(1)] })
        .round({ sent: [delta(1)] });
    expect(remind(offered(), REPETITION_ROUNDS - 1, ack)).toBeNull();
    expect(remind(offered(), REPETITION_ROUNDS, ack)).toMatch(/^crdt-stalled: a for 36 rounds/);
  });

  it("counts neither a pause nor a silent peer against a replica, but a timer that never fires", () => {
    const heard = (): Script => updated().receive("b", ack);
    const burst = (script: Script): string | null => script.repeat(20, () => script.receive("b", ack)).found;
    expect(remind(heard().wait(MANY_ROUNDS), 10, ack)).toBeNull();
    expect(burst(heard().repeat(MANY_ROUNDS, (script) => script.round()))).toBeNull();
    expect(heard().repeat(FIRST_ROUNDS, (script) => script.wait(1).receive("b", ack)).found).toMatch(/^crdt-stalled/);
  });

  it("demands a state for a peer that keeps asking for what no delta brings", () => {
    const want = (seen: string): Body => ({ type: "want", seen: counts(seen) });
    const holder = (): Script => new Script({ mode: "deltas" }).round({ seen: "c1" });
    expect(remind(holder(), MANY_ROUNDS, want(""), [piece])).toBeNull();
    expect(remind(holder(), MANY_ROUNDS, want("c1"))).toBeNull();
    expect(remind(updated(), MANY_ROUNDS, want(""), [delta(1)])).toBeNull();
    expect(remind(holder(), FIRST_ROUNDS, want(""))).toMatch(/has not answered b, which lacks c#1\/1/);
    const dropped = updated().round({ unacknowledgedCount: 1 });
    expect(remind(dropped, FIRST_ROUNDS, want(""))).toMatch(/has not answered b, which lacks a#1\/1/);
  });

  it("demands a request after digests of more updates, unless another transfer goes on", () => {
    const digest = { type: "digest", bytes: Uint8Array.of(1), ...origin("c1") };
    const start = (): Script => new Script({ mode: "deltas" });
    expect(remind(start(), MANY_ROUNDS, digest, [["b", { type: "want" }]])).toBeNull();
    expect(remind(start().round({ seen: "c2" }), MANY_ROUNDS, digest)).toBeNull();
    const busy = start().repeat(MANY_ROUNDS, (it) => it.round().receive("c", piece[1]).receive("b", digest));
    expect(busy.found).toBeNull();
    expect(remind(start(), FIRST_ROUNDS, digest)).toMatch(/has not followed up the summaries of b, which has c#1\/1/);
  });

  it("demands that a delta is applied once all that it may rest on has arrived", () => {
    const found = (fields: object): string | null =>
      remind(new Script({ mode: "deltas" }), FIRST_ROUNDS, { ...delta(1)[1], ...origin("b2"), ...fields });
    expect([found({ from: 2 }), found(origin("b2 c1")), found({ isSpoiled: true })]).toEqual([null, null, null]);
    expect(found({})).toMatch(/has not applied b#1\/1, which b keeps sending/);
  });
});

describe("operations", () => {
  const have = (durable: string, boot = 1): Body => ({ type: "have", durable: counts(durable), boot });
  const list = (actor: string, sequence: number, needs = ""): Body => ({
    type: "operations",
    entries: [{ actor, sequence, needs: counts(needs) }],
  });
  const holder = (): Script => new Script({ mode: "operations" }).round({ seen: "a1 c2" });

  it("demands a relay or a state for a peer that lacks the updates of others", () => {
    expect(remind(holder(), MANY_ROUNDS, have("a1"), [["b", list("c#1", 1)]])).toBeNull();
    expect(remind(holder(), MANY_ROUNDS, have("a1"), [piece])).toBeNull();
    expect(remind(holder(), FIRST_ROUNDS, have("a1"))).toMatch(/^crdt-stalled: .* b has not acknowledged c#1\/1/);
  });

  it("does not count operations that the peer can only hold back", () => {
    expect(remind(holder(), FIRST_ROUNDS, have("a1"), [["b", list("c#1", 2)]])).toMatch(/^crdt-stalled/);
    expect(remind(holder(), REPETITION_ROUNDS, have(""), [["b", list("a#1", 1, "c2")]])).toMatch(/^crdt-stalled/);
  });

  it("demands the data again for a wiped peer, even if that makes updates of its own", () => {
    const wiped = holder().receive("b", have("a1 c2"));
    const own = (counter: number): Body => ({ ...have("", 2), durable: { entries: [{ actor: "b#2", counter }] } });
    wiped.repeat(FIRST_ROUNDS, (_, count) => wiped.round().receive("b", own(count)));
    expect(wiped.found).toMatch(/^crdt-stalled: .* b has not acknowledged a#1\/1/);
  });

  it("owes nothing to a peer that is catching up, nor for a full round, nor of the peer's own updates", () => {
    const ahead = new Script({ mode: "operations" }).round({ seen: "a1 c500" });
    expect(ahead.repeat(MANY_ROUNDS, (_, count) => ahead.round().receive("b", have(`c${count}`))).found).toBeNull();
    expect(remind(holder(), MANY_ROUNDS, have("a1"), [["b", list("c#1", 2), [1000]]])).toBeNull();
    expect(remind(new Script({ mode: "operations" }).round({ seen: "b1" }), MANY_ROUNDS, have(""))).toBeNull();
  });

  it("demands that an operation is applied once its causes have arrived", () => {
    expect(remind(holder(), MANY_ROUNDS, list("b#1", 1, "c3"))).toBeNull();
    expect(remind(holder(), FIRST_ROUNDS, list("b#1", 1, "c2"))).toMatch(/has not applied b#1\/1/);
  });
});

describe("objects by key", () => {
  const root = (seen: string): Body => ({ type: "nodes", level: 0, nodes: [], ...origin(seen, "k") });
  const objects = (seen: string): Body => ({ type: "objects", records: [{ key: "k", seen: counts(seen) }] });
  const push: Send = ["b", objects("a1"), [10]];
  const updated = (copies = 0): Script =>
    new Script({ mode: "keyed" })
      .receive("b", root(""))
      .update(1, { objects: new Map([["k", counts("a1")]]) }, copies, "k");

  it("demands that an updated object is pushed to a peer that lacks it", () => {
    expect(remind(updated(), MANY_ROUNDS, root(""), [push])).toBeNull();
    expect(remind(updated(), MANY_ROUNDS, root("a1"))).toBeNull();
    expect(remind(updated(), FIRST_ROUNDS, root(""))).toMatch(/b has not acknowledged k\|a#1\/1/);
  });

  it("demands another push after the peer's restart only if a caller waits for copies", () => {
    const restarted = (copies: number): Script =>
      updated(copies).receive("b", { type: "have", acks: [{ key: "k", count: 1 }] });
    expect(remind(restarted(2), MANY_ROUNDS, root("a1"))).toBeNull();
    expect(remind(restarted(0), MANY_ROUNDS, { ...root(""), boot: 2 })).toBeNull();
    expect(remind(restarted(2), FIRST_ROUNDS, { ...root("a1"), boot: 2 })).toMatch(/^crdt-stalled/);
  });

  it("demands an answer to a comparison and to a request, and that an object is merged", () => {
    const holder = (): Script => new Script({ mode: "keyed" }).round({ objects: new Map([["k", counts("c1")]]) });
    expect(remind(holder(), MANY_ROUNDS, root("c2"), [["b", { type: "nodes", level: 1 }]])).toBeNull();
    expect(remind(holder(), FIRST_ROUNDS, root("c2"), [["b", root("")]])).toMatch(/has not followed up/);
    expect(remind(holder(), MANY_ROUNDS, { type: "want", keys: ["k"] }, [push])).toBeNull();
    expect(remind(holder(), MANY_ROUNDS, { type: "want", keys: ["other"] })).toBeNull();
    expect(remind(holder(), FIRST_ROUNDS, { type: "want", keys: ["k"] })).toMatch(/has not answered b/);
    expect(remind(holder(), MANY_ROUNDS, objects("c1"))).toBeNull();
    expect(remind(holder(), FIRST_ROUNDS, objects("c2"))).toMatch(/has not applied k\|c#1\/2/);
  });
});
