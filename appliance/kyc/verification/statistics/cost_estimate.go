package statistics

import "time"

// The names of the parts of an estimate.
const (
	ComputeCost = "compute"
	StorageCost = "storage"
	ReviewCost  = "review"
)

// Usage is what the verifications of a period have used.
type Usage struct {
	Verifications   uint64
	Compute, Review time.Duration // of the workers, and of the reviewers
	Bytes           uint64        // of evidence
}

// CostEstimate is the cost of some usage. Its amounts per verification are 0 if there was no verification.
type CostEstimate struct {
	Currency               string
	Parts                  []CostPart
	Total, PerVerification float64
	Comparison             *float64 // the price per check that the tenant has entered, if any
}

// CostPart is one kind of cost.
type CostPart struct {
	Name                    string
	Amount, PerVerification float64
	Share                   float64 // of the total, from 0 to 1
}

// Estimate prices usage. Evidence is charged at once for all the months in which it will be stored, so that a
// verification bears its whole cost.
func (t *Tariff) Estimate(u Usage) *CostEstimate {
	e := &CostEstimate{Currency: t.Currency, Parts: []CostPart{
		{Name: ComputeCost, Amount: u.Compute.Hours() * t.ComputeHour},
		{Name: StorageCost, Amount: float64(u.Bytes) / 1e9 * float64(t.StorageMonths) * t.StorageGBMonth},
		{Name: ReviewCost, Amount: u.Review.Hours() * t.ReviewHour},
	}}
	for _, p := range e.Parts {
		e.Total += p.Amount
	}
	e.PerVerification = ratio(e.Total, float64(u.Verifications))
	for i := range e.Parts {
		p := &e.Parts[i]
		p.PerVerification, p.Share = ratio(p.Amount, float64(u.Verifications)), ratio(p.Amount, e.Total)
	}
	if price := t.PricePerCheck; price > 0 {
		e.Comparison = &price
	}
	return e
}

func ratio(part, whole float64) float64 {
	if whole == 0 {
		return 0
	}
	return part / whole
}
