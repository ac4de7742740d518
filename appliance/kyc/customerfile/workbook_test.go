package customerfile

import (
	"archive/zip"
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAReferenceKeepsWhatWasReadBefore(t *testing.T) {
	text := func(s string) string { return `<c t="inlineStr"><is><t>` + s + `</t></is></c>` }
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, content := range map[string]string{
		"xl/workbook.xml":            `<workbook><sheets><sheet name="S" id="1"/></sheets></workbook>`,
		"xl/_rels/workbook.xml.rels": `<R><Relationship Id="1" Target="s.xml"/><Relationship Id="2" Type="styles" Target="f.xml"/></R>`,
		"xl/f.xml": `<S><numFmts><numFmt numFmtId="164" formatCode="\K-00000"/></numFmts>` +
			`<cellXfs><xf numFmtId="164"/><xf numFmtId="9"/></cellXfs></S>`,
		"xl/s.xml": `<S><row>` + text("name") + text("ref") + `</row><row>` + text("Anna Berg") + `<c><v>418</v></c></row>` +
			`<row>` + text("Bo Lind") + `<c s="1"><v>7</v></c></row></S>`,
	} {
		w, err := z.Create(name)
		require.NoError(t, err)
		_, err = w.Write([]byte(content))
		require.NoError(t, err)
	}
	require.NoError(t, z.Close())
	f, err := Read(t.Context(), "c.xlsx", b.Bytes(), Options{History: true}, time.Unix(2e9, 0))
	require.NoError(t, err)
	assert.Equal(t, []string{"K-00418", "00418"}, []string{f.Customers[0].Reference, f.Customers[0].EarlierReference}, "references")
	assert.Contains(t, f.Bad[0].Problem, `"0%"`, "problem of the reference that is a percentage")
}
