package document

// WithBudget returns a reader with another budget for each picture.
func (r Reader) WithBudget(budget float64) *Reader {
	r.budget = budget
	return &r
}
