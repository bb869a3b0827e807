import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import { simulate } from "../runtime/guests/run.fixture.ts";
import { smtpServer } from "../servers/smtp/server.ts";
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

test("the mail server rejects commands that are out of sequence", async () => {
  const commands = ["RCPT TO:<b@x>", "MAIL FROM:<a@x>", "DATA", "RCPT TO:<b@x>", "RSET", "DATA"];
  let replies = "";
  const client = async (host) => {
    await host.timers.sleep(1_000);
    const onData = (bytes) => void (replies += Buffer.from(bytes));
    const connection = await host.net.connect({ host: "n1", port: 25 }, () => ({ onData }));
    await host.timers.sleep(100_000);
    connection.write(Buffer.from(`${commands.join("\r\n")}\r\n`));
  };
  await simulate({ n1: smtpServer([]), c1: client }, (control) => control.run(1_000_000));
  expect(replies.match(/^\d+/gm)).toEqual(["220", "503", "250", "503", "250", "250", "503"]);
});
