package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestComparison(t *testing.T) {
	const was = `{"id": "a", "audit": {"size": 1}, "reasons": [{"rule": "r"}]}`
	for is, differences := range map[string]int{
		`{"id": "a", "audit": {"size": 2}, "reasons": [{"rule": "r", "new": 1}], "new": 1}`: 0,
		`{"id": "b", "reasons": [{"rule": "s"}]}`:                                           2,
		`{"reasons": [{"rule": "r"}]}`:                                                      1,
		`{"id": "a", "reasons": []}`:                                                        1,
		`{"id": "a", "reasons": [{"rule": "r"}, {"rule": "r"}]}`:                            1,
		`{"id": ["a"], "reasons": {"rule": "r"}}`:                                           2,
	} {
		var c comparison
		c.walk("", decode[any](was), decode[any](is))
		assert.Len(t, c.differences, differences, "%s: differences", is)
	}
}
