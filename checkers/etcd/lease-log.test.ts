import { expect, test } from "vitest";
import { LeaseLog } from "./lease-log.ts";
import { SECOND_US } from "./renewals.ts";
import { Story } from "./story.fixture.ts";

const expiry = { request: { ID: "7" }, expiredIn: 1 };
const revocation = { request: { ID: "7" } };
const left = (remaining_TTL: number) => ({ request: { checkpoints: [{ ID: "7", remaining_TTL }] } });

/** A lease of 9 s is granted at 0 s and renewed at 6 s; entries by the second in which they are applied. */
function objections(entries: { readonly [second: number]: { readonly request: object } }): number {
  const story = new Story();
  story.answered(0, "lease/grant", { TTL: 9 }, 1, { ID: "7", TTL: 9 });
  story.nowUs = 6 * SECOND_US;
  story.answered(0, "lease/keepalive", { ID: "7" }, 1, { ID: "7", TTL: 9 });
  const log = new LeaseLog();
  for (const [second, entry] of Object.entries(entries))
    log.add({ ...entry, refused: null }, Number(second) * SECOND_US);
  return log.check(story.evidence, 1_000).length;
}

test("a lease may be revoked at any time, and expire once its time is over", () => {
  expect([{ 7: revocation }, { 15: expiry }, { 14: expiry }].map(objections)).toEqual([0, 0, 1]);
});

test("a checkpoint has to be undone before a renewal is answered", () => {
  expect(objections({ 5: left(4), 6: left(0), 8: left(7) })).toBe(0);
  expect(objections({ 5: left(4), 8: left(7) })).toBe(1);
});
