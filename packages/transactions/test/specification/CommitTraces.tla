---------------------------- MODULE CommitTraces ----------------------------
\* Checks that the published specification of two-phase commit allows every step in `Traces`.
EXTENDS TwoPhase, Naturals, Sequences, Traces

VARIABLES run, at  \* The index of the current trace, and of its next step.

all == <<rmState, tmState, tmPrepared, msgs, run, at>>

Take(action, rm) ==
  CASE action = "RMPrepare" -> RMPrepare(rm)
    [] action = "RMChooseToAbort" -> RMChooseToAbort(rm)
    [] action = "RMRcvCommitMsg" -> RMRcvCommitMsg(rm)
    [] action = "RMRcvAbortMsg" -> RMRcvAbortMsg(rm)
    [] action = "TMRcvPrepared" -> TMRcvPrepared(rm)
    [] action = "TMCommit" -> TMCommit
    [] action = "TMAbort" -> TMAbort

Init == TPInit /\ run \in 1..Len(Traces) /\ at = 1

Next ==
  \/ /\ at <= Len(Traces[run])
     /\ Take(Traces[run][at][1], Traces[run][at][2])
     /\ at' = at + 1
     /\ UNCHANGED run
  \/ at > Len(Traces[run]) /\ UNCHANGED all

Consistent == TC!TCConsistent
=============================================================================
