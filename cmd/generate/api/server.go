package main

import (
	"fmt"
	"slices"
	"strings"
)

const serverHeader = `
package rest

import (
	"net/http"

	"gatehouse/appliance/api"
)

// operations stands between the router and the handlers. Each method makes the checks that follow from the description,
// calls the handler that has the operation's name, and writes its result.
type operations struct{ s *Server }
`

// serverMethod returns an operation's method of the type operations. The order of its checks decides which error a
// request with several mistakes gets: the purpose, the body, the idempotency key, and then those of the handler.
func (e *endpoint) serverMethod() (string, error) {
	for _, option := range e.Handler {
		if !slices.Contains([]string{"own-key", "own-body", "large-body"}, option) {
			return "", fmt.Errorf("x-handler: unknown option %q; the options are listed above the paths", option)
		}
	}
	name, key := identifier(e.ID), "nil"
	var signature, args, body string
	var hasParams, passParams bool
	check := func(call string) { body += "if err := " + call + "; err != nil {\nreturn err\n}\n" }
	for _, a := range e.Parameters {
		switch {
		case a.In == "path":
			signature, args = signature+", "+a.variable()+" "+a.Schema.goType(), args+", "+a.variable()
		case a.Name == "Gatehouse-Version", a.Name == "Accept-Language", a.Name == "If-Match": // overlay.yaml removes them
		case a.Name == "Idempotency-Key":
			hasParams, key = true, "params.IdempotencyKey"
		case a.Name == "Purpose" && a.Required:
			hasParams = true
			check("checkPurpose(&params.Purpose)")
		case a.Name == "Purpose":
			hasParams, passParams = true, true
			check("checkPurpose(params.Purpose)")
		default:
			hasParams, passParams = true, true
		}
	}
	if hasParams {
		signature += ", params api." + name + "Params"
	}
	if passParams {
		args += ", params"
	}
	ownBody := slices.Contains(e.Handler, "own-body") || e.RequestBody != nil && e.RequestBody.goType() == ""
	switch {
	case ownBody:
	case e.RequestBody != nil:
		body, args = body+"var in "+e.RequestBody.goType()+"\n", args+", in"
		if slices.Contains(e.Handler, "large-body") {
			check("r.readPolicyJSON(&in)")
		} else if e.RequestBody.Required {
			check("r.readJSON(&in, maxJSON)")
		} else {
			check("r.readOptionalJSON(&in)")
		}
	case e.verb == "POST" || e.verb == "PUT":
		check("r.requireNoBody()")
	}
	if key != "nil" && !ownBody && !slices.Contains(e.Handler, "own-key") {
		check("r.checkKey()")
	}
	status, result := e.success()
	if call := "o.s." + e.ID + "(r" + args + ")"; result == "" {
		body += "return " + call
	} else {
		body += "out, err := " + call + "\nreturn respond[" + result + "](r, out, err)"
	}
	return strings.Join([]string{
		"\nfunc (o operations) " + name + "(w http.ResponseWriter, req *http.Request" + signature + ") {",
		"o.s.serve(w, req, " + status + ", " + key + ", func(r *request) error {", body, "})\n}\n"}, "\n"), nil
}
