/**
 * Sends the request of a step. It signs the request if required, and gives the response access to the mails and outside
 * calls that the application has sent since.
 */
import type { Address } from "../../sim/host.ts";
import type { ProgramHost } from "../definition.ts";
import { decoded } from "./flow.ts";
import { type HttpRequest, type Outgoing, type Pending, sendHttp } from "./http.ts";
import { valuesOfMail } from "./mail.ts";
import { signed } from "./signature.ts";
import type { SqlContext } from "./sql.ts";

/** How often to poll, and how long to wait, for a mail that a worker sends after the response. */
const MAIL_US = { poll: 100_000, max: 3_000_000 };

export function exchange(
  { host, layout, supervisor, timeoutUs }: SqlContext,
  to: Address,
  request: HttpRequest,
): Pending {
  const { sign } = request;
  const { env = {} } = (layout.nodes.find(({ name }) => name === to.host) ?? layout.front).definition as ProgramHost;
  if (sign !== undefined && !Object.hasOwn(env, sign.secret)) {
    const error = `${to.host} has no variable ${sign.secret} to sign with`;
    return { response: Promise.resolve({ status: null, error, isSent: false }), abort: () => {} };
  }
  const whole = sign === undefined ? request : signed(request, sign, env[sign.secret]!, host.clock.wallUs() / 1000);
  const { response, abort } = sendHttp(host, to, whole, timeoutUs);
  if (!layout.canSendMail) return { response, abort };
  const { mails, calls } = supervisor.outbox;
  const firstMail = mails.length;
  const firstCall = calls.length;
  const outgoing: Outgoing = {
    mail: () => {
      const all = mails.slice(firstMail);
      // Prefer mails to an address in the request, since other clients cause mail too. Take two, since a greeting may
      // precede the link.
      const own = all.filter((mail) => decoded(request.body ?? "").includes(mail.to));
      const values = (own.length > 0 ? own : all).slice(0, 2).map(valuesOfMail);
      return values.find(({ token, code }) => token ?? code) ?? values[0] ?? null;
    },
    calls: () => calls.slice(firstCall).map((call) => call.response.body),
    untilMail: async () => {
      for (let us = 0; us < MAIL_US.max && mails.length === firstMail; us += MAIL_US.poll)
        await host.timers.sleep(MAIL_US.poll);
    },
  };
  return { response: response.then((each) => (each.status === null ? each : { ...each, outgoing })), abort };
}
