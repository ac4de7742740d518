package main

import (
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v4"
)

const clientHeader = `
package client

import (
	"context"
	"net/http"

	"gatehouse/appliance/api"
)
`

// clientMethod is the value of x-client, which openapi.yaml explains above its paths.
type clientMethod struct {
	Name, Note string
	Args       *[]string
}

// UnmarshalYAML accepts a name as short for a method without options.
func (m *clientMethod) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		return n.Decode(&m.Name)
	}
	type options clientMethod // without this method
	return n.Decode((*options)(m))
}

// clientArgs returns the names of the method's arguments: those that x-client lists, or else the idempotency key and
// all that the operation requires.
func (e *endpoint) clientArgs() (all []string) {
	if e.Client.Args != nil {
		return *e.Client.Args
	}
	if e.parameter("Idempotency-Key").Name != "" {
		all = append(all, "key")
	}
	for _, a := range e.Parameters {
		if a.Required && a.Name != "Gatehouse-Version" { // the client sends its version with every request
			all = append(all, a.Name)
		}
	}
	if e.RequestBody != nil {
		all = append(all, "body")
	}
	return all
}

// clientMethod returns the Go client's method for an operation, or "" if it has no x-client. Methods that send a form
// or receive a stream are written by hand.
func (e *endpoint) clientMethod() (string, error) {
	if e.Client.Name == "" {
		return "", nil
	}
	_, result := e.success()
	if result == "" || e.RequestBody != nil && e.RequestBody.goType() == "" {
		return "", errors.New("x-client needs named JSON schemas for the request and the response; write the method by hand")
	}
	var signature, options string
	for _, name := range e.clientArgs() {
		switch a := e.parameter(name); {
		case name == "key":
			signature, options = signature+", key string", options+".withKey(key)"
		case name == "body":
			signature, options = signature+", body "+e.RequestBody.goType(), options+".withJSON(body)"
		case strings.HasPrefix(name, "body."):
			field := strings.TrimPrefix(name, "body.")
			signature += ", " + field + " string"
			options += fmt.Sprintf(".withJSON(%s{%s: %s})", e.RequestBody.goType(), identifier(field), field)
		case name == "Purpose":
			signature, options = signature+", why api.Purpose", options+".withPurpose(why)"
		case a.In == "path":
			signature += ", " + a.variable() + " string"
		case a.In == "query":
			signature += ", " + a.variable() + " " + a.Schema.goType()
			options += fmt.Sprintf(".withQuery(%q, queryValue(%s))", a.Name, a.variable())
		default:
			return "", fmt.Errorf("x-client: %q is not key, body, Purpose or a parameter of the path or query", name)
		}
	}
	var segments []string
	for segment := range strings.SplitSeq(e.path[1:], "/") {
		if name, ok := strings.CutPrefix(segment, "{"); ok {
			segments = append(segments, argument{Name: strings.TrimSuffix(name, "}")}.variable())
		} else {
			segments = append(segments, fmt.Sprintf("%q", segment))
		}
	}
	fields := fmt.Sprintf("method: http.Method%s, path: []string{%s}", identifier(strings.ToLower(e.verb)), strings.Join(segments, ", "))
	doc := fmt.Sprintf("// %s calls %s %s: %s.\n", e.Client.Name, e.verb, e.path, e.Summary)
	if e.Client.Note != "" {
		doc += "// " + e.Client.Note + "\n"
	}
	return fmt.Sprintf("\n%sfunc (c *Client) %s(ctx context.Context%s) (*%s, error) {\nreturn doJSON[%[4]s](ctx, c, request{%s}%s)\n}\n",
		doc, e.Client.Name, signature, result, fields, options), nil
}
