package list_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/screening/list"
)

// The ids, names and hashes are those that release 0.7.0 gave. Judgements depend on them, even where its guess was wrong.
func TestStoredListsKeepTheirGuessedEncoding(t *testing.T) {
	for name, test := range map[string]struct {
		file string
		want []string
	}{
		"Windows-1252": {
			"sep=;\r\nid;type;name;birth_date\r\np-1;person;J\xfcrgen M\xfcller;1974-08-12\r\n",
			[]string{"p-1 Jürgen Müller e0bfe4a20c030acf"},
		},
		"Windows-1252 in the header": {
			"Name;Gr\xfcnde;Pr\xe9nom\nM\xfcller;x;Zo\xeb\n",
			[]string{"e-6c41b890371c Zoë Müller c840de259f6784c2"},
		},
		"UTF-8, and then Windows-1252": {
			"id,type,name\n1,person,Jürgen\n2,person,Jos\xe9\n",
			[]string{"1 JÃ¼rgen 8441d684bc58d0dc", "2 José 1cabf00176130659"},
		},
		"Thai": {
			"name\n\xb7\xb4\xca\xcd\xba\n",
			[]string{"e-c76a4b81983b ·´ÊÍº c6c597c7bf60d6e8"},
		},
		"UTF-16 without a mark": {
			strings.Join(strings.Split("id,type,name\n1,person,Zo\xeb\n", ""), "\x00") + "\x00",
			[]string{"1 Zoë 4bf1192dfc56a8f4"},
		},
	} {
		mapping, file := &list.Mapping{Salt: []byte("s")}, text("a", []byte(test.file))
		l, err := list.ReadMapped(t.Context(), nil, mapping, file)
		require.NoError(t, err, name)

		var got []string
		for _, e := range l.Entries {
			got = append(got, fmt.Sprintf("%s %s %x", e.ID, e.Names[0].Text, e.Sum[:8]))
		}
		assert.Equal(t, test.want, got, name)
		assert.True(t, list.IsOwnText(t.Context(), mapping, file), "%s: whether an import decodes it strictly", name)
	}
}

func TestOtherFormatsSayTheirEncoding(t *testing.T) {
	for _, file := range append(files("sdn.csv", "un.xml", "extended/ofsi.csv"), text("a.xlsx", []byte(workbookOf(t, "", sheetOf(""))))) {
		assert.False(t, list.IsOwnText(t.Context(), &list.Mapping{}, file), "whether %s is taken for a text of the bank", file.Name)
	}
}
