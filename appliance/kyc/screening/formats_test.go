package screening_test

import (
	"bytes"
	"slices"
	"testing"

	"gatehouse/store/command"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestListsAreNamedByTheirFiles(t *testing.T) {
	current := founded(t)
	extended := func(name string) map[string][]byte { return map[string][]byte{name: file(t, "extended/"+name)} }
	for _, c := range []struct {
		list  string
		files map[string][]byte
	}{
		{"ofac-consolidated", map[string][]byte{"cons_prim.csv": file(t, "sdn.csv"), "cons_comments.csv": []byte("\r\n")}},
		{"ofac-sdn", extended("sdn.xml")}, {"ofac-sdn", extended("sdn_enhanced.xml")}, {"eu", extended("eu.xml")}, {"uk", extended("uk.xml")},
		{"uk-ofsi", extended("ofsi.csv")}, {"seco", extended("seco.xml")}, {"us-csl", extended("csl.json")}, {"opensanctions", extended("entities.ftm.json")},
		{"opensanctions-peps", map[string][]byte{
			"targets.simple.csv": bytes.Join(bytes.SplitAfter(file(t, "extended/targets.simple.csv"), []byte("\n"))[:2], nil)}},
	} {
		l, err := current.deliver(officer(bank, "a"), "", c.files)
		require.NoError(t, err, c.list)
		assert.Equal(t, c.list, l.Name, "Name")
	}
}

// OFAC publishes cons_comments.csv without a byte. It is not stored.
func TestEmptyCommentsFile(t *testing.T) {
	w := founded(t)
	l := w.activated(bank, "", map[string][]byte{"cons_prim.csv": file(t, "sdn.csv"), "cons_comments.csv": nil})
	if slices.ContainsFunc(l.Active.Files, func(f *command.ListFile) bool { return f.Name == "cons_comments.csv" }) {
		t.Errorf("stored %v", l.Active.Files)
	}
	if _, err := w.deliver(officer(bank, "a"), "", map[string][]byte{"cons_prim.csv": file(t, "sdn.csv"), "cons_alt.csv": nil}); err == nil {
		t.Error("an empty file of aliases was accepted")
	}
}
