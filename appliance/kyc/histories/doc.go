// Package histories has only tests. They play random histories of customers, fraudsters and staff on the real use cases and state, and
// check these invariants after every step:
//
//	rule 2 to rule 12  What that rule of docs/compliance/findings.md forbids does not happen.
//	service            What the page allows does happen: honest people pass, and staff can do their work.
//	ending             Two careful officers can put everything right. Each history ends with their doing so.
//	screening          Every customer is screened, and a judgement covers the facts that were judged.
//	secrecy            Operators and customers learn nothing of a finding.
//	erasure            Erasure stays erasure, also after a restore.
//	imports            An import adds to what is on file, makes only customers active, and can be repeated and undone.
//	figures            At the end, the reports show what the audit log has recorded.
//
// The model is a diary of what was shown and decided, and each rule is a function of it that answers yes, no or maybe. So it bounds
// decisions from both sides. From the product it learns only what a user sees: states, reasons, votes, links and statuses.
//
// The model is written from the page, and changes only when the page does. If a history fails, decide by the page who is wrong, and
// correct the product or the page. Never take an expectation from the product's code.
//
// A third of the histories begin at the command version before the newest, where the product only has to be safe, and are finalised on
// the way. A wallet's customer may have no face, so TestRandomWalletHistories has a smaller model. TestYearOfHonestCustomers measures
// what rule 2 costs.
//
// A history is a story with one sentence for each step. A failing one is shrunk and printed, with a plus before the steps of its ending.
// Add it to testdata/stories.txt, and it is played from then on. SEED=N plays one history, and HISTORIES=N that many from there.
// INVARIANT="rule 3" checks only that one. STORY plays only the stories with those words in their titles, and -v prints how they end.
package histories
