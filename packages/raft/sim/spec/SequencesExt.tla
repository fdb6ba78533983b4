---------------------------- MODULE SequencesExt ----------------------------
\* Implements only the parts of this community module that the published specification uses.
EXTENDS Naturals, Sequences

IsPrefix(s, t) == Len(s) <= Len(t) /\ \A k \in 1..Len(s) : s[k] = t[k]

\* The last place from `from` to `to` where `test` holds; 0 when there is none.
SelectLastInSubSeq(s, from, to, test(_)) ==
    LET places == {k \in from..to : test(s[k])}
    IN IF places = {} THEN 0 ELSE CHOOSE k \in places : \A other \in places : other <= k
=============================================================================
