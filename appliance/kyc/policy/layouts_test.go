package policy_test

import (
	"strings"
	"testing"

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
	if s, _, err := policy.ReadSettings(text, nil); err != nil || len(s.Layouts) != 1 {
		t.Fatalf("%s: %v", text, err)
	}
	shown := form.Read(text)["layouts"].Rows
	for _, f := range form {
		if f.Path == "layouts" && (!f.Equal(shown, typed) || !strings.Contains(shown[0][0], "\nname: service-card\n")) {
			t.Errorf("the form shows %q", shown)
		}
	}
	if _, err := form.Write(text, map[string]policy.Rows{"layouts": {{"name: ["}}}); err == nil {
		t.Error("broken YAML was written")
	}
}
