import { expect, test } from "vitest";
import { guestEtcd, lastStatus } from "./etcd.ts";

const STARTED = '{"message":"started"}';
const READY = '{"message":"ready to serve client requests"}';
const FULL = '{"message":"The disk of /app/n2.etcd/data is full."}';

test("a warning of a full disk neither ends nor shows the readiness of a member", () => {
  expect(lastStatus([STARTED, READY, FULL])).toBe(READY);
  expect(lastStatus([READY, STARTED, FULL])).toBe(STARTED);
});

test("a scenario that lists EVERY_KIND draws no faults of outside services", () => {
  expect(guestEtcd.faults.kinds.filter((kind) => kind.startsWith("http-"))).toEqual([]);
});
