package ruleset_test

import "testing"

func TestRecent(t *testing.T) {
	const head = "format: 1\nname: bank\nversion: 1\nextends: default\n"
	rule := func(when string) string {
		return head + "rules: [{id: bank.one, when: '" + when + "', outcome: review, reason: bank.one, text: one}]\n"
	}
	for source, want := range map[string]string{
		rule(`value("face.match") < 0.5`):           "",
		rule(`failed("document.ghost")`):            "document.ghost",
		rule(`failed("subject.same_face")`):         "subject.same_face",
		rule(`age > 90`):                            "age",
		head + "without: [document.ghost.failed]\n": "document.ghost",
	} {
		if got := compiled(t, source).FindRecentFeature([]byte(source)).Name; got != want {
			t.Errorf("%q, want %q for\n%s", got, want, source)
		}
	}
}
