package rest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/appliancetest"
)

func TestBadPackForms(t *testing.T) {
	t.Parallel()
	admin := appliancetest.NodeOf(t).Home.Admin
	part := func(name, text string) appliancetest.Part { return appliancetest.Part{Name: name, Bytes: []byte(text)} }
	file, sum := part("file", "PK\x03\x04 and nothing else"), part("sha256", strings.Repeat("0", 64))
	for says, parts := range map[string][]appliancetest.Part{
		"give either":       {part("name", "x"), file},
		"unknown part":      {part("pack", "x")},
		"appears twice":     {sum, sum},
		"64 hexadecimal":    {part("sha256", "abc"), file},
		"must be the last":  {file, sum},
		"has the SHA-256":   {sum, file},
		"no built-in pack":  {part("name", "x")},
		"not a model pack,": {part("file", "")},
	} {
		a := admin.Do(t, "POST", "/v1/models/import", appliancetest.Form(t, parts...))
		assert.Equal(t, 4, a.Status/100, "want %q: Status / 100", says)
		assert.Contains(t, a.Text(t, "detail"), says, "want %q", says)
	}
	if a := admin.Do(t, "GET", "/v1/models", nil).Want(t, 200); a.Text(t, "stage") != "none" {
		t.Errorf("a refused import has changed the stage: %s", a.Body)
	}
}
