------------------------------- MODULE BagsExt -------------------------------
\* Implements only the parts of this community module that the published specification uses.
EXTENDS Naturals, Bags

BagAdd(bag, element) == bag (+) SetToBag({element})

\* Adds one copy after the other to what was combined so far, `first` at the beginning.
RECURSIVE FoldBag(_, _, _)
FoldBag(combine(_, _), first, bag) ==
    IF bag = EmptyBag THEN first
    ELSE LET element == CHOOSE e \in DOMAIN bag : TRUE
         IN combine(FoldBag(combine, first, bag (-) SetToBag({element})), element)
==============================================================================
