---- MODULE Backup ----
\* Each variable is the latest version that has reached that stage.
EXTENDS Naturals
CONSTANT Max
VARIABLES written, copied, acknowledged

Init == written = 0 /\ copied = 0 /\ acknowledged = 0
Write(v) == v = written + 1 /\ written' = v /\ UNCHANGED <<copied, acknowledged>>
Copy(v) == v <= written /\ v > copied /\ copied' = v /\ UNCHANGED <<written, acknowledged>>
Acknowledge(v) == v <= copied /\ v > acknowledged /\ acknowledged' = v /\ UNCHANGED <<written, copied>>
Next == \E v \in 1..Max : Write(v) \/ Copy(v) \/ Acknowledge(v)

AcknowledgedIsCopied == acknowledged <= copied
====
