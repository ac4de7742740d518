package ruleset

import "errors"

// Errors of this package. The message names the rule and the place in it.
var (
	// ErrRules means that a document is not a valid rule set.
	ErrRules = errors.New("not a usable rule set")
	// ErrCost means that a rule set's estimated or actual cost exceeds the limit.
	ErrCost = errors.New("the rules cost too much to evaluate")
)
