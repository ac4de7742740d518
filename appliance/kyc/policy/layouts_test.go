package policy_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/policy"
)

const serviceCard = "{name: service-card, base: iso-18013, titles: [Service card], fields: {number: {labels: [5, 4d], pattern: '[A-Z]\\d{6}'}}}"

func TestLayoutsAreChecked(t *testing.T) {
	for layouts, want := range map[string]string{
		serviceCard:                      "",
		serviceCard + ", " + serviceCard: "another layout is called service-card",
		strings.Replace(serviceCard, "titles", "title", 1): "title",
		"service-card": "layouts",
		"null":         "layout",
	} {
		_, _, err := policy.ReadSettings([]byte("format: 1\nlayouts: ["+layouts+"]\n"), nil)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", layouts, err, want)
		}
	}
}

func TestLayoutInTheForm(t *testing.T) {
	form, typed := newForm(t), policy.Rows{{serviceCard + "\r\n"}}
	text, err := form.Write([]byte("format: 1\n"), map[string]policy.Rows{"layouts": typed})
	if err != nil {
		t.Fatal(err)
	}
	s, _, err := policy.ReadSettings(text, nil)
	require.NoError(t, err, "%s", text)
	require.Len(t, s.Layouts, 1, "%s: Layouts", text)
	shown := form.Read(text)["layouts"].Rows
	for _, f := range form {
		if f.Path == "layouts" && (!f.Equal(shown, typed) || !strings.HasPrefix(shown[0][0], "name: service-card\nbase: iso-18013\ntitles:")) {
			t.Errorf("the form shows %q", shown)
		}
	}
	if _, err := form.Write(text, map[string]policy.Rows{"layouts": {{"name: ["}}}); err == nil {
		t.Error("broken YAML was written")
	}
}

const harbourSettings = `format: 1
layouts:
  - name: harbour
    base: captions
    titles: [Service card]
    fields:
      name: {captions: [Bearer]}
      other: {captions: [Sponsor]}
`

func TestLayoutMistakesNameTheLayoutKeyAndLine(t *testing.T) {
	for _, c := range []struct{ old, text, line, want string }{
		{"titles", "title", "line 5,", `layout "harbour": unknown key "title"; did you mean "titles"?`},
		{"[Bearer]", "Bearer", "line 7,", `layout "harbour": fields.name.captions must be a list`},
		{"Sponsor", "BEARER", "line 8,", `layout "harbour": fields.other.captions: "BEARER" is also a caption of name`},
		{"base: captions", "base: none", "line 4,", `layout "harbour": base: "none" must be one of`},
		{"name: harbour", "type: identity_card", "line 3,", "layout 1: name: "},
	} {
		_, _, err := policy.ReadSettings([]byte(strings.Replace(harbourSettings, c.old, c.text, 1)), around())
		if err == nil || !strings.HasPrefix(err.Error(), c.line) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s %s", c.text, err, c.line, c.want)
		}
	}
	if _, _, err := policy.ReadSettings([]byte(strings.Replace(harbourSettings, "Sponsor", "Bearer", 1)), nil); err != nil {
		t.Errorf("active settings with an ambiguous caption do not open: %v", err)
	}
}
