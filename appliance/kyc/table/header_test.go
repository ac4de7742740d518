package table_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"gatehouse/appliance/kyc/table"
)

func hasName(row table.Header) bool { return slices.Contains(row.Cells, "name") }

func TestFirstHeader(t *testing.T) {
	for text, want := range map[string]table.Layout{
		"id,name\n1,Anna\n":       {Comma: ','},
		"sep=;\r\nid;name\r\n":    {Comma: ';', Skip: 1},
		"Customers\r\rid\tname\r": {Comma: '\t', Skip: 1},
		"id|name\n":               {Comma: '|'},
		"id;name\nid,name\n":      {Comma: ',', Skip: 1},
	} {
		header, _ := table.FirstHeader([]byte(text), hasName)
		assert.Equal(t, want, header.Layout, "the layout of %q", text)
	}
}

func TestWithoutAHeaderTheLikeliestRowIsReturned(t *testing.T) {
	header, found := table.FirstHeader([]byte("Customers, all\nNR;WHO\n1;Anna\n"), hasName)
	assert.False(t, found, "whether a header was found")
	assert.Equal(t, []string{"NR", "WHO"}, header.Cells, "the cells")
}

func FuzzFindHeader(f *testing.F) {
	f.Add([]byte("sep=;\r\n\"id\";name\r\n"))
	f.Fuzz(func(t *testing.T, head []byte) {
		if header, found := table.FirstHeader(head, hasName); found {
			assert.Contains(t, header.Cells, "name", "the cells")
			assert.Less(t, header.Offset, int64(len(head)), "the offset")
		}
	})
}
