package anomaly

import (
	"fmt"

	"gatehouse/appliance/kyc/verification/statistics"
)

const (
	// minPart keeps a handful of events from raising an alarm, however unlikely they are.
	minPart = 5
	// minCustomers is the number of verifications below which one persistent person could cause all rejections.
	minCustomers = 20
	// minExpected is the number of events that a window must have room for at the limit to show a recovery.
	minExpected = 3
	// recovered is the part of the limit below which a share is clearly normal again.
	recovered = 2.0 / 3
	// minFraudHistory is the number of verifications in a week from which their fraud signals count as usual.
	minFraudHistory = 200
)

// rateRule limits a share of the verifications.
type rateRule struct {
	rate     func(statistics.Totals) statistics.Rate
	limit    float64
	minWhole uint64
	what     string
}

func errorRule() rateRule {
	return rateRule{statistics.Totals.ErrorRate, 0.01, minPart, "ended in an error"}
}

func attackRule() rateRule {
	return rateRule{statistics.Totals.AttackRate, 0.05, minCustomers, "were presentation attacks"}
}

func rejectionRule() rateRule {
	return rateRule{statistics.Totals.RejectionRate, 0.15, minCustomers, "were rejected"}
}

// fraudRule limits the fraud signals of all kinds. Honest customers cause some, and how many depends on the
// tenant's documents and cameras, so the limit is twice the usual share. Without one, nothing can exceed it.
func fraudRule(usual statistics.Rate) rateRule {
	limit := 1.0
	if share, _ := usual.Value(); usual.Whole >= minFraudHistory {
		limit = max(attackRule().limit, 2*share)
	}
	return rateRule{fraudRate, limit, minCustomers, "had a fraud signal"}
}

func fraudRate(t statistics.Totals) statistics.Rate {
	return statistics.Rate{Part: t.Suspected, Whole: t.Verifications}
}

func (r rateRule) share(w window) float64 {
	share, _ := r.rate(w.Totals).Value()
	return share
}

// judge looks at the windows from the shortest to the longest. The hour counts only as far as the last quarter of it
// agrees, so that a burst does not keep its alarm for an hour.
func (r rateRule) judge(recent []window) finding {
	lately := recent[quarterWindow]
	tells := float64(r.rate(lately.Totals).Whole)*r.limit >= minExpected
	for i, w := range recent {
		n, share := r.rate(w.Totals), r.share(w)
		if share <= r.limit {
			continue
		}
		certain := n.Part >= minPart && n.Whole >= r.minWhole && shareSurprise(share*float64(n.Whole), float64(n.Whole), r.limit) >= minSurprise
		over := certain
		if i == hourWindow {
			certain, over = certain && (!tells || r.share(lately) > r.limit), !tells || r.share(lately) > r.limit*recovered
		}
		if over {
			return finding{over, certain,
				fmt.Sprintf("%d of %d verifications %v %s (%.1f %%; the limit is %.0f %%)", n.Part, n.Whole, w, r.what, 100*share, 100*r.limit)}
		}
	}
	return finding{}
}
