package table

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func showCell(code, kind, value string) (shown, unrendered string) {
	w := &Workbook{formats: []numberFormat{{code: code}}, row: []cell{{Type: kind, Value: value}}}
	return w.Shown(0, value)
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

func FuzzShownCell(f *testing.F) {
	f.Add(`"K-"00\-0_);[Red]0;0;@`, "418")
	f.Fuzz(func(t *testing.T, code, value string) {
		if shown, unrendered := showCell(code, "", value); unrendered != "" {
			assert.Equal(t, value, shown, "a cell whose format is named")
		}
	})
}
