package manual

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestURL(t *testing.T) {
	for ref, want := range map[string]string{
		"":                            "",
		"docs/runbook.md#no-majority": "/manual/runbook.html#no-majority",
		"docs/operations/backup.md":   "/manual/operations/backup.html",
		"docs/README.md":              Path + "index.html",
		"docs/spec/README.md":         Path + "spec/index.html",
		"README.md":                   Path + "about.html",
		"LICENSE":                     Path + "LICENSE.txt",
	} {
		if got := URL(ref); got != want {
			t.Errorf("URL(%q) = %q, want %q", ref, got, want)
		}
	}
}

func TestCitation(t *testing.T) {
	const ref = "docs/runbook.md#no-majority"
	text := Cite("start the node", ref)
	assert.Equal(t, "start the node. See 'gatehouse manual docs/runbook.md#no-majority'.", text, "text")
}
