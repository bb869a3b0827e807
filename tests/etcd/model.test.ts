/**
 * The model that judges histories against our store, which gives the answers of a real etcd (differential.test.ts): so
 * the model is etcd's, too.
 */
import { expect, test } from "vitest";
import { readEvidence } from "../../checkers/etcd/evidence.ts";
import { checkOrder } from "../../checkers/etcd/order.ts";
import { plain } from "../../checkers/etcd/requests.ts";
import { checkWatches } from "../../checkers/etcd/watches.ts";
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { Random } from "../../sim/random.ts";
import { EtcdError } from "../../systems/etcd/errors.ts";
import { METHODS } from "../../systems/etcd/handler.ts";
import { fromJson } from "../../systems/etcd/json.ts";
import { TestMember } from "../../systems/etcd/member.fixture.ts";
import { Grammar, type Known } from "./grammar.ts";

const SEEDS = 10;
const CALLS = 200;

/** What a client asks in a row, and a watch of everything that began before. */
async function historyOf(seed: string): Promise<readonly HistoryEvent[]> {
  const events: HistoryEvent[] = [];
  const add = (process: number, type: HistoryEvent["type"], f: string, value: PlainJson): unknown =>
    events.push({ index: events.length, timeUs: events.length, process, type, f, value });
  const member = new TestMember();
  const responses = await member.watch({ start_revision: 1, prev_kv: true });
  const known: Known = { revision: 1, compacted: 0, leases: new Set() };
  const grammar = new Grammar(new Random(seed, "model"), known);
  for (let i = 0; i < CALLS; i++) {
    const { method, request } = grammar.next();
    const asked = fromJson(METHODS[method][0], request) as Parameters<typeof member.call>[1];
    try {
      const answered = await member.call(method, asked);
      add(0, "invoke", method, plain(asked));
      add(0, "ok", method, { asked: plain(asked), answered: plain(answered) });
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
    }
    known.revision = member.store.mvcc.revision;
    known.compacted = Math.max(0, member.store.mvcc.compacted);
  }
  add(1, "invoke", "watch", null);
  const sent = responses
    .filter((response) => response.events.length > 0)
    .map((each) => ({ events: plain(each.events) }));
  add(1, "ok", "watch", { from: 1, progress: 0, responses: sent });
  return events;
}

test("the model gives the same answers and changes as the store, for requests of every kind", async () => {
  let judgedInAll = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const evidence = readEvidence(await historyOf(`model/${seed}`));
    const { violations, judged, skipped } = checkOrder(evidence);
    // The grammar has few values, and writes them often.
    expect(violations.map(({ message }) => message).filter((message) => !message.includes("written twice"))).toEqual(
      [],
    );
    expect(checkWatches(evidence)).toEqual([]);
    expect(skipped).toBe(0);
    judgedInAll += judged;
  }
  expect(judgedInAll).toBeGreaterThan(SEEDS * 50);
});
