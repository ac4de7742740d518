package appliancetest

import (
	"bytes"
	"crypto/rand"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"
	"google.golang.org/protobuf/proto"

	"gatehouse/appliance/base/access"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/keys"
	"gatehouse/store/tenantfile"
)

// UnfinishedImport is the id of the tenant whose import Prepare leaves unfinished.
const UnfinishedImport = "ten_06c2t0e6o1qk5f3b2a1s9d8f7g"

// EmptyExport returns the decrypted export of a tenant that has one client and nothing else, and is named after its id.
func EmptyExport(t testing.TB, tenant string) *Body {
	t.Helper()
	return emptyExport(t, tenant, false)
}

func emptyExport(t testing.TB, tenant string, isTrial bool) *Body {
	t.Helper()
	origin := "clu_other/" + tenant + "/e1"
	secret, public, err := note.GenerateKey(rand.Reader, origin)
	require.NoError(t, err)
	var out bytes.Buffer
	signer, err1 := note.NewSigner(secret)
	w, err2 := tenantfile.NewWriter(&out, tenantfile.Manifest{
		ID:             "req_1",
		Cluster:        "clu_other",
		Tenant:         tenant,
		Name:           tenant,
		Origin:         origin,
		Created:        time.Now(),
		CommandVersion: command.Version,
		Keys:           []string{public},
		Trial:          isTrial,
		Tables:         []tenantfile.Table{{Name: "tenants", Rows: 1}, {Name: "clients", Rows: 1}},
	},
		&keys.TenantSecrets{Keys: []keys.TenantSecret{{Version: 1, Key: []byte(rand.Text() + "123456")}}})
	client := &command.Client{Id: id.New(id.Client, time.Now(), rand.Reader), Tenant: tenant, Name: "administrator"}
	own, err3 := proto.Marshal(&command.Tenant{Id: tenant, Name: tenant, CreatedNs: time.Now().UnixNano()})
	row, err4 := proto.Marshal(client)
	require.NoError(t, errors.Join(err1, err2, err3, err4))
	err1 = w.Row(tenantfile.Row{Table: "tenants", Key: []byte(tenant), Value: own})
	err2 = w.Row(tenantfile.Row{Table: "clients", Key: []byte(tenant + "\x00" + client.Id), Value: row})
	_, err3 = w.Finish(func(text string) ([]byte, error) { return note.Sign(&note.Note{Text: text}, signer) })
	require.NoError(t, errors.Join(err1, err2, err3))
	return &Body{Kind: "application/octet-stream", Bytes: out.Bytes()}
}

// importExample is Example for the routes that name the tenant of an import.
func importExample(t testing.TB, r access.Route, isTrial bool) (path string, body *Body, headers []string) {
	t.Helper()
	tenant := UnfinishedImport
	if r.Operation == "importTenant" {
		tenant = id.New(id.Tenant, time.Now(), rand.Reader)
		body = emptyExport(t, tenant, isTrial)
	}
	return strings.Replace(r.Path, "{tenant}", tenant, 1), body, nil
}

// CutImport sends an export without its end, which leaves its import unfinished.
func (c *Client) CutImport(t testing.TB, tenant string, export *Body) {
	t.Helper()
	c.Do(t, "PUT", "/v1/tenant-imports/"+tenant, &Body{Kind: export.Kind, Bytes: export.Bytes[:len(export.Bytes)-1500]}).Refused(t, "not-an-export")
}
