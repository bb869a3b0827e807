import { expect, test } from "vitest";
import { readJepsenLog } from "./jepsen-log.ts";

const read = (line: string) => [...readJepsenLog([`10\t:invoke\t:read\tnil\n${line}\n10\t:ok\t:read\t1\n`])];

test("a right-aligned process number is read", () => {
  expect(read(" 1\t:invoke\t:write\t2")[1]).toMatchObject({ process: 1, f: "write", value: 2 });
});

test.each(["1 :OK :read 1", "1 :okk :read 1", "1 ok :read 1", "1 :ok read 1", ":ok :read 1"])(
  "the damaged line %j is refused, not skipped",
  (line) => {
    expect(() => read(line)).toThrow(expect.objectContaining({ line: 2 }));
  },
);

test.each(["\tat jepsen.core$run.invoke(core.clj:12)", "INFO [2024-01-30 20:00:09,733] main - jepsen.core ok", ""])(
  "the log line %j is skipped",
  (line) => {
    expect(read(line)).toHaveLength(2);
  },
);
