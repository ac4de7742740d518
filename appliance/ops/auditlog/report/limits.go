package report

// Limits holds what a good verdict does not prove. The report repeats it, because it is filed without the verdict.
type Limits struct {
	Notes      []string // of the verdict
	Lost       int64    // events whose loss the auditor has accepted
	Unverified int64    // events before the range that the auditor has not verified
}

func (l *Limits) section() section {
	s := section{ID: "limits", Title: "What this does not prove"}
	if l.Lost > 0 {
		s.Text = append(s.Text, pluralise(l.Lost, "event is", "events are")+" lost. The auditor has accepted this loss.")
	}
	if l.Unverified > 0 {
		s.Text = append(s.Text, pluralise(l.Unverified, "earlier event was", "earlier events were")+" never verified.")
	}
	for _, note := range l.Notes {
		s.Items = append(s.Items, sanitise(note, maxMeta))
	}
	s.Items = append(s.Items, "no bundle shows that everything that happened was logged, and logged truthfully")
	return s
}
