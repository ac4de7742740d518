package console

import (
	"cmp"
	"strconv"
	"strings"

	"gatehouse/appliance/kyc/screening"
	"gatehouse/store/state"
	"gatehouse/ui"
)

const rescreeningTitle = "Rescreening of all customers"

func (v *requestContext) rescreeningPage() (*ui.FullRescreening, error) {
	f, err := v.Screening.FullRescreening(v.ctx(), v.who)
	if err != nil {
		return nil, err
	}
	paused := f.Stage() == screening.Paused
	p := &ui.FullRescreening{
		Summary:         f.Summary(),
		Pending:         f.IsPending(),
		MayChange:       v.who.CanAccess(v.pages["controlRescreening"].Route),
		MayStart:        paused || f.GetStartedNs() == 0,
		MayPause:        !paused,
		Started:         timeFromNs(f.GetStartedNs()),
		Alerts:          int(f.GetAlerts()),
		Cases:           int(f.GetCases()),
		Open:            f.OpenCases,
		MaxOpen:         strconv.Itoa(int(f.GetMaxOpen())),
		DeadlineDays:    strconv.Itoa(int(f.GetDeadlineDays())),
		MaxOpenLimit:    state.MaxOpenCases,
		DeadlineDaysMax: state.MaxDeadlineDays,
	}
	if found := f.GetPreview(); found != nil {
		p.Preview = &ui.RescreeningPreview{At: timeFromNs(found.AtNs), Compared: int(found.Compared), Unnamed: int(found.Unnamed), Cases: int(found.Cases)}
		names := map[screening.Category]string{screening.PEP: "PEP", screening.AdverseMedia: "adverse media", screening.Own: "own list"}
		for _, c := range found.Counts {
			p.Preview.Counts = append(p.Preview.Counts, ui.AlertCount{List: c.List, Category: cmp.Or(names[screening.Category(c.Category)], c.Category),
				Alerts: int(c.Alerts), Customers: int(c.Customers)})
		}
	}
	return p, nil
}

func (v *requestContext) controlRescreening() error {
	form := v.r.PostForm
	number := func(field string) *int {
		n, _ := strconv.Atoi(strings.TrimSpace(form.Get(field))) // the service refuses 0, and names the range
		return &n
	}
	in := screening.RescreeningControl{Action: form.Get("step"), MaxOpen: number("max_open"), DeadlineDays: number("deadline_days")}
	_, err := v.Screening.ControlFullRescreening(v.ctx(), v.who, in, v.idem)
	return v.back("rescreening-"+in.Action, err)
}

// rescreeningNotice returns the stage of an unfinished full rescreening, or "" if there is none or the user
// may not see it.
func (v *requestContext) rescreeningNotice() (string, error) {
	if !v.who.CanAccess(v.pages["openRescreening"].Route) {
		return "", nil
	}
	f, err := v.Screening.FullRescreening(v.ctx(), v.who)
	if err != nil || !f.IsPending() {
		return "", err
	}
	return f.Summary(), nil
}
