---- MODULE Echo ----
VARIABLE reply
Reply == reply' = 0
Spec == reply = 0 /\ [][Reply]_reply
====
