package usertext_test

import (
	"testing"

	"gatehouse/appliance/base/usertext"
)

func TestOnlyControlsAreRefused(t *testing.T) {
	for _, c := range "\x00\t\r\n\x1b\x7f\u0085\u009b\u2028\u2029\u202a\u202e\u2066\u2069" {
		if s := "a" + string(c) + "b"; usertext.IsOneLine(s) || usertext.OneLine(s) != "a b" {
			t.Errorf("%U passes", c)
		}
	}
	if usertext.IsOneLine("\xff") || !usertext.IsOneLine(usertext.OneLine("\xff")) {
		t.Error("invalid UTF-8 passes")
	}
	for _, s := range []string{"", `","x":"`, "Zürich\u00a0Süd", "می\u200cخانه\u200f", "東京"} {
		if !usertext.IsOneLine(s) || usertext.OneLine(s) != s {
			t.Errorf("%q is refused", s)
		}
	}
}
