package audit

import "strings"

// Category groups actions in an auditor's report.
type Category int

// The categories, in the order of the report.
const (
	CategoryVerification Category = iota + 1
	CategoryDocument
	CategoryFace
	CategoryScreening
	CategoryDecision
	CategoryReview
	CategoryAccess
	CategoryDeletion
	CategorySignIn
	CategorySettings
	CategoryKeys
	CategoryOther
)

// Category returns the category of a. If actionDescriptions sets none, the category follows from the action's
// prefix, so actions from later releases also have one.
func (a Action) Category() Category {
	if c := a.lookup().category; c != 0 {
		return c
	}
	for _, f := range [...]struct {
		prefix   string
		category Category
	}{
		{"session.", CategoryVerification}, {"consent.", CategoryVerification},
		{"document.", CategoryDocument},
		{"face.", CategoryFace}, {"liveness.", CategoryFace}, {"duplicate.", CategoryFace}, {"template.", CategoryFace}, {"blocklist.", CategoryFace},
		{"connector.query", CategoryScreening}, {"monitoring.", CategoryScreening},
		{"screening.", CategoryScreening}, {"decision.", CategoryDecision}, {"review.", CategoryReview}, {"access.", CategoryAccess},
		{"subject.erase.", CategoryDeletion}, {"retention.", CategoryDeletion},
		{"auth.", CategorySignIn}, {"authz.", CategorySignIn},
		{"config.", CategorySettings}, {"rules.", CategorySettings}, {"list.", CategorySettings}, {"model.", CategorySettings}, {"tenant.", CategorySettings},
		{"user.", CategorySettings}, {"client.", CategorySettings}, {"webhook.", CategorySettings}, {"setup.", CategorySettings},
		{"cluster.", CategorySettings}, {"connector.change", CategorySettings}, {"connector.test", CategorySettings},
		{"node.member.", CategorySettings}, {"upgrade.", CategorySettings}, {"trust.", CategorySettings},
		{"key.", CategoryKeys}, {"seal.", CategoryKeys},
	} {
		if strings.HasPrefix(string(a), f.prefix) {
			return f.category
		}
	}
	return CategoryOther
}
