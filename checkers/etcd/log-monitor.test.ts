import { expect, test } from "vitest";
import { EtcdLogMonitor } from "./log-monitor.ts";

type Entry = readonly [kind: string, request: object, revision: number, refused?: string];

function follow(...entries: readonly Entry[]): EtcdLogMonitor {
  const monitor = new EtcdLogMonitor();
  for (const [place, [kind, request, revision, refused = null]] of entries.entries())
    for (const host of ["n1", "n2"])
      monitor.applied({ host, index: place + 1, kind, request, refused, revision, compacted: -1, hash: null });
  return monitor;
}

const PUT: Entry = ["put", { key: "a", value: "x", lease: "7" }, 2];

test("knows what each entry of the log has changed", () => {
  const { log, violations } = follow(
    PUT,
    ["txn", { compare: [], success: [{ request_put: { key: "b", lease: "0" } }], failure: [] }, 3],
    ["delete_range", { key: "c" }, 3],
    ["put", { key: "c" }, 3, "etcdserver: requested lease not found"],
    ["lease_revoke", { ID: "7" }, 4],
  );
  expect(violations).toEqual([]);
  expect(
    [...log.entries].map(([revision, changes]) => [revision, changes.map(({ type, kv }) => `${type} ${kv.key}`)]),
  ).toEqual([
    [2, ["PUT a"]],
    [3, ["PUT b"]],
    [4, ["DELETE a"]],
  ]);
});

test("rejects a store whose revision is not what the log leads to", () => {
  expect(follow(PUT, ["lease_revoke", { ID: "7" }, 2]).violations).toMatchObject([
    { message: "n1 is at revision 2 after entry 2 (lease_revoke), but the log implies revision 3." },
  ]);
});

test("rejects what an alarm should have refused, a refusal without an alarm, and a member that is corrupt", () => {
  const alarm = (action: string, type = "NOSPACE"): Entry => ["alarm", { action, memberID: "1", alarm: type }, 1];
  const refused: Entry = ["put", { key: "a" }, 1, "etcdserver: mvcc: database space exceeded"];
  const found = (...entries: readonly Entry[]): string => follow(...entries).violations[0]?.message ?? "";
  expect(found(alarm("ACTIVATE"), refused, ["delete_range", { key: "c" }, 1], alarm("DEACTIVATE"), PUT)).toBe("");
  expect(found(alarm("ACTIVATE"), PUT)).toContain("was applied while the alarm NOSPACE was active");
  expect(found(refused)).toContain("was refused without cause");
  expect(found(alarm("ACTIVATE", "CORRUPT"))).toContain("member 1 is corrupt");
});

test.each([
  [2, 0],
  [3, 1],
])("a command of a session counts once: revision %i after its repetition", (last, violations) => {
  const monitor = new EtcdLogMonitor();
  const put = {
    host: "n1",
    kind: "put",
    request: { key: "a" },
    session: "7/1",
    refused: null,
    compacted: -1,
    hash: null,
  };
  monitor.applied({ ...put, index: 1, revision: 2 });
  monitor.applied({ ...put, index: 2, revision: last });
  expect(monitor.violations).toHaveLength(violations);
});

test("rejects a command that is done in a session whose lease has ended", () => {
  const monitor = follow(["lease_revoke", { ID: "7" }, 1]);
  const put = { host: "n1", kind: "put", request: { key: "a" }, refused: null, compacted: -1, hash: null };
  monitor.applied({ ...put, index: 2, revision: 2, session: "8/1" });
  monitor.applied({ ...put, index: 3, revision: 3, session: "7/1" });
  expect(monitor.violations).toMatchObject([
    { message: "Entry 3 (put at n1) was applied in a session that had ended." },
  ]);
});
