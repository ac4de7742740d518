// Package histories has only tests. They play random histories of customers, fraudsters and staff on the real use
// cases and state, and check these invariants after every step:
//
//	A  A finding follows the reference, the face and the document.
//	B  One reference has one identity, and one document has one face.
//	C  A judgement covers the facts that were judged.
//	D  Every customer is screened until the relationship ends.
//	E  Operators and customers learn nothing of a finding.
//	F  Honest people are not punished.
//	G  Erasure stays erasure.
//	H  An import adds to what is on file, makes only customers active, and can be repeated and undone.
//	I  Only the person whom the bank has last established for a reference is its customer.
//	J  Honest customers are served, and staff can do their work.
//	K  Two careful officers can put everything right.
//
// The model knows who is who, and follows docs/compliance/findings.md. It must never take its expectations from the
// product's standing logic. It does not predict decisions, but bounds them from both sides: what certainly speaks
// against a session must hold it, and whatever holds a session must have a cause. For I, it keeps one owner for each
// reference. For K, each history gets an ending in which the officers close all cases, and the honest customers come again.
//
// A wallet's customer may have no face, and never replaces one. TestRandomWalletHistories therefore has a smaller model.
//
// A history is a story with one sentence for each step. A failing one is shrunk and printed, with a plus before
// the steps of its ending. Add it to testdata/stories.txt, and it is played from then on. SEED=N plays one history, and
// HISTORIES=N that many from there. INVARIANT=B checks only that one.
package histories
