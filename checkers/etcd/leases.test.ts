import { expect, test } from "vitest";
import { checkHashes } from "./hashes.ts";
import { checkLeases } from "./leases.ts";
import { Story } from "./story.fixture.ts";

const SECOND_US = 1_000_000;
const NONE: ReadonlySet<string> = new Set();

/** A key with a lease of one second goes this long after the last renewal; nobody has deleted it. */
function goneAfter(
  us: number,
  options: {
    readonly revoked?: ReadonlySet<string>;
    readonly isGrantedAgain?: true;
    readonly next?: (story: Story) => void;
  } = {},
): readonly string[] {
  const story = new Story();
  story.answered(0, "lease/grant", { TTL: 1 }, 1, { ID: "7", TTL: 1 });
  story.does(0, "kv/put", { key: "k0", value: "a", lease: "7" });
  story.nowUs += SECOND_US / 2;
  story.answered(0, "lease/keepalive", { ID: "7" }, 2, { ID: "7", TTL: 1 });
  story.nowUs += us;
  const gone = { key: "k0", value: "", create_revision: 0, mod_revision: 3, version: 0, lease: "" };
  story.changes.set(3, [{ type: "DELETE", kv: gone }]);
  if (options.isGrantedAgain) story.answered(0, "lease/grant", { ID: "7", TTL: 9 }, 3, { ID: "7", TTL: 9 });
  options.next?.(story);
  story.watched(1, 1);
  return checkLeases(story.evidence, { driftPpmMax: 0, revoked: NONE, mayBeDeleted: () => false, ...options }).map(
    ({ message }) => message,
  );
}

test("accepts that a key goes once its lease has had its time since the last renewal, and rejects it before", () => {
  expect(goneAfter(SECOND_US)).toEqual([]);
  expect(goneAfter(SECOND_US / 2)).toEqual([
    expect.stringContaining("k0 was deleted with lease 7 at revision 3, before"),
  ]);
});

test("accepts that a key goes early with a lease that a client has ended", () => {
  expect(goneAfter(SECOND_US / 2, { revoked: new Set(["7"]) })).toEqual([]);
});

test("a later lease with the same id promises nothing for the earlier one, and excuses nothing", () => {
  expect(goneAfter(SECOND_US, { isGrantedAgain: true })).toEqual([]);
  expect(goneAfter(SECOND_US / 2, { isGrantedAgain: true })).toHaveLength(1);
});

test("a resignation accounts for the key of its own campaign, and for no later one", () => {
  const resigning = (rev: number) => (story: Story) =>
    story.answered(0, "election/resign", { leader: { key: "k0", rev } }, 3);
  expect(goneAfter(1, { next: resigning(2) })).toEqual([]);
  expect(goneAfter(1, { next: resigning(1) })).toHaveLength(1);
});

test("rejects a lease whose time to live has changed", () => {
  const next = (story: Story): void =>
    story.answered(0, "lease/timetolive", { ID: "7" }, 2, { ID: "7", grantedTTL: 2 });
  expect(goneAfter(SECOND_US, { next })).toEqual([expect.stringContaining("granted 1 s has a time to live of 2 s")]);
});

test("rejects members that hold different records at the same revision", () => {
  const hashes = (...found: readonly number[]): Story => {
    const story = new Story();
    story.add(0, "invoke", "hashes", null);
    const answers = found.map((hash, server) => ({ header: { revision: 5 + (server === 2 ? 1 : 0) }, hash, server }));
    story.add(0, "ok", "hashes", answers);
    return story;
  };
  expect(checkHashes(hashes(1, 1, 2).evidence)).toEqual([]);
  expect(checkHashes(hashes(1, 2, 2).evidence)).toMatchObject([{ property: "equal members" }]);
});
