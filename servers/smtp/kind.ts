/** The server kind for SMTP: a mail server that accepts messages and delivers none. */
import type { ServerKind } from "../kind.ts";
import { SMTP_COMPARE, SMTP_PORT, SMTP_TLS, smtpServer } from "./server.ts";

export const SMTP: ServerKind = {
  title: "SMTP",
  port: SMTP_PORT,
  host: "mail",
  detection: {
    ports: [SMTP_PORT, 465, 587, 1025, 2525],
    flagsFor: ({ port }) => [...(port === 465 ? [SMTP_TLS] : []), SMTP_COMPARE],
  },
  program: ({ definition }, { onMail }) => smtpServer(definition.argv ?? [], onMail),
};
