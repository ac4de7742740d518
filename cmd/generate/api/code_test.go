package main

import (
	"strings"
	"testing"
)

func TestGenerate(t *testing.T) {
	const (
		json    = "{required: true, content: {application/json: {schema: {$ref: '#/B'}}}}"
		never   = "x-while: {suspended: false, locked: false}, "
		open    = never + "x-roles: [], "
		answers = open + "responses: {'200': " + json + "}, "
		key     = "{name: Idempotency-Key, in: header}"
		purpose = "{name: Purpose, in: header, required: true}"
		checked = "; err != nil {\nreturn err\n}\n"
	)
	for _, c := range [][2]string{
		{never + "x-roles: [tenant_admin, auditor], x-audit: seal.seal, x-traits: [sealed, local]",
			`{"a", "PUT", "/a", []Role{TenantAdmin, Auditor}, "seal.seal", Sealed | Local},`},
		{open, `{"a", "PUT", "/a", nil, "", 0},`},
		{"x-roles: [], x-while: {suspended: true, locked: false}", `nil, "", WhileSuspended},`},
		{"x-roles: [], x-while: {suspended: false, locked: true}", `nil, "", WhileLocked},`},
		{"x-roles: []", "PUT /a: x-while must say"},
		{"x-roles: [], x-while: {suspended: true}", "PUT /a: x-while must say"},
		{"x-role: [auditor]", "PUT /a: x-roles is missing"},
		{"x-roles: [auditor], x-audit: no.such", `unknown action "no.such"`},

		{answers + "x-client: A", "A(ctx context.Context) (*api.B, error)"},
		{open + "x-client: A, responses: {'204': {}}", "write the method by hand"},
		{answers + "x-client: {name: A, args: [limit]}", `"limit" is not key, body`},
		{answers + "x-client: {name: A, args: [limit]}, parameters: [{name: limit, in: query, schema: {type: integer}}]",
			`.withQuery("limit", queryValue(limit))`},
		{answers + "x-client: A, parameters: [" + purpose + ", " + key + "]", "A(ctx context.Context, key string, why api.Purpose)"},
		{answers + "x-client: {name: A, args: [body.text]}, requestBody: " + json, "}.withJSON(api.B{Text: text})"},

		{answers + "parameters: [" + key + ", " + purpose + "], requestBody: " + json, "checkPurpose(&params.Purpose)" + checked +
			"var in api.B\nif err := r.readJSON(&in, maxJSON)" + checked + "if err := r.checkKey()" + checked + "out, err := o.s.a(r, in)"},
		{answers + "x-handler: [own-key], parameters: [" + key + "]", "r.requireNoBody()" + checked + "out, err := o.s.a(r)"},
		{open + "x-handler: [own-body], responses: {'204': {}}", "204, nil, func(r *request) error {\nreturn o.s.a(r)"},
		{answers + "x-handler: [own]", `unknown option "own"`},
	} {
		all, err := generate([]byte("paths: {/a: {parameters: [], put: {operationId: a, " + c[0] + "}}}"))
		got := all.routes + all.server + all.client
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c[1]) {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
}
