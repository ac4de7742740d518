package main

import (
	"errors"
	"fmt"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"gatehouse/store/audit"
)

const routesHeader = `
package access

// Routes returns the operations of the API, in the order of openapi.yaml.
func Routes() []Route {
return []Route{
`

// endpoint is an operation of the description, with what the generated code needs of it.
type endpoint struct {
	verb, path string

	ID          string `yaml:"operationId"`
	Summary     string
	Parameters  []argument
	RequestBody *message `yaml:"requestBody"`
	Responses   map[string]message
	Roles       *[]string    `yaml:"x-roles"`
	While       tenantStates `yaml:"x-while"`
	Audit       audit.Action `yaml:"x-audit"`
	Traits      []string     `yaml:"x-traits"`
	Handler     []string     `yaml:"x-handler"`
	Client      clientMethod `yaml:"x-client"`
}

// tenantStates says whether an operation works in each restricted state of the caller's tenant. There is no default,
// so that whoever adds an operation decides.
type tenantStates struct {
	Suspended, Locked *bool
	RolledBack        bool `yaml:"rolled_back"` // optional, because only the ways out of that state need it
	OldData           bool `yaml:"old_data"`    // optional for the same reason
}

// argument is a parameter of an operation, or a reference to one.
type argument struct {
	Ref      string `yaml:"$ref"`
	Name, In string
	Required bool
	Schema   dataType
}

// variable returns the parameter's name in Go.
func (a argument) variable() string {
	if token.IsKeyword(a.Name) {
		return a.Name + "ID"
	}
	return strings.ToLower(a.Name[:1]) + identifier(a.Name)[1:]
}

// dataType is a schema, or a reference to one.
type dataType struct {
	Ref          string `yaml:"$ref"`
	Type, Format string
}

func (t dataType) goType() string {
	switch {
	case t.Ref != "":
		return "api." + path.Base(t.Ref)
	case t.Type == "integer" && t.Format == "int64":
		return "int64"
	}
	return map[string]string{"string": "string", "integer": "int", "boolean": "bool"}[t.Type]
}

// message is a request body or a response.
type message struct {
	Required bool
	Content  map[string]struct{ Schema dataType }
}

// goType returns the type of a message that is always JSON of a named schema, and "" for any other.
func (m *message) goType() string {
	if m == nil || len(m.Content) != 1 || m.Content["application/json"].Schema.Ref == "" {
		return ""
	}
	return m.Content["application/json"].Schema.goType()
}

// success returns the lowest status of a success, and the type that every success has, if there is one.
func (e *endpoint) success() (status, goType string) {
	for _, code := range slices.Sorted(maps.Keys(e.Responses)) {
		switch response := e.Responses[code]; {
		case code[0] != '2' && code != "101": // a WebSocket begins with 101
		case status == "":
			status, goType = code, response.goType()
		case response.goType() != goType:
			goType = ""
		}
	}
	return status, goType
}

// parameter returns the parameter of that name, or the zero value.
func (e *endpoint) parameter(name string) argument {
	if i := slices.IndexFunc(e.Parameters, func(a argument) bool { return a.Name == name }); i >= 0 {
		return e.Parameters[i]
	}
	return argument{}
}

// code is the unformatted source of the generated Go files, without their headers.
type code struct{ routes, server, client string }

func generate(description []byte) (c code, err error) {
	var doc struct {
		Paths      yaml.Node // a node keeps the order of its keys
		Components struct{ Parameters map[string]argument }
	}
	if err := yaml.Unmarshal(description, &doc); err != nil {
		return c, err
	}
	for pair := range slices.Chunk(doc.Paths.Content, 2) {
		var shared struct{ Parameters []argument }
		if err := pair[1].Decode(&shared); err != nil {
			return c, fmt.Errorf("%s: %w", pair[0].Value, err)
		}
		for item := range slices.Chunk(pair[1].Content, 2) {
			if item[0].Value == "parameters" {
				continue
			}
			e := &endpoint{verb: strings.ToUpper(item[0].Value), path: pair[0].Value}
			if err := item[1].Decode(e); err != nil {
				return c, fmt.Errorf("%s %s: %w", e.verb, e.path, err)
			}
			e.Parameters = slices.Concat(shared.Parameters, e.Parameters)
			for i, a := range e.Parameters {
				if a.Ref != "" {
					e.Parameters[i] = doc.Components.Parameters[path.Base(a.Ref)]
				}
			}
			route, err1 := e.route()
			server, err2 := e.serverMethod()
			client, err3 := e.clientMethod()
			if err := errors.Join(err1, err2, err3); err != nil {
				return c, fmt.Errorf("%s %s: %w", e.verb, e.path, err)
			}
			c = code{c.routes + route, c.server + server, c.client + client}
		}
	}
	return c, nil
}

// route returns an operation's row of the table. An unknown role or trait becomes an undefined
// identifier, which the compiler reports.
func (e *endpoint) route() (string, error) {
	if e.Roles == nil {
		return "", errors.New("x-roles is missing; write [] if the operation needs no credential")
	}
	if e.Audit != "" && !e.Audit.Valid() {
		return "", fmt.Errorf("x-audit: unknown action %q; add it to store/audit/actions.go", e.Audit)
	}
	if e.While.Suspended == nil || e.While.Locked == nil {
		return "", errors.New("x-while must say whether the operation works for a suspended and for a locked tenant, as in {suspended: true, locked: false}")
	}
	names := slices.Clone(e.Traits)
	if *e.While.Suspended {
		names = append(names, "while_suspended")
	}
	if e.While.RolledBack {
		names = append(names, "while_rolled_back")
	}
	if e.While.OldData {
		names = append(names, "while_old_data")
	}
	if *e.While.Locked {
		names = append(names, "while_locked")
	}
	roles, traits := "nil", "0"
	if len(*e.Roles) > 0 {
		roles = "[]Role{" + identifiers(*e.Roles, ", ") + "}"
	}
	if len(names) > 0 {
		traits = identifiers(names, " | ")
	}
	return fmt.Sprintf("{%q, %q, %q, %s, %q, %s},\n", e.ID, e.verb, e.path, roles, e.Audit, traits), nil
}

// identifiers joins the Go names of constants.
func identifiers(names []string, separator string) string {
	all := make([]string, len(names))
	for i, name := range names {
		all[i] = identifier(name)
	}
	return strings.Join(all, separator)
}

// identifier returns the Go name of a constant: tenant_admin is TenantAdmin.
func identifier(name string) (camel string) {
	for word := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '_' }) {
		camel += strings.ToUpper(word[:1]) + word[1:]
	}
	return camel
}
