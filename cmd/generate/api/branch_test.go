package main

import (
	"bytes"
	"slices"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
)

func TestBranchDescription(t *testing.T) {
	text, err := branchDescription(description(t))
	require.NoError(t, err)
	branch, err := openapi3.NewLoader().LoadFromData(text)
	require.NoError(t, err, "resolving every reference")
	require.NoError(t, branch.Validate(t.Context()))

	var allowed, described []string
	for _, route := range access.Routes() {
		if slices.Contains(route.Roles, access.Operator) {
			allowed = append(allowed, route.Operation)
		}
	}
	for _, item := range branch.Paths.Map() {
		for _, operation := range item.Operations() {
			described = append(described, operation.OperationID)
		}
	}
	assert.ElementsMatch(t, allowed, described, "the operations of an operator")

	var unused []string
	for name := range branch.Components.Schemas {
		if !bytes.Contains(text, []byte(`"#/components/schemas/`+name+`"`)) {
			unused = append(unused, name)
		}
	}
	assert.Equal(t, []string{"WebhookMessage"}, unused, "the schemas that nothing refers to")
}
