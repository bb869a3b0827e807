/** Sends bytes to an emulator that runs as a guest. */
import { simulate } from "../../runtime/guests/run.fixture.ts";
import type { Program } from "../../sim/host.ts";

const START_US = 10_000_000;
const ANSWER_US = 1_000_000;

/** What the server answers to each text, each on a connection of its own, and what it prints. */
export async function sendEach(
  server: Program,
  port: number,
  texts: readonly string[],
): Promise<{ answers: string[]; lines: readonly string[] }> {
  const answers = texts.map(() => "");
  const client: Program = async (host) => {
    await host.timers.sleep(START_US);
    for (const [i, text] of texts.entries()) {
      const onData = (bytes: Uint8Array): void => {
        answers[i] += Buffer.from(bytes).toString("latin1");
      };
      const connection = await host.net.connect({ host: "n1", port }, () => ({ onData }));
      connection.write(Buffer.from(text, "latin1"));
      await host.timers.sleep(ANSWER_US);
    }
  };
  const { lines } = await simulate({ n1: server, c1: client }, (control) =>
    control.run(START_US + (texts.length + 1) * ANSWER_US),
  );
  return { answers, lines };
}
