package rewrite

// CountOperators returns how many of a model's nodes each operator has.
func CountOperators(model []byte) (map[string]int, error) {
	g, err := parseGraph(model, "")
	if err != nil {
		return nil, err
	}
	counts := map[string]int{}
	for _, n := range g.nodes {
		counts[n.op]++
	}
	return counts, nil
}
