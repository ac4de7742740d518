package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestReleaseRefusesTheStarterPack(t *testing.T) {
	assert.ErrorContains(t, checkModels([]byte(`{"name": "gatehouse-default-3", "id": "starter"}`)), "MODELS=DIR", "the starter pack")
	assert.NoError(t, checkModels([]byte(`{"name": "gatehouse-default-3", "id": "gatehouse-default"}`)), "the full pack")
}
