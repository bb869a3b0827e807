import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import { application } from "./application.ts";

test.each(["plain", "starttls", "tls"])(
  "a program logs in to the mail server and sends a message: %s",
  async (mode) => {
    const scenario = application({
      name: "mails",
      hosts: {
        mail: { server: "smtp", argv: mode === "tls" ? ["--tls"] : [] },
        api: { entry: "./fixtures/mails.cjs", port: 80, argv: [mode] },
      },
      requests: { "POST /": {} },
      operations: 3,
    });
    const { properties } = await run(scenario, { seed: "1", plan: { format: 1, faults: [] } });
    expect(properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  },
);
