/**
 * A client that requests a ticket with fetch from a random server. The variable DESKS lists the servers' host names.
 */
const desks = (process.env["DESKS"] ?? "").split(" ");
const PATIENCE_MS = 500;

export async function invoke(): Promise<object> {
  const desk = desks[Math.floor(Math.random() * desks.length)];
  try {
    const answer = await fetch(`http://${desk}:8080/tickets`, {
      method: "POST",
      signal: AbortSignal.timeout(PATIENCE_MS),
    });
    const { ticket } = (await answer.json()) as { ticket: string };
    return { type: "ok", value: ticket };
  } catch (error) {
    return { type: "info", error: (error as Error).name };
  }
}
