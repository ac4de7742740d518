package service

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/base/access"
)

// A registry that hangs or lacks a package is named in the error, and blocks nothing.
func TestWhyNothingWasInstalled(t *testing.T) {
	soon, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	for _, c := range []struct {
		ctx  context.Context
		args []string
		why  string
	}{
		{soon, []string{"-c", "sleep 600 & wait"}, "registry-hangs"},
		{t.Context(), []string{"-c", "echo 404; exit 1"}, noPackage},
		{t.Context(), []string{"-c", "true"}, ""},
	} {
		why, err := install(c.ctx, t.TempDir(), "sh", c.args...)
		assert.Equal(t, c.why, why, "%q: why", c.args)
		assert.Equal(t, c.why == "", err == nil, "%q: whether install succeeds: %v", c.args, err)
	}
}

// Each role tries every operation, once, but those that would end the run.
func TestEachRoleTriesAll(t *testing.T) {
	var all []string
	for _, r := range access.Routes() {
		if r.Operation != "sealNode" && r.Operation != "setup" {
			all = append(all, r.Operation)
		}
	}
	slices.Sort(all)
	for _, role := range access.Roles() {
		var tried []string
		for _, one := range trials(role, usualCases) {
			tried = append(tried, one.operations...)
		}
		if slices.Sort(tried); !slices.Equal(tried, all) {
			t.Errorf("%s tries %q, and there are %q", role, tried, all)
		}
	}
}
