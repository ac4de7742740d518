package console

import "gatehouse/ui"

func (v *requestContext) listGateView() (ui.ListGate, error) {
	gate, err := v.Screening.Gate(v.ctx(), v.who.Tenant)
	view := ui.ListGate{Waiting: gate.Waiting, WaivedUntil: gate.WaivedUntil, MayWaive: v.mayOpen("waiveLists")}
	if gate.IsClosed() {
		view.Stopped = gate.Gap
	}
	return view, err
}

func (v *requestContext) waiveLists() error {
	if err := v.Screening.Waive(v.ctx(), v.who, v.idem); err != nil {
		return err
	}
	return v.redirect("/console/lists", "done", "waived")
}

func (v *requestContext) endListWaiver() error {
	if err := v.Screening.EndWaiver(v.ctx(), v.who, v.idem); err != nil {
		return err
	}
	return v.redirect("/console/lists", "done", "waiver-ended")
}
