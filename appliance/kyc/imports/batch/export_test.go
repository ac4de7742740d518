package batch

// SetEarlierReference makes the first row one whose cell release 0.6.0 has read differently.
func (r *Run) SetEarlierReference(reference string) { r.customers[0].EarlierReference = reference }
