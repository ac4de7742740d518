package list

import (
	"archive/zip"
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func showCell(code, kind, value string) (shown, unrendered string) {
	w := &workbook{formats: []numberFormat{{code: code}}, row: []cell{{Type: kind, Value: value}}}
	return w.shown(0, value)
}

func TestACellIsReadAsItIsShown(t *testing.T) {
	for _, c := range [][4]string{
		{`"K-"00000`, "", "418", "K-00418"},
		{`\K\-000`, "", "12345", "K-12345"},
		{`0000-0000`, "n", "12345678", "1234-5678"},
		{`000\.000" / A"`, "", "1234", "001.234 / A"},
		{`[Blue]0_);\(0\)`, "", "7", "7"},
		{`"C"General`, "", "7", "C7"},
		{`#,##0`, "", "418", "418"},
		{`#,##0`, "", "1234", "1234"},
		{`0.00`, "", "7", "7"},
		{`"K-"@`, "str", "a1", "K-a1"},
		{`"K-"000`, "str", "a1", "a1"},
	} {
		got, unrendered := showCell(c[0], c[1], c[2])
		assert.Equal(t, []string{c[3], ""}, []string{got, unrendered}, "cell %q", c)
	}
	for _, code := range []string{`"K-"#,##0`, `0%`, `[<=999]000;0-000`, `0.00E+00`, `# ?/?`, `"K"`, `h:mm`} {
		_, unrendered := showCell(code, "", "1234")
		assert.Equal(t, code, unrendered, "the format that is named")
	}
}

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
	f, err := ReadCustomers(t.Context(), "c.xlsx", b.Bytes(), CustomerOptions{History: true}, time.Unix(2e9, 0))
	require.NoError(t, err)
	assert.Equal(t, []string{"K-00418", "00418"}, []string{f.Customers[0].Reference, f.Customers[0].EarlierReference}, "references")
	assert.Contains(t, f.Bad[0].Problem, `"0%"`, "problem of the reference that is a percentage")
}

func FuzzShownCell(f *testing.F) {
	f.Add(`"K-"00\-0_);[Red]0;0;@`, "418")
	f.Fuzz(func(t *testing.T, code, value string) {
		if shown, unrendered := showCell(code, "", value); unrendered != "" {
			assert.Equal(t, value, shown, "a cell whose format is named")
		}
	})
}
