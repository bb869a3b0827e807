import { expect, test } from "vitest";
import { openLsm } from "../../systems/lsm/lsm.ts";
import { MemoryDisk } from "../../systems/lsm/memory-disk.fixture.ts";
import { REFUSALS } from "./refusals.ts";

test.each(REFUSALS.map((refusal, number) => [number, ...refusal]))(
  "the LSM tree refuses the bad call %i with %s",
  async (_, code, call) => {
    const { host } = new MemoryDisk();
    const lsm = await openLsm(host, "/db");
    await expect((async () => call(lsm, host))()).rejects.toMatchObject({ code });
  },
);
