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
	return v.back("waived", v.Screening.Waive(v.ctx(), v.who, v.idem))
}

func (v *requestContext) endListWaiver() error {
	return v.back("waiver-ended", v.Screening.EndWaiver(v.ctx(), v.who, v.idem))
}
