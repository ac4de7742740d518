package manual

import "testing"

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
	if text != "start the node. See 'gatehouse manual docs/runbook.md#no-majority'." {
		t.Error(text)
	}
	if advice, got := CutCitation(text); advice != "start the node." || got != ref {
		t.Errorf("%q, %q", advice, got)
	}
	if advice, got := CutCitation("run 'gatehouse unseal'."); advice != "run 'gatehouse unseal'." || got != "" {
		t.Errorf("%q, %q", advice, got)
	}
}
