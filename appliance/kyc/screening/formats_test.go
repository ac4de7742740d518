package screening_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/problem"
)

// Files that 0.3.0 cannot parse are refused until the upgrade is finalised, because every node parses them.
func TestExtendedFilesNeedFinalisedUpgrade(t *testing.T) {
	old, current := foundedAt(t, 4), founded(t)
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
		_, err := old.deliver(officer(bank, "a"), "", c.files)
		if p := (*problem.Problem)(nil); !errors.As(err, &p) || !strings.Contains(fmt.Sprintf("%+v", *p), "finalise the upgrade first") {
			t.Errorf("%s at version 4: %v", c.list, err)
		}
		l, err := current.deliver(officer(bank, "a"), "", c.files)
		require.NoError(t, err, c.list)
		assert.Equal(t, c.list, l.Name, "Name")
	}
}

// OFAC publishes cons_comments.csv without a byte. It is not stored, so that 0.3.0 can read the list too.
func TestEmptyCommentsFile(t *testing.T) {
	w := foundedAt(t, 4)
	l := w.activated(bank, "", map[string][]byte{"cons_prim.csv": file(t, "sdn.csv"), "cons_comments.csv": nil})
	if len(l.Active.Files) != 1 {
		t.Errorf("stored %v", l.Active.Files)
	}
	if _, err := w.deliver(officer(bank, "a"), "", map[string][]byte{"cons_prim.csv": file(t, "sdn.csv"), "cons_alt.csv": nil}); err == nil {
		t.Error("an empty file of aliases was accepted")
	}
}
