package console

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const connectorsTitle = "Connectors"

func (v *requestContext) connectorsPage() (*ui.Connectors, error) {
	d, err := v.Policies.Get(v.ctx(), v.who, state.Settings, nil)
	if err != nil {
		return nil, err
	}
	active, err := v.Policies.Connectors(v.ctx(), v.who, nil)
	if err != nil {
		return nil, err
	}
	all, err := v.Connectors.List(v.who, active)
	if err != nil {
		return nil, err
	}
	p := &ui.Connectors{Integration: v.newIntegration(), Manageable: v.mayOpen("addConnectorSecret")}
	if w := d.Standing.Waiting; w != nil {
		p.Waiting, p.Proposed = true, w.Number
	}
	for _, c := range all {
		one := ui.Connector{Name: c.Name, Active: c.Active != nil, Secrets: c.Secrets, Failures: c.Streak.Failures,
			FailedAt: c.Streak.At, Error: c.Streak.Error}
		if one.Active {
			one.Address, one.Send = policy.WithoutQuery(c.Active.URL), strings.ReplaceAll(strings.Join(c.Active.Send, ", "), "_", " ")
		}
		p.Connectors = append(p.Connectors, one)
	}
	return p, nil
}

// testConnector asks a connector as it is active, or as it is in the settings that await approval.
func (v *requestContext) testConnector() error {
	p, err := v.connectorsPage()
	if err != nil {
		return err
	}
	var draft *string
	if p.Waiting && v.typed("proposed") != "" {
		d, err := v.Policies.Get(v.ctx(), v.who, state.Settings, &p.Proposed)
		if err != nil {
			return err
		}
		draft = &d.Text
	}
	all, err := v.Policies.Connectors(v.ctx(), v.who, draft)
	if err != nil {
		return err
	}
	name := v.typed("connector")
	i := slices.IndexFunc(all, func(d connector.Definition) bool { return d.Name == name })
	if i < 0 {
		return problem.New(problem.BadValue, "these settings have no connector %.40q", name).WithAdvice("enter its address under Settings")
	}
	t, err := v.Connectors.Test(v.ctx(), v.who, all[i], nil, v.idem)
	if err != nil {
		return err
	}
	p.Tested = &ui.Trial{Passed: true, Text: fmt.Sprintf("The service answered after %.0f ms. The signal %s would be: %s. %s",
		t.Signal.Milliseconds, t.Signal.Name, t.Signal.Status, toSentence(t.Signal.Note))}
	if t.Failure != nil {
		p.Tested = &ui.Trial{Text: toSentence(t.Failure.Error())}
	}
	return v.render(connectorsTitle, p)
}

func (v *requestContext) addConnectorSecret() error {
	if err := v.checkFirstSubmission(); err != nil {
		return err
	}
	secret, err := v.Connectors.AddSecret(v.ctx(), v.who, v.typed("connector"), v.idem)
	if err != nil {
		return err
	}
	p, err := v.connectorsPage()
	if err != nil {
		return err
	}
	p.Secret = secret
	return v.render(connectorsTitle, p)
}

func (v *requestContext) dropConnectorSecret() error {
	p, err := v.connectorsPage()
	if err != nil {
		return err
	}
	// A form that is sent twice must not drop the new secret too.
	name := v.typed("connector")
	if !slices.ContainsFunc(p.Connectors, func(c ui.Connector) bool { return c.Name == name && strconv.Itoa(c.Secrets) == v.typed("secrets") }) {
		return problem.New(problem.BadValue, "the connector's secrets have changed since the page was opened").WithAdvice("look at them again")
	}
	return v.back("secret-dropped", v.Connectors.DropSecret(v.ctx(), v.who, name))
}
