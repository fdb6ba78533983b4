----------------------------- MODULE CoreTraces -----------------------------
\* Checks that simulated runs of Raft cores are behaviors of the published specification.
\*
\* The module Traces is generated from the runs. Each step is an action with its arguments, as
\* inferred by spec-steps.ts. A wrong guess cannot let a wrong core pass: the specification must
\* allow each action, and `Is` compares the two states.
EXTENDS etcdraft, Traces

VARIABLES
    run,    \* the index of this trace
    at,     \* the index of the next step
    disk,   \* each server's durable term, vote and log
    writes  \* each server's pending writes, in order

diskVars == <<disk, writes>>

Steps == Traces[run].steps

-------------------------------------------------------------------------------
\* The specification writes and sends everything in one action, `Ready`. A core sends a message that
\* promises nothing immediately, and a promise once the promised state is on disk.

State(i) == [term |-> currentTerm[i], vote |-> votedFor[i], log |-> log[i]]

BeginWrite(i) ==
    /\ writes' = [writes EXCEPT ![i] = Append(@, State(i))]
    /\ UNCHANGED <<vars, disk>>

EndWrite(i) ==
    /\ disk' = [disk EXCEPT ![i] = Head(writes[i])]
    /\ writes' = [writes EXCEPT ![i] = Tail(@)]
    /\ UNCHANGED vars

IsKept(i, m) ==
    CASE m.mtype = AppendEntriesRequest -> TRUE
      [] m.mtype = RequestVoteRequest -> disk[i].term = m.mterm /\ disk[i].vote = i
      [] m.mtype = RequestVoteResponse ->
            m.mvoteGranted => disk[i].term = m.mterm /\ disk[i].vote = m.mdest
      [] m.mtype = AppendEntriesResponse ->
            m.msuccess => IsPrefix(SubSeq(log[i], 1, m.mmatchIndex), disk[i].log)

\* Promises of an earlier term are never sent.
SendKept(i) ==
    LET mine == {m \in DOMAIN pendingMessages : m.msource = i}
        old == {m \in mine : m.mterm < currentTerm[i]}
        sent == {m \in mine \ old : IsKept(i, m)}
        Only(chosen) == [m \in chosen |-> pendingMessages[m]]
    IN  /\ messages' = messages (+) Only(sent)
        /\ pendingMessages' = Only(DOMAIN pendingMessages \ (old \cup sent))
        /\ UNCHANGED <<serverVars, candidateVars, leaderVars, logVars, configVars, durableState>>

\* A crash loses everything that was only in memory, including the commit index. The published
\* `Restart` follows, which models only the length of the log.
Crash(i) ==
    /\ state' = [state EXCEPT ![i] = Follower]
    /\ log' = [log EXCEPT ![i] = disk[i].log]
    /\ commitIndex' = [commitIndex EXCEPT ![i] = 0]
    /\ durableState' = [durableState EXCEPT
        ![i].currentTerm = disk[i].term, ![i].votedFor = disk[i].vote, ![i].log = Len(disk[i].log)]
    /\ writes' = [writes EXCEPT ![i] = <<>>]
    /\ UNCHANGED <<messageVars, currentTerm, votedFor, candidateVars, leaderVars, configVars, disk>>

-------------------------------------------------------------------------------
\* Membership. The specification changes one member at a time and uses a configuration once it is
\* applied. The core uses joint consensus (section 6 of the paper) and the latest configuration in
\* its log. The following operators therefore replace those that define the voters.

LatestMembers(i) ==
    LET k == SelectLastInSubSeq(log[i], 1, Len(log[i]), LAMBDA entry : entry.type = ConfigEntry)
    IN  IF k = 0 THEN [index |-> 0, voters |-> Traces[run].initialVoters, outgoing |-> {}]
        ELSE [index |-> k] @@ log[i][k].value

\* Replaces `GetConfig`. Each server votes for itself, and `IsQuorum` decides whether that counts.
VotersAndSelf(i) == LatestMembers(i).voters \cup LatestMembers(i).outgoing \cup {i}

\* Replaces `GetLearners`. A joining node receives the log before any entry mentions it.
Anybody(i) == Server

IsQuorum(members, servers) ==
    LET IsMajority(voters) == Cardinality(servers \cap voters) * 2 > Cardinality(voters)
    IN  IsMajority(members.voters) /\ (members.outgoing = {} \/ IsMajority(members.outgoing))

\* Replaces `Quorum`, which actions evaluate only for the server that takes them.
QuorumOfActor(servers) ==
    LET members == LatestMembers(Steps[at].node)
    IN  {some \in SUBSET servers : IsQuorum(members, some)}

Reconfigure(i, members) ==
    LET now == LatestMembers(i) IN
    /\ now.index <= commitIndex[i]
    /\ \/ now.outgoing = {} /\ members.outgoing = now.voters
       \/ members = [voters |-> now.voters, outgoing |-> {}]
    /\ Replicate(i, members, ConfigEntry)
    /\ UNCHANGED <<messageVars, serverVars, candidateVars, leaderVars, commitIndex, configVars>>
    /\ UNCHANGED durableState

\* The published QuorumLogInv, for these quorums.
EachQuorumHasCommitted ==
    \A i \in Server :
        LET having == {j \in Server : IsPrefix(Committed(i), log[j])}
        IN  ~IsQuorum(LatestMembers(i), Server \ having)

-------------------------------------------------------------------------------
\* Every message carries a term. Pre-votes, read rounds and rejections carry nothing else that the
\* specification models.
HearOfTerm(i, term) ==
    /\ term > currentTerm[i]
    /\ BecomeFollowerOfTerm(i, term)
    /\ UNCHANGED <<messageVars, candidateVars, leaderVars, logVars, configVars, durableState>>

\* Receiving can take several actions: conflicting entries are removed one by one, new ones are
\* appended, and the reply is sent. A message that the specification has not sent is not received,
\* so a core that uses it will differ.
Hear(m) ==
    IF m \notin DOMAIN messages THEN UNCHANGED vars /\ at' = at + 1
    ELSE /\ Receive(m)
         /\ at' = IF CopiesIn(m, messages') < CopiesIn(m, messages) THEN at + 1 ELSE at

\* A core handles its messages to itself immediately.
HearOneself(i) ==
    LET own == {m \in DOMAIN messages : m.msource = i /\ m.mdest = i}
    IN  IF own = {} THEN UNCHANGED vars /\ at' = at + 1
        ELSE Receive(CHOOSE m \in own : TRUE) /\ at' = at

Is(i, core) ==
    /\ core = [
        role |-> state[i],
        term |-> currentTerm[i],
        vote |-> votedFor[i],
        lastIndex |-> Len(log[i]),
        lastTerm |-> LastTerm(log[i]),
        commitIndex |-> commitIndex[i],
        voters |-> LatestMembers(i).voters,
        outgoing |-> LatestMembers(i).outgoing]
    /\ UNCHANGED vars

-------------------------------------------------------------------------------
Published(s) ==
    CASE s.do = "Timeout" -> Timeout(s.node)
      [] s.do = "RequestVote" -> RequestVote(s.node, s.to)
      [] s.do = "BecomeLeader" -> BecomeLeader(s.node)
      [] s.do = "StepDownToFollower" -> StepDownToFollower(s.node)
      [] s.do = "ClientRequest" -> ClientRequest(s.node, s.value)
      [] s.do = "AppendEntries" -> AppendEntries(s.node, s.to, s.range)
      [] s.do = "AppendEntriesToSelf" -> AppendEntriesToSelf(s.node)
      [] s.do = "AdvanceCommitIndex" -> AdvanceCommitIndex(s.node)
      [] s.do = "DuplicateMessage" -> DuplicateMessage(s.message)
      [] s.do = "Restart" -> Restart(s.node)
      [] OTHER -> FALSE

OfCore(s) ==
    CASE s.do = "SendKept" -> SendKept(s.node)
      [] s.do = "Reconfigure" -> Reconfigure(s.node, s.members)
      [] s.do = "HearOfTerm" -> HearOfTerm(s.node, s.term)
      [] s.do = "Is" -> Is(s.node, s.core)
      [] OTHER -> FALSE

OfDisk(s) ==
    CASE s.do = "BeginWrite" -> BeginWrite(s.node)
      [] s.do = "EndWrite" -> EndWrite(s.node)
      [] s.do = "Crash" -> Crash(s.node)
      [] OTHER -> FALSE

TracesInit ==
    /\ run \in DOMAIN Traces
    /\ Init
    /\ at = 1
    /\ disk = [i \in Server |-> State(i)]
    /\ writes = [i \in Server |-> <<>>]

TracesNext ==
    /\ UNCHANGED run
    /\ IF at > Len(Steps) THEN UNCHANGED <<vars, diskVars, at>> \* Anywhere else it is a deadlock.
       ELSE LET s == Steps[at] IN
        \/ (Published(s) \/ OfCore(s)) /\ UNCHANGED diskVars /\ at' = at + 1
        \/ OfDisk(s) /\ at' = at + 1
        \/ s.do = "Hear" /\ Hear(s.message) /\ UNCHANGED diskVars
        \/ s.do = "HearOneself" /\ HearOneself(s.node) /\ UNCHANGED diskVars
=============================================================================
