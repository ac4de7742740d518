package client

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net/http"
	"slices"

	"gatehouse/appliance/api"
)

// CustomerRow is one row of an import. The API's description of CustomerImportForm says how it is encoded.
type CustomerRow struct {
	Import   string // empty for a dry run
	Row      []byte
	Proof    string
	Pictures map[string][]byte // by the name of their part
}

// ImportCustomer sends one row of an import. Sending it again changes nothing.
func (c *Client) ImportCustomer(ctx context.Context, row CustomerRow) (*api.ImportedCustomer, error) {
	parts := []formPart{{name: "row", text: string(row.Row)}}
	if row.Import != "" {
		parts = append(parts, formPart{name: "import", text: row.Import}, formPart{name: "proof", text: row.Proof})
	}
	for _, name := range slices.Sorted(maps.Keys(row.Pictures)) {
		file := bytes.NewReader(row.Pictures[name])
		parts = append(parts, formPart{name: name, file: &File{Name: name, Body: io.NewSectionReader(file, 0, file.Size())}})
	}
	r := request{method: http.MethodPut, path: []string{"v1", "customer-imports", "rows"}}
	return doJSON[api.ImportedCustomer](ctx, c, r.withForm(parts...))
}
