---- MODULE Backup ----
EXTENDS Naturals
CONSTANT Max

(* --algorithm Backup
\* Each variable is the latest version that has reached that stage.
variables written = 0, copied = 0, acknowledged = 0;

process version \in 1..Max
begin
  Write:
    await self = written + 1;
    written := self;
  Copy:
    if self > copied then copied := self; end if;
  Acknowledge:
    if self > acknowledged then acknowledged := self; end if;
end process;
end algorithm; *)

AcknowledgedIsCopied == acknowledged <= copied
====
