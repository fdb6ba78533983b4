---------------------------- MODULE FiniteSetsExt ----------------------------
\* Implements only the parts of this community module that the published specification uses.
EXTENDS Naturals

Max(numbers) == CHOOSE most \in numbers : \A number \in numbers : number <= most
Min(numbers) == CHOOSE least \in numbers : \A number \in numbers : least <= number
==============================================================================
