package histories

// truth is what the page says about a claim. It is maybe where the page leaves the product a choice, or where the answer depends on
// something that the model does not know, such as the day on which retention deletes a template. "And" is min, and "or" is max.
type truth int

const (
	no truth = iota
	maybe
	yes
)

func (t truth) String() string { return [...]string{"no", "maybe", "yes"}[t] }

// allows reports whether the product's answer fits.
func (t truth) allows(answer bool) bool { return t == maybe || t == is(answer) }

func is(holds bool) truth { return between(holds, holds) }

func not(t truth) truth { return yes - t }

func surelyIf(holds bool) truth { return between(holds, true) }

func perhapsIf(holds bool) truth { return between(false, holds) }

func between(surely, possibly bool) truth {
	switch {
	case surely:
		return yes
	case possibly:
		return maybe
	}
	return no
}

func anyOf[T any](all []T, claim func(T) truth) (most truth) {
	for _, one := range all {
		most = max(most, claim(one))
	}
	return most
}
