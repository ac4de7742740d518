package main

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/review/wording"
	"gatehouse/appliance/web/console"
)

// operation is what the API's description adds to a route.
type operation struct {
	access.Route `yaml:"-"`
	Summary      string
	Tags         []string
	FourEyes     string `yaml:"x-four-eyes"`
}

func (o operation) String() string { return plain(o.Summary) + ": " + code(o.Method+" "+o.Path) }

func writeRoles(p *page) error {
	tags, operations, err := readOperations(p)
	if err != nil {
		return err
	}
	p.text(`# Roles

Every API client and console user has one or more roles, and may do what any of them allows. The credential also determines
the tenant: another tenant's data is treated as if it did not exist.`)
	p.table("role", "in the console", "purpose")
	for _, r := range access.Roles() {
		if wording.RolePurpose(r) == "" {
			return fmt.Errorf("wording.RolePurpose lacks the role %s", r)
		}
		p.row(code(string(r)), wording.Role(r), wording.RolePurpose(r))
	}
	p.text(`An operator is [not told](session-details.md#what-an-operator-is-not-told) of screening findings
or other suspicions. Operators can be [limited to their branch](../integrate/clients.md#limit-a-credential).

## Four eyes

These operations take effect only after a second, independent person has approved them.
[Four-eyes approval](../compliance/rules.md#four-eyes-approval) says who counts as one. The promotion of a
[standby](../operations/standby.md), which is no API operation, also needs two people.`)
	p.table("operation", "when")
	for _, o := range operations {
		if o.FourEyes != "" {
			p.row(o.String(), o.FourEyes)
		}
	}
	p.text("## Console pages\n\nAn action on a page needs the same role as the API operation that does its work.")
	startMatrix(p, "page")
	for name, route := range console.MenuPages {
		addToMatrix(p, name, route)
	}
	p.text(`## API operations

The command line uses these operations too. A tick admits a role to the operation; some operations then limit what it sees or
does. For example, an operator is not shown [signals that suggest fraud](signals.md).`)
	for _, tag := range tags {
		p.text("### " + strings.ToUpper(tag[:1]) + tag[1:])
		startMatrix(p, "operation")
		for _, o := range operations {
			if slices.Contains(o.Tags, tag) {
				addToMatrix(p, o.String()+o.remark(), o.Route)
			}
		}
	}
	return nil
}

func (o operation) remark() string {
	switch {
	case o.FourEyes != "":
		return " ([four eyes](#four-eyes))"
	case len(o.Roles) == 0 && !o.HasTrait(access.Own):
		return " (needs no credential)"
	case o.HasTrait(access.Probe):
		return " (yes or no needs no credential)"
	}
	return ""
}

func startMatrix(p *page, what string) {
	head := []string{what}
	for _, r := range access.Roles() {
		head = append(head, strings.ReplaceAll(string(r), "_", " "))
	}
	p.table(head...)
}

func addToMatrix(p *page, what string, route access.Route) {
	cells := []string{what}
	for _, r := range access.Roles() {
		cells = append(cells, tick(access.Caller{Roles: []access.Role{r}}.CanAccess(route)))
	}
	p.row(cells...)
}

// readOperations returns the API's tags, and the routes that the server enforces with their descriptions.
func readOperations(p *page) (tags []string, all []operation, err error) {
	text, err := p.readSource("appliance/api/openapi.yaml")
	if err != nil {
		return nil, nil, err
	}
	var api struct {
		Tags  []struct{ Name string }
		Paths map[string]map[string]yaml.Node
	}
	if err := yaml.Unmarshal(text, &api); err != nil {
		return nil, nil, err
	}
	for _, t := range api.Tags {
		tags = append(tags, t.Name)
	}
	for _, r := range access.Routes() {
		var o operation
		node := api.Paths[r.Path][strings.ToLower(r.Method)]
		if err := node.Decode(&o); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", r.Operation, err)
		}
		if len(o.Tags) != 1 || !slices.Contains(tags, o.Tags[0]) {
			return nil, nil, fmt.Errorf("%s needs one of the tags at the top of openapi.yaml", r.Operation)
		}
		o.Route = r
		all = append(all, o)
	}
	return tags, all, nil
}
